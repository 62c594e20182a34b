// Reads the content of a key store in any format: PEM, PKCS12 or JKS. The bytes determine the format, not the setting, because Java's JKS reader accepts PKCS12
// too. The caller reads the file. No error message contains a secret.
import { createPrivateKey } from "node:crypto";
import { DerProblem } from "./der.ts";
import { isJks, readJks } from "./jks.ts";
import { pemPartsOf } from "./pem.ts";
import { readPkcs12 } from "./pkcs12.ts";
import { type KeyStore, KeyStoreProblem, pemCertificate, storeOf } from "./stored-key.ts";

const sequence = 0x30;

/**
 * Reads the keys and certificates of a key store. `keyPassword`: the password of the keys if they have their own; null for that of the store. Throws
 * KeyStoreProblem if the store cannot be read, for example because a password is wrong.
 */
export function readKeyStore(content: Buffer, password: string | null, keyPassword: string | null): KeyStore {
  try {
    if (isJks(content)) return readJks(content, password, keyPassword ?? password ?? "");
    if (content[0] === sequence) return readPkcs12(content, password ?? "", keyPassword ?? password ?? "");
    return readPemStore(content.toString("latin1"), keyPassword ?? password);
  } catch (error) {
    if (error instanceof DerProblem) throw new KeyStoreProblem(`cannot be read: ${error.message}`);
    throw error;
  }
}

/** Reads the keys and certificates of a PEM text. A key's certificate chain may come before or after the key. */
export function readPemStore(text: string, keyPassword: string | null): KeyStore {
  const parts = pemPartsOf(text);
  const certificates = parts.filter(({ label }) => label === "CERTIFICATE").map((part) => pemCertificate(part.text));
  const keys = parts
    .filter(({ label }) => label.endsWith("PRIVATE KEY"))
    .map((part) => privateKeyOf(part.text, keyPassword));
  if (certificates.length === 0 && keys.length === 0)
    throw new KeyStoreProblem("is not PEM, PKCS12 or JKS, or is empty");
  return storeOf(keys, certificates);
}

/** Decrypts a private key: returns it as unencrypted PEM (PKCS#8). Throws KeyStoreProblem if the password is wrong or the key is damaged. */
function privateKeyOf(pem: string, password: string | null): string {
  try {
    const key = createPrivateKey({ key: pem, format: "pem", passphrase: password ?? "" });
    return key.export({ type: "pkcs8", format: "pem" }).toString();
  } catch {
    throw new KeyStoreProblem("has a private key that cannot be read: the password is wrong, or the key is damaged");
  }
}
