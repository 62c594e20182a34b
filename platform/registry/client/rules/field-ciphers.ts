// Encrypts or decrypts the content of single fields by one rule. The ciphertext of a string is in Base64. If the rule
// rotates its keys, a ciphertext begins with a zero byte and the key's version.
import { type Clock, RecentMap, withFailureClass } from "@blumfeld/core/base";
import type { FieldChange } from "@blumfeld/schemas";
import type { Cipher } from "./ciphers.ts";
import type { DataKey, DataKeys } from "./data-keys.ts";
import { type EncryptRule, RuleError } from "./encrypt-rules.ts";

export interface FieldCipher {
  readonly change: FieldChange;
  /** Fetches the keys that a record needs. `scan` calls its argument for each of the record's encrypted fields. */
  prepare(scan: (look: FieldChange) => void): Promise<void> | null;
}

const versionBytes = 5;
/** How long to wait after a key could not be replaced, or could not be had by a reader that goes on without it. */
const retryMs = 60_000;
const keptKeysMax = 1000;

export async function encryptor(rule: EncryptRule, keys: DataKeys, clock: Pick<Clock, "wallMs">): Promise<FieldCipher> {
  let key: DataKey = await keys.forWriting(clock.wallMs());
  let retryAtMs = 0;
  /** No record waits for the next key: the expired one is used until that is there. */
  const rotate = (): void => {
    const nowMs = clock.wallMs();
    if (nowMs - key.createdMs <= rule.expiryMs || nowMs < retryAtMs) return;
    retryAtMs = nowMs + retryMs;
    keys.forWriting(nowMs).then(
      (next) => {
        key = next;
      },
      (error: unknown) => process.emitWarning(`an expired data key is still in use: ${(error as Error).message}`),
    );
  };
  return {
    prepare: () => null,
    change(content, isString) {
      let sealed = key.cipher.seal(content);
      if (rule.expiryMs > 0) {
        sealed = Buffer.concat([Buffer.alloc(versionBytes), sealed]);
        sealed.writeInt32BE(key.version, 1);
        rotate();
      }
      return isString ? Buffer.from(sealed.toString("base64"), "latin1") : sealed;
    },
  };
}

export function decryptor(rule: EncryptRule, keys: DataKeys, clock: Pick<Clock, "wallMs">): FieldCipher {
  /** A number: the time at which the key is asked for again. */
  const ciphers = new RecentMap<number, Cipher | number>(keptKeysMax);
  const loading = new Map<number, Promise<void>>();
  const isKnown = (version: number): boolean => {
    const known = ciphers.get(version) ?? 0;
    return typeof known !== "number" || clock.wallMs() < known;
  };
  const load = async (version: number): Promise<void> => {
    try {
      ciphers.set(version, (await keys.forReading(version)).cipher);
    } catch (error) {
      if (!(error instanceof RuleError && rule.passesCiphertext)) throw error;
      ciphers.set(version, clock.wallMs() + retryMs);
    } finally {
      loading.delete(version);
    }
  };
  /** Version 0: the content is no ciphertext. */
  const partsOf = (content: Buffer, isString: boolean): readonly [number, Buffer] => {
    const bytes = isString ? Buffer.from(content.toString("latin1"), "base64") : content;
    if (rule.expiryMs === 0) return [1, bytes];
    return [bytes.length > versionBytes && bytes[0] === 0 ? bytes.readInt32BE(1) : 0, bytes.subarray(versionBytes)];
  };
  return {
    prepare(scan) {
      if (rule.expiryMs === 0 && isKnown(1)) return null;
      const missing = new Set<number>();
      scan((content, isString) => {
        const [version] = partsOf(content, isString);
        // The fields of one record have the same key, unless it was replaced just then.
        if (version > 0 && missing.size < 2 && !isKnown(version)) missing.add(version);
        return content;
      });
      for (const version of missing) if (!loading.has(version)) loading.set(version, load(version));
      return missing.size === 0 ? null : Promise.all([...missing].map((one) => loading.get(one))).then(() => {});
    },
    change(content, isString) {
      const [version, sealed] = partsOf(content, isString);
      const cipher = ciphers.get(version);
      const plain = typeof cipher === "object" ? cipher.open(sealed) : null;
      if (plain !== null) return plain;
      if (rule.passesCiphertext) return content;
      const problem = "cannot decrypt a field: it is clear text, was changed, or was encrypted with another key";
      throw withFailureClass(rule.refusal(problem), "record");
    },
  };
}
