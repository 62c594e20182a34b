// The algorithms of data keys, and the form in which Confluent's clients store such a key: a Protobuf message of Google's
// library Tink, whose only field has the key's bytes.
import { systemRandom } from "@blumfeld/host/process";
import { nonceBytes, open, seal } from "@blumfeld/host/security";
import type { Algorithm } from "../../keys/key-record.ts";
import { AesSiv } from "./aes-siv.ts";

export interface Cipher {
  seal(plain: Buffer): Buffer;
  /** Null if the bytes were encrypted with another key, or were changed since. */
  open(sealed: Buffer): Buffer | null;
}

/** For each algorithm, the tag of the key's field and the key's length. */
const forms = { AES128_GCM: [0x1a, 16], AES256_GCM: [0x1a, 32], AES256_SIV: [0x12, 64] } as const;

export const gcm = (key: Buffer): Cipher => ({
  seal: (plain) => seal(key, systemRandom.bytes(nonceBytes), plain, ""),
  open: (sealed) => open(key, sealed, ""),
});

export function newKeyMaterial(algorithm: Algorithm): Buffer {
  const [tag, length] = forms[algorithm];
  return Buffer.concat([Buffer.of(tag, length), systemRandom.bytes(length)]);
}

/** Null if the bytes are not a key of this algorithm. */
export function cipherOf(algorithm: Algorithm, material: Buffer): Cipher | null {
  const [tag, length] = forms[algorithm];
  // Some writers of Protobuf do not leave out the message's version, which is 0.
  const field = material[0] === 0x08 && material[1] === 0 ? material.subarray(2) : material;
  if (field.length !== length + 2 || field[0] !== tag || field[1] !== length) return null;
  const key = field.subarray(2);
  return algorithm === "AES256_SIV" ? new AesSiv(key, Buffer.alloc(0)) : gcm(key);
}
