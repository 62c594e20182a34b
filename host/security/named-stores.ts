// Finds the keystores and truststores that settings name: by Kafka's names behind any prefix, and by those of the
// drivers of PostgreSQL, MySQL and MongoDB, which may also be parameters of a URL.
import { readFileSync, statSync } from "node:fs";
import { type Logger, mebibyte } from "@blumfeld/core/base";
import { readKeyStore } from "@blumfeld/core/security";
import { type CertificateExpiry, expiriesOf } from "./certificate-expiry.ts";

export interface NamedStore {
  readonly setting: string;
  /** A file's path, or PEM. */
  readonly value: string;
  readonly password: string | null;
  readonly keyPassword: string | null;
}

const keystoreName = /(ssl\.keystore(\.location|\.certificate\.chain)?|\bsslcert|tlsCertificateKeyFile)$/i;
const truststoreName = /(ssl\.truststore(\.location|\.certificates)?|sslrootcert|serverSslCert|tlsCAFile)$/i;
const storeBytesMax = 4 * mebibyte;

const isPem = (text: string | Buffer): boolean => text.includes("-----BEGIN ");

export function storesNamedIn(
  settings: Readonly<Record<string, string>>,
  mayRead: (path: string) => boolean = () => true,
): NamedStore[] {
  const parameters = Object.values(settings).flatMap((url) => [...new URLSearchParams(url.split("?")[1])]);
  return [...new Map([...parameters, ...Object.entries(settings)])]
    .filter(([setting]) => keystoreName.test(setting) || truststoreName.test(setting))
    .map(([setting, value]) => ({
      setting,
      value: value.trim(),
      password: settings[`${setting.replace(/\.location$/, "")}.password`] ?? null,
      keyPassword: settings[`${setting.replace(/store(\.location)?$/, "")}.password`] ?? null,
    }))
    .filter(({ value }) => isPem(value) || mayRead(value));
}

/** Returns a function that tells when the store's certificates expire. It reads a file again when that has changed. */
export function followStore(store: NamedStore, logger: Logger): () => CertificateExpiry[] {
  const { setting, value } = store;
  let readStamp: string | null = null;
  let expiries: CertificateExpiry[] = [];
  return () => {
    try {
      const file = isPem(value) ? null : statSync(value);
      if (file !== null && (!file.isFile() || file.size > storeBytesMax)) return expiries;
      const stamp = `${file?.mtimeMs} ${file?.size} ${file?.ino}`;
      if (stamp === readStamp) return expiries;
      readStamp = stamp;
      expiries = expiriesIn(file === null ? Buffer.from(value) : readFileSync(value), store);
    } catch (error) {
      // Whoever connects with the store reports this as a failure. The message could quote a secret.
      logger.debug({ setting, code: (error as NodeJS.ErrnoException).code }, "the certificates' dates cannot be read");
    }
    return expiries;
  };
}

function expiriesIn(bytes: Buffer, { keyPassword, password, setting }: NamedStore): CertificateExpiry[] {
  // The certificates of a PEM file can be read without the password of its key.
  const { certificates, keys } = isPem(bytes)
    ? { certificates: [bytes.toString()], keys: [] }
    : readKeyStore(bytes, password, keyPassword);
  if (keys.length > 0 || truststoreName.test(setting)) return expiriesOf({ identities: keys, trusted: certificates });
  return expiriesOf({ identities: [{ certificateChain: certificates.join("\n"), privateKey: "" }], trusted: null });
}
