// Reads PKCS12 (RFC 7292) key stores and trust stores, as keytool and OpenSSL write them. Node.js's own reader needs a key in the file and does not return the
// entries one by one.
import { createDecipheriv, createHash, createHmac, createPrivateKey, pbkdf2Sync, timingSafeEqual } from "node:crypto";
import { childOf, childrenOf, type DerNode, derTag, integerOf, objectIdOf, readDer } from "./der.ts";
import { type KeyStore, KeyStoreProblem, pemCertificate, storeOf } from "./stored-key.ts";

const encryptedData = "1.2.840.113549.1.7.6";
const bags = "1.2.840.113549.1.12.10.1";
const passwordBased = "1.2.840.113549.1.5.13";
const tripleDesWithSha1 = "1.2.840.113549.1.12.1.3";

const digests: Readonly<Record<string, string>> = {
  "1.3.14.3.2.26": "sha1",
  "2.16.840.1.101.3.4.2.1": "sha256",
  "2.16.840.1.101.3.4.2.2": "sha384",
  "2.16.840.1.101.3.4.2.3": "sha512",
};
const pseudoRandom: Readonly<Record<string, string>> = {
  "1.2.840.113549.2.7": "sha1",
  "1.2.840.113549.2.9": "sha256",
  "1.2.840.113549.2.10": "sha384",
  "1.2.840.113549.2.11": "sha512",
};
const ciphers: Readonly<Record<string, readonly [name: string, keyBytes: number]>> = {
  "1.2.840.113549.3.7": ["des-ede3-cbc", 24],
  "2.16.840.1.101.3.4.1.2": ["aes-128-cbc", 16],
  "2.16.840.1.101.3.4.1.22": ["aes-192-cbc", 24],
  "2.16.840.1.101.3.4.1.42": ["aes-256-cbc", 32],
};
/** The most iterations that are accepted for the derivation of a key. More would only delay the start of the node; keytool uses 10,000. */
const iterationsMax = 2_000_000;

/**
 * Reads a whole key store. Throws KeyStoreProblem if it cannot be opened, for example because a password is wrong, and DerProblem if the bytes do not have the
 * expected structure.
 */
export function readPkcs12(content: Buffer, password: string, keyPassword: string): KeyStore {
  const store = readDer(content);
  const safe = contentOf(childOf(store, 1, derTag.sequence));
  checkMac(store, safe, password);
  const keys: string[] = [];
  const certificates: string[] = [];
  for (const part of childrenOf(readDer(safe))) {
    const isEncrypted = objectIdOf(childOf(part, 0, derTag.objectId)) === encryptedData;
    const bytes = isEncrypted ? decryptedContent(part, password) : contentOf(part);
    for (const bag of childrenOf(readDer(bytes))) {
      const kind = objectIdOf(childOf(bag, 0, derTag.objectId));
      const value = readDer(childOf(bag, 1, derTag.context0).content);
      if (kind === `${bags}.1` || kind === `${bags}.2`) keys.push(openedKey(value.whole, keyPassword));
      else if (kind === `${bags}.3`)
        certificates.push(pemCertificate(readDer(childOf(value, 1, derTag.context0).content).content));
    }
  }
  return storeOf(keys, certificates);
}

/** The content of an unencrypted ContentInfo, the structure in which a PKCS12 file stores data (RFC 7292). */
function contentOf(info: DerNode): Buffer {
  return readDer(childOf(info, 1, derTag.context0).content).content;
}

function openedKey(key: Buffer, passphrase: string): string {
  try {
    const opened = createPrivateKey({ key, format: "der", type: "pkcs8", passphrase });
    return opened.export({ type: "pkcs8", format: "pem" }).toString();
  } catch {
    throw new KeyStoreProblem(
      "has a private key that cannot be decrypted: if the key has a password of its own, set ssl.key.password",
    );
  }
}

function checkMac(store: DerNode, safe: Buffer, password: string): void {
  const mac = childrenOf(store)[2];
  if (mac === undefined) return;
  const [info, salt, rounds] = childrenOf(mac);
  const digest = digests[objectIdOf(childOf(childOf(info!, 0, derTag.sequence), 0, derTag.objectId))];
  if (digest === undefined) throw new KeyStoreProblem("is protected with an unknown digest");
  const iterations = rounds === undefined ? 1 : boundedIterations(rounds);
  const expected = childOf(info!, 1, derTag.octetString).content;
  const key = derivedKey(digest, 3, password, salt!.content, iterations, expected.length);
  const made = createHmac(digest, key).update(safe).digest();
  if (made.length !== expected.length || !timingSafeEqual(made, expected))
    throw new KeyStoreProblem("cannot be opened: the password is wrong, or the file is damaged");
}

