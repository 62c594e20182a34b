// Encrypts with AES-GCM. The result has three parts: nonce, ciphertext, tag. `sealedFor` is the name of the topic or field that the bytes belong to. If
// somebody copies the bytes to another topic or field, they cannot be decrypted there.
import { createCipheriv, createDecipheriv } from "node:crypto";

export const keyBytes = 32;
export const nonceBytes = 12;
const tagBytes = 16;
const algorithmFor = (key: Uint8Array) => (key.length === 16 ? "aes-128-gcm" : "aes-256-gcm");

export function seal(key: Uint8Array, nonce: Uint8Array, plain: Uint8Array, sealedFor: string): Buffer {
  const cipher = createCipheriv(algorithmFor(key), key, nonce, { authTagLength: tagBytes });
  cipher.setAAD(Buffer.from(sealedFor));
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/** Decrypts what `seal` has encrypted. Null if the bytes were encrypted with another key or for another topic or field, or were changed since. */
export function open(key: Uint8Array, sealed: Uint8Array, sealedFor: string): Buffer | null {
  if (sealed.length < nonceBytes + tagBytes) return null;
  const tagAt = sealed.length - tagBytes;
  const decipher = createDecipheriv(algorithmFor(key), key, sealed.subarray(0, nonceBytes), {
    authTagLength: tagBytes,
  });
  decipher.setAAD(Buffer.from(sealedFor));
  decipher.setAuthTag(sealed.subarray(tagAt));
  try {
    return Buffer.concat([decipher.update(sealed.subarray(nonceBytes, tagAt)), decipher.final()]);
  } catch {
    return null;
  }
}
