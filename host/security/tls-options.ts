// The options of a client for encrypted connections, which correspond to Kafka's `ssl.*` settings.
import type { Clock, Logger, TlsMaterial } from "@blumfeld/core/base";
import type { SecurityProblem } from "./tls-material.ts";
import { TlsSource } from "./tls-source.ts";

/** Certificates, keys and trusted authorities. */
export interface TlsOptions {
  /** The trusted certificate authorities, as PEM. Default: the authorities built into Node.js. */
  readonly ca?: string;
  /** This client's certificate chain as PEM, for servers that ask for one. */
  readonly cert?: string;
  readonly key?: string;
  /** The passphrase of `key`. */
  readonly passphrase?: string;
  /** Whether the name in the server's certificate must match its host. Default true. */
  readonly checkHost?: boolean;
  /**
   * Whether the server's certificate is checked. With false the connection is encrypted, but the server may be anyone. For development only. Default true.
   */
  readonly checkCertificate?: boolean;
  /**
   * Further settings, with their names in Kafka's Java client, such as ssl.truststore.location. If one of them contradicts another option of this object, the
   * other option is used.
   */
  readonly settings?: Readonly<Record<string, string>>;
}

/**
 * Returns the function that gives each new connection its keys and certificates, and reads changed files again. Returns a problem instead if the options are
 * wrong.
 */
export function tlsForClient(
  options: TlsOptions,
  parts: { readonly clock: Clock; readonly logger: Logger; readonly what: string },
): (() => TlsMaterial) | SecurityProblem {
  const settings = tlsSettingsOf(options);
  const text = (name: string): string | null => settings[name] ?? null;
  const source = TlsSource.from({ ...parts, text, side: "client" });
  if ("problem" in source) return source;
  if (options.checkCertificate !== false) return () => source.now();
  const unverified = new WeakMap<TlsMaterial, TlsMaterial>();
  return () => {
    const material = source.now();
    let made = unverified.get(material);
    if (made === undefined) {
      made = { ...material, isPeerUnverified: true };
      unverified.set(material, made);
    }
    return made;
  };
}

/** The options under the names of Kafka's Java client, which has none for `checkCertificate`. */
export function tlsSettingsOf({ ca, cert, checkHost, key, passphrase, settings }: TlsOptions): Record<string, string> {
  return {
    ...settings,
    ...(ca != null && { "ssl.truststore.certificates": ca }),
    ...(cert != null && { "ssl.keystore.certificate.chain": cert }),
    ...(key != null && { "ssl.keystore.key": key }),
    ...(passphrase != null && { "ssl.key.password": passphrase }),
    ...(checkHost === false && { "ssl.endpoint.identification.algorithm": "" }),
  };
}