function boundedIterations(node: DerNode): number {
  const iterations = integerOf(node);
  if (iterations > 0 && iterations <= iterationsMax) return iterations;
  throw new KeyStoreProblem(`uses ${iterations} iterations for its password; the maximum is ${iterationsMax}`);
}

function decryptedContent(part: DerNode, password: string): Buffer {
  const info = childOf(childOf(childOf(part, 1, derTag.context0), 0, derTag.sequence), 1, derTag.sequence);
  const [, algorithm, content] = childrenOf(info);
  const [id, parameters] = childrenOf(algorithm!);
  const name = objectIdOf(id!);
  if (name === passwordBased) return decryptedByScheme(parameters!, content!.content, password);
  if (name !== tripleDesWithSha1)
    throw new KeyStoreProblem(
      "is encrypted with an outdated method; create it again with keytool -importkeystore or openssl pkcs12",
    );
  const [salt, rounds] = childrenOf(parameters!);
  const keyOf = (use: number, bytes: number): Buffer =>
    derivedKey("sha1", use, password, salt!.content, boundedIterations(rounds!), bytes);
  return decrypted("des-ede3-cbc", keyOf(1, 24), keyOf(2, 8), content!.content);
}

/** Decrypts with PBES2 (RFC 8018): derives a key with PBKDF2, then uses a block cipher. */
function decryptedByScheme(parameters: DerNode, content: Buffer, password: string): Buffer {
  const [derivation, scheme] = childrenOf(parameters);
  const [salt, rounds, ...rest] = childrenOf(childOf(derivation!, 1, derTag.sequence));
  const random = rest.find(({ tag }) => tag === derTag.sequence);
  const digest = random === undefined ? "sha1" : pseudoRandom[objectIdOf(childOf(random, 0, derTag.objectId))];
  const cipher = ciphers[objectIdOf(childOf(scheme!, 0, derTag.objectId))];
  if (digest === undefined || cipher === undefined) throw new KeyStoreProblem("is encrypted with an unknown method");
  const key = pbkdf2Sync(password, salt!.content, boundedIterations(rounds!), cipher[1], digest);
  return decrypted(cipher[0], key, childOf(scheme!, 1, derTag.octetString).content, content);
}

function decrypted(cipher: string, key: Buffer, start: Buffer, content: Buffer): Buffer {
  try {
    const decipher = createDecipheriv(cipher, key, start);
    return Buffer.concat([decipher.update(content), decipher.final()]);
  } catch {
    throw new KeyStoreProblem("cannot be opened: the password is wrong, or the file is damaged");
  }
}

/** Derives a key by RFC 7292 appendix B.2. `use`: 1 for an encryption key, 2 for an initialization vector, 3 for a MAC key. */
function derivedKey(
  digest: string,
  use: number,
  password: string,
  salt: Buffer,
  iterations: number,
  bytes: number,
): Buffer {
  const blockBytes = digest === "sha1" || digest === "sha256" ? 64 : 128;
  const secret = Buffer.from(`${password}\0`, "utf16le").swap16();
  const filled = (source: Buffer): Buffer => {
    const length = Math.ceil(source.length / blockBytes) * blockBytes;
    return Buffer.alloc(length, source.length === 0 ? 0 : source);
  };
  const input = Buffer.concat([filled(salt), filled(secret)]);
  const out: Buffer[] = [];
  for (let made = 0; made < bytes;) {
    let block = createHash(digest).update(Buffer.alloc(blockBytes, use)).update(input).digest();
    for (let round = 1; round < iterations; round++) block = createHash(digest).update(block).digest();
    out.push(block);
    made += block.length;
    const addend = Buffer.alloc(blockBytes, block);
    for (let at = 0; at < input.length; at += blockBytes) {
      let carry = 1;
      for (let index = blockBytes - 1; index >= 0; index--) {
        const sum = input[at + index]! + addend[index]! + carry;
        input[at + index] = sum;
        carry = sum >>> 8;
      }
    }
  }
  return Buffer.concat(out).subarray(0, bytes);
}
