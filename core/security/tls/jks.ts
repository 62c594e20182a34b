// Reads JKS, Java's own key store format, as keytool writes it. A digest protects the whole file, and a SHA-1 key stream encrypts the private keys;
// both depend on the password.

import { createHash, createPrivateKey } from "node:crypto";
import { ByteCursor } from "../../base/index.ts";
import { childOf, derTag, readDer } from "./der.ts";
import { type KeyStore, KeyStoreProblem, pemCertificate, type StoredKey } from "./stored-key.ts";

const magic = 0xfeedfeed;
const hashBytes = 20;
const entryKind = { privateKey: 1, certificate: 2 } as const;

export function isJks(content: Buffer): boolean {
  return content.length > 12 + hashBytes && content.readUInt32BE(0) === magic;
}

/**
 * Reads a whole key store. Without a password the certificates are read without checking the digest, as in Java. Throws KeyStoreProblem if the store cannot be
 * read, for example because a password is wrong.
 */
export function readJks(content: Buffer, password: string | null, keyPassword: string): KeyStore {
  const end = content.length - hashBytes;
  if (password !== null) {
    const check = sha1(passwordBytes(password), Buffer.from("Mighty Aphrodite"), content.subarray(0, end));
    if (!check.equals(content.subarray(end)))
      throw new KeyStoreProblem("cannot be opened: the password is wrong, or the file is damaged");
  }
  const reader = new JksReader(content.subarray(0, end));
  // The magic number and the version.
  reader.take(8);
  const keys: StoredKey[] = [];
  const certificates: string[] = [];
  for (let left = reader.uint32(); left > 0; left--) {
    const kind = reader.uint32();
    reader.text();
    reader.take(8);
    if (kind === entryKind.certificate) certificates.push(reader.certificate());
    else if (kind === entryKind.privateKey) {
      const hidden = reader.view(reader.uint32());
      const chain: string[] = [];
      for (let length = reader.uint32(); length > 0; length--) chain.push(reader.certificate());
      keys.push({ privateKey: uncover(hidden, keyPassword), certificateChain: chain.join("\n") });
    } else throw new KeyStoreProblem("is a JKS store with entries of an unknown type");
  }
  return { keys, certificates };
}

class JksReader extends ByteCursor {
  protected malformed(): Error {
    return new KeyStoreProblem("is a JKS store that ends too early");
  }

  text(): string {
    return this.utf8(this.uint16());
  }

  certificate(): string {
    this.text();
    return pemCertificate(this.view(this.uint32()));
  }
}

/** Decrypts a private key. `hidden` contains a salt, the encrypted key and a digest of the key. */
function uncover(hidden: Buffer, password: string): string {
  const secret = passwordBytes(password);
  const covered = childOf(readDer(hidden), 1, derTag.octetString).content;
  const key = Buffer.from(covered.subarray(hashBytes, covered.length - hashBytes));
  let stream = covered.subarray(0, hashBytes);
  for (let at = 0; at < key.length; at += hashBytes) {
    stream = sha1(secret, stream);
    for (let index = 0; index < hashBytes && at + index < key.length; index++) key[at + index]! ^= stream[index]!;
  }
  if (!sha1(secret, key).equals(covered.subarray(covered.length - hashBytes)))
    throw new KeyStoreProblem("has a private key with another password: set ssl.key.password");
  const opened = createPrivateKey({ key, format: "der", type: "pkcs8" });
  return opened.export({ type: "pkcs8", format: "pem" }).toString();
}

/** The password as Java stores text: two bytes for each character, high byte first. */
function passwordBytes(password: string): Buffer {
  return Buffer.from(password, "utf16le").swap16();
}

function sha1(...parts: readonly Uint8Array[]): Buffer {
  const hash = createHash("sha1");
  for (const part of parts) hash.update(part);
  return hash.digest();
}
