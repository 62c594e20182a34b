// AES-SIV (RFC 5297), which node:crypto does not offer, from its CBC and CTR modes. Equal inputs give equal ciphertexts.
import { createCipheriv, timingSafeEqual } from "node:crypto";

const blockBytes = 16;
const zeros = Buffer.alloc(blockBytes);

export class AesSiv {
  readonly #macKey: Buffer;
  readonly #ctrKey: Buffer;
  /** The two subkeys of CMAC: for a message that ends with a whole block, and for a padded one. */
  readonly #subkeys: readonly [Buffer, Buffer];
  /** The state of S2V after the associated data. */
  readonly #start: Buffer;

  constructor(key: Buffer, associated: Buffer) {
    this.#macKey = key.subarray(0, key.length / 2);
    this.#ctrKey = key.subarray(key.length / 2);
    const first = doubled(this.#lastBlock(zeros));
    this.#subkeys = [first, doubled(first)];
    this.#start = xorEnd(doubled(this.#cmac(zeros)), this.#cmac(associated));
  }

  seal(plain: Buffer): Buffer {
    const iv = this.#s2v(plain);
    return Buffer.concat([iv, this.#ctr(iv, plain)]);
  }

  /** Null if the bytes were encrypted with another key, or were changed since. */
  open(sealed: Buffer): Buffer | null {
    if (sealed.length < blockBytes) return null;
    const iv = sealed.subarray(0, blockBytes);
    const plain = this.#ctr(iv, sealed.subarray(blockBytes));
    return timingSafeEqual(iv, this.#s2v(plain)) ? plain : null;
  }

  #s2v(plain: Buffer): Buffer {
    return this.#cmac(
      plain.length >= blockBytes ? xorEnd(plain, this.#start) : xorEnd(padded(plain), doubled(this.#start)),
    );
  }

  #cmac(message: Buffer): Buffer {
    const isWhole = message.length > 0 && message.length % blockBytes === 0;
    return this.#lastBlock(isWhole ? xorEnd(message, this.#subkeys[0]) : xorEnd(padded(message), this.#subkeys[1]));
  }

  #lastBlock(blocks: Buffer): Buffer {
    const cipher = createCipheriv(`aes-${this.#macKey.length * 8}-cbc`, this.#macKey, zeros).setAutoPadding(false);
    return cipher.update(blocks).subarray(-blockBytes);
  }

  #ctr(iv: Buffer, bytes: Buffer): Buffer {
    const counter = Buffer.from(iv);
    counter[8]! &= 0x7f;
    counter[12]! &= 0x7f;
    return createCipheriv(`aes-${this.#ctrKey.length * 8}-ctr`, this.#ctrKey, counter).update(bytes);
  }
}

const padded = (bytes: Buffer): Buffer =>
  Buffer.concat([bytes, Buffer.of(0x80)], bytes.length + blockBytes - (bytes.length % blockBytes));

function xorEnd(bytes: Buffer, block: Buffer): Buffer {
  const result = Buffer.from(bytes);
  for (let at = 0; at < blockBytes; at++) result[bytes.length - blockBytes + at]! ^= block[at]!;
  return result;
}

/** Multiplies by x in GF(2^128), without a branch that depends on the key. */
function doubled(block: Buffer): Buffer {
  const result = Buffer.alloc(blockBytes);
  for (let at = 0; at < blockBytes; at++) result[at] = (block[at]! << 1) | ((block[at + 1] ?? 0) >> 7);
  result[blockBytes - 1]! ^= -(block[0]! >> 7) & 0x87;
  return result;
}
