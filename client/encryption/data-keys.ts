// A data key encrypts the values of records; a key of the key provider encrypts ("wraps") the data key. This module keeps the data keys of one program: one per
// topic for writing, which is replaced after a time, and those of the records that the program has read. Calls the key provider once per data key, not per
// record.

import { type Clock, type FailureClass, failureClassOf, type Random, withFailureClass } from "@blumfeld/core/base";
import { keyBytes, nonceBytes, seal } from "@blumfeld/host/security";
import { clientError, KafkaError } from "../base/errors.ts";
import { thrownMessage } from "../base/thrown.ts";
import type { KeyProvider } from "./key-provider.ts";

/** How many unwrapped data keys are kept for reading. Beyond this, the one that was not used for the longest time is dropped. */
const dataKeysReadMax = 1024;
/** After this many probes in a row have worked, a failure is not put down to chance. */
const probesMin = 3;

/** What a record's headers say about its encryption: the id of the provider's key, and the data key wrapped with that key. */
export interface KeyReference {
  readonly keyId: string;
  readonly wrapped: Buffer;
}

export class WritingKey implements KeyReference {
  readonly keyId: string;
  readonly wrapped: Buffer;
  readonly bornMs: number;
  /** How often `rotate` had been called when the creation of this key began. After a further call, a new key has to be created. */
  readonly rotation: number;
  readonly #key: Buffer;
  readonly #nonce: Buffer;

  constructor({ keyId, wrapped }: KeyReference, key: Buffer, nonce: Buffer, bornMs: number, rotation: number) {
    this.keyId = keyId;
    this.wrapped = wrapped;
    this.bornMs = bornMs;
    this.rotation = rotation;
    this.#key = key;
    this.#nonce = nonce;
  }

  /** Encrypts with a nonce that is used only once: no other program writes with this key, and the last 8 bytes of the nonce are a counter. */
  seal(plain: Uint8Array, sealedFor: string): Buffer {
    this.#nonce.writeBigUInt64BE(this.#nonce.readBigUInt64BE(4) + 1n, 4);
    return seal(this.#key, this.#nonce, plain, sealedFor);
  }
}

export class DataKeys {
  readonly #provider: KeyProvider;
  readonly #ageMsMax: number;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #writing = new Map<string, WritingKey>();
  readonly #making = new Map<string, Promise<WritingKey>>();
  /** Unwrapped keys in the order of their last use; null: the provider does not have the key. */
  readonly #reading = new Map<string, Buffer | null>();
  #rotation = 0;
  /** The data keys for which the provider has thrown, with the number of probes in a row that have worked since. */
  readonly #failed = new Map<string, number>();
  /** A valid wrapped data key for each key of the provider. */
  readonly #lastValid = new Map<string, Buffer>();

  constructor(provider: KeyProvider, ageMsMax: number, clock: Clock, random: Random) {
    this.#provider = provider;
    this.#ageMsMax = ageMsMax;
    this.#clock = clock;
    this.#random = random;
  }

  /** The topic's current data key for writing. Null: a data key has to be created first. */
  toWrite(topic: string): WritingKey | null {
    const key = this.#writing.get(topic);
    if (key === undefined || key.rotation !== this.#rotation) return null;
    return this.#clock.monotonicMs() - key.bornMs < this.#ageMsMax ? key : null;
  }

  /** The topic's latest data key, even if it has just expired or been rotated. A record is encrypted a little after it was prepared, and needs a key then. */
  lastToWrite(topic: string): WritingKey | undefined {
    return this.#writing.get(topic);
  }

  make(topic: string): Promise<WritingKey> {
    let making = this.#making.get(topic);
    if (making === undefined) {
      const made = this.#make(topic).finally(() => {
        if (this.#making.get(topic) === made) this.#making.delete(topic);
      });
      this.#making.set(topic, made);
      making = made;
    }
    return making;
  }

  /** The unwrapped data key for a record. Undefined: not requested yet; null: the provider does not have the key. */
  toRead(reference: KeyReference): Buffer | null | undefined {
    const name = nameOf(reference);
    const key = this.#reading.get(name);
    if (key === undefined) return undefined;
    this.#reading.delete(name);
    this.#reading.set(name, key);
    return key;
  }

