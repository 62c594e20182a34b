// The keys that wrap data keys: from a file, an environment variable, or a key management service behind the same interface. Only with a service do the keys
// stay outside this process. The other two are for development, or for files that are protected in another way.

import { withFailureClass } from "@blumfeld/core/base";
import { systemRandom } from "@blumfeld/host/process";
import { keyBytes, nonceBytes, open, readSecretFile, seal } from "@blumfeld/host/security";
import { clientError } from "../base/errors.ts";
import { thrownMessage } from "../base/thrown.ts";

/** Encrypts ("wraps") and decrypts ("unwraps") data keys. Key ids are written into record headers, so they must not be secret. */
export interface KeyProvider {
  /** The id of the key that wraps new data keys. To rotate, return another id. Keep the old key for the data keys that it has wrapped. */
  currentKeyId(): Promise<string> | string;
  /** Encrypts the data key with the provider's key that has the id `keyId`. */
  wrap(keyId: string, dataKey: Buffer): Promise<Buffer> | Buffer;
  /** Decrypts a data key. Null if there is no such key, or if it did not wrap this data key. Throws if the provider cannot answer now; the caller may retry. */
  unwrap(keyId: string, wrapped: Buffer): Promise<Buffer | null> | Buffer | null;
}

/**
 * Reads keys from lines of `id=key`, where each key is 32 bytes in base64. The last line is the current key. Keep the others for the data keys they have
 * wrapped.
 */
export function keysFromFile(path: string): KeyProvider {
  return new LocalKeys(path, () => readSecretFile(path));
}

/** Reads keys as `keysFromFile` does, from an environment variable that may also separate them by commas: `ORDER_KEYS=2026-01=…,2026-07=…`. */
export function keysFromEnvironment(name: string): KeyProvider {
  return new LocalKeys(`the environment variable ${name}`, () => process.env[name] ?? "");
}

class LocalKeys implements KeyProvider {
  readonly #where: string;
  readonly #read: () => string;

  constructor(where: string, read: () => string) {
    this.#where = where;
    this.#read = read;
  }

  currentKeyId(): string {
    const last = [...this.#keys().keys()].at(-1);
    if (last === undefined) throw clientError("CLIENT_KEY_UNAVAILABLE", `${this.#where} has no key`);
    return last;
  }

  wrap(keyId: string, dataKey: Buffer): Buffer {
    const key = this.#keys().get(keyId);
    if (key === undefined) throw clientError("CLIENT_KEY_UNAVAILABLE", `${this.#where} has no key ${keyId}`);
    return seal(key, systemRandom.bytes(nonceBytes), dataKey, keyId);
  }

  unwrap(keyId: string, wrapped: Buffer): Buffer | null {
    const key = this.#keys().get(keyId);
    return key === undefined ? null : open(key, wrapped, keyId);
  }

  /** Reads all keys again each time one is needed, so that a key that was added in the meantime is found at once. */
  #keys(): Map<string, Buffer> {
    let text: string;
    try {
      text = this.#read();
    } catch (error) {
      const reason = thrownMessage(error);
      const failure = clientError("CLIENT_KEY_UNAVAILABLE", `${this.#where} cannot be read: ${reason}`, error);
      throw withFailureClass(failure, "configuration");
    }
    const keys = new Map<string, Buffer>();
    for (const [at, line] of text.split(/[\n,]/).entries()) {
      const entry = line.trim();
      if (entry === "" || entry.startsWith("#")) continue;
      const equals = entry.indexOf("=");
      const key = Buffer.from(entry.slice(equals + 1), "base64");
      // The error message leaves out the line, since the line may be a key.
      if (equals < 1 || key.length !== keyBytes) {
        const wanted = `id=key, where the key is ${keyBytes} bytes in base64 (openssl rand -base64 ${keyBytes})`;
        throw clientError("CLIENT_INVALID_OPTION", `entry ${at + 1} of ${this.#where} is not ${wanted}`);
      }
      keys.set(entry.slice(0, equals).trim(), key);
    }
    return keys;
  }
}