  /**
   * A key service throws in an outage, but also for a damaged data key, for which a reader must not wait forever. So a
   * failure is the record's if the same key of the provider has worked for another data key after several in a row.
   */
  async find(reference: KeyReference): Promise<void> {
    const key = await this.#asked(
      () => this.#provider.unwrap(reference.keyId, reference.wrapped),
      () => this.#classOfFailure(reference),
    );
    this.#failed.delete(nameOf(reference));
    this.#remember(reference, key !== null && key.length === keyBytes ? key : null);
  }

  /** The probe follows the failure, because before it, it could use up the quota of a provider that throttles. */
  async #classOfFailure(reference: KeyReference): Promise<FailureClass> {
    const name = nameOf(reference);
    const before = this.#failed.get(name);
    const count = before !== undefined && (await this.#isAnswering(reference.keyId)) ? before + 1 : 0;
    if (this.#failed.size >= dataKeysReadMax) this.#failed.clear();
    this.#failed.set(name, count);
    return count >= probesMin ? "record" : "unavailable";
  }

  async #isAnswering(keyId: string): Promise<boolean> {
    try {
      return (await this.#provider.unwrap(keyId, await this.#probeFor(keyId))) !== null;
    } catch {
      // The caller's own request reports the outage.
      return false;
    }
  }

  /** Wraps a new data key, because a provider may have the known ones in a cache. One of those serves if it refuses. */
  async #probeFor(keyId: string): Promise<Buffer> {
    try {
      return await this.#provider.wrap(keyId, this.#random.bytes(keyBytes));
    } catch (error) {
      const known = this.#lastValid.get(keyId);
      if (known === undefined || failureClassOf(error) !== "configuration") throw error;
      return known;
    }
  }

  /**
   * From now on, creates new data keys, wrapped with the provider's current key. Records that are already prepared may still be encrypted with the previous
   * data key. Also asks the provider again for keys that it did not have before.
   */
  rotate(): void {
    this.#rotation++;
    this.#making.clear();
    for (const [name, key] of this.#reading) if (key === null) this.#reading.delete(name);
  }

  async #make(topic: string): Promise<WritingKey> {
    const rotation = this.#rotation;
    const dataKey = this.#random.bytes(keyBytes);
    const keyId = await this.#asked(() => this.#provider.currentKeyId());
    const reference = { keyId, wrapped: await this.#asked(() => this.#provider.wrap(keyId, dataKey)) };
    const key = new WritingKey(reference, dataKey, this.#random.bytes(nonceBytes), this.#clock.monotonicMs(), rotation);
    // After a rotation, a key that was requested before it may arrive later than its successor.
    if ((this.#writing.get(topic)?.rotation ?? 0) <= rotation) this.#writing.set(topic, key);
    this.#remember(reference, dataKey);
    return key;
  }

  #remember(reference: KeyReference, key: Buffer | null): void {
    if (this.#lastValid.size >= dataKeysReadMax) this.#lastValid.clear();
    // A view of the record's header would keep its whole batch in memory.
    if (key !== null) this.#lastValid.set(reference.keyId, Buffer.from(reference.wrapped));
    this.#reading.set(nameOf(reference), key);
    if (this.#reading.size > dataKeysReadMax) this.#reading.delete(this.#reading.keys().next().value!);
  }

  async #asked<Answer>(ask: () => Promise<Answer> | Answer, otherwise?: () => Promise<FailureClass>): Promise<Answer> {
    try {
      return await ask();
    } catch (error) {
      if (error instanceof KafkaError) throw error;
      const reason = thrownMessage(error);
      const failure = clientError("CLIENT_SERDE_FAILED", `the key provider failed: ${reason}`, error);
      throw withFailureClass(failure, failureClassOf(error, (await otherwise?.()) ?? "unavailable"));
    }
  }
}

function nameOf({ keyId, wrapped }: KeyReference): string {
  return `${keyId}:${wrapped.toString("latin1")}`;
}
