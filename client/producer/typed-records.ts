// Turns the keys and values of typed topics into bytes, in the order of the calls. While a serde fetches something it needs, such as a schema, every later
// call waits, so that a later record never overtakes an earlier one.
import { synchronous } from "../base/callbacks.ts";
import { clientError, KafkaError } from "../base/errors.ts";
import { type Bytes, joinHeaders, type ProducerRecord } from "../base/records.ts";
import { thrownMessage, thrownText } from "../base/thrown.ts";
import type { Serde, SerdeContext } from "../serde/serde.ts";
import type { Takes } from "../serde/standard-schema.ts";
import type { Topic } from "../serde/topic.ts";
import type { SendCall } from "./calls.ts";

/** A record of a typed topic. The compiler checks key and value against the topic's types. */
export interface TypedRecord<Key, Value, Written = Value> extends Omit<ProducerRecord, "topic" | "key" | "value"> {
  readonly topic: Topic<Key, Value> & Takes<Written>;
  readonly key?: NoInfer<Key> | null;
  readonly value: NoInfer<Written>;
}

/** One item, or a list of them. */
export type OneOrList<Item> = Item | readonly Item[];

export type AnyRecord = ProducerRecord | TypedRecord<unknown, unknown>;

export function isTyped(record: AnyRecord): record is TypedRecord<unknown, unknown> {
  return typeof record?.topic === "object" && record.topic !== null;
}

export function hasTyped(records: readonly AnyRecord[]): boolean {
  for (let index = 0; index < records.length; index++) if (isTyped(records[index]!)) return true;
  return false;
}

/** Fetches what the topic's serdes need before they can encode the record, such as a schema. Null if nothing is missing. */
export function prepareTyped({ key, topic, value }: TypedRecord<unknown, unknown>): Promise<void> | null {
  const ofKey = key == null ? null : (topic.key.prepareWrite?.(key, topic.keyContext) ?? null);
  const ofValue = value == null ? null : (topic.value.prepareWrite?.(value, topic.valueContext) ?? null);
  if (ofKey === null || ofValue === null) return ofKey ?? ofValue;
  return Promise.all([ofKey, ofValue]).then(() => {});
}

/** Encodes the key and the value of a typed record. Throws KafkaError CLIENT_INVALID_ARGUMENT if one of them cannot be encoded. */
export function encodeTyped(record: TypedRecord<unknown, unknown>): ProducerRecord {
  const { key, topic, value } = record;
  const ofKey = key == null ? undefined : topic.key.headers?.(key, topic.keyContext);
  const ofValue = value == null ? undefined : topic.value.headers?.(value, topic.valueContext);
  return {
    topic: topic.name,
    key: key == null ? null : encode(topic.key, key, topic.keyContext),
    value: encode(topic.value, value, topic.valueContext),
    headers:
      ofKey === undefined && ofValue === undefined ? record.headers : joinHeaders([ofKey, ofValue, record.headers]),
    partition: record.partition,
    timestamp: record.timestamp,
  };
}

function encode(serde: Serde<unknown>, value: unknown, context: SerdeContext): Bytes {
  if (value === null && serde.isNullable === true) return null;
  try {
    if (value == null) throw new TypeError(`${value}; to write tombstones, wrap the topic's serde in nullable(…)`);
    return synchronous("serialize", serde.serialize(value, context));
  } catch (error) {
    const reason = thrownMessage(error);
    const what = `the ${context.part} of a record for topic ${context.topic} is not a valid ${serde.name}`;
    throw clientError("CLIENT_INVALID_ARGUMENT", `${what}: ${reason}`, error);
  }
}

/** Encodes the records. One that cannot be encoded is replaced by its KafkaError; the accumulator then refuses only that record. */
function encodeAll(records: readonly AnyRecord[]): ProducerRecord[] {
  return records.map((record) => {
    if (!isTyped(record)) return record as ProducerRecord;
    try {
      return encodeTyped(record);
    } catch (error) {
      const refusal =
        error instanceof KafkaError ? error : clientError("CLIENT_INVALID_ARGUMENT", thrownText(error), error);
      return refusal as unknown as ProducerRecord;
    }
  });
}

export interface TypedSendsContext {
  add(records: readonly ProducerRecord[], call: SendCall): void;
  /** Tells the producer that records are still being encoded. `flush` then waits until the returned function is called. */
  hold(): () => void;
  /** Settles like `promise`, but rejects if that takes longer than `blockMsMax`. */
  bounded(promise: Promise<void>): Promise<void>;
  /**
   * Returns an error if the records of this call may no longer be sent, because the call or its transaction was aborted while they were being encoded. Null if
   * they may.
   */
  problem(call: SendCall): KafkaError | null;
}

export class TypedSends {
  readonly #host: TypedSendsContext;
  /**
   * Settles when the records of the latest call can be sent. The next call waits for this, so that its own records are sent after them. Null if no call is
   * waiting until its serdes are ready.
   */
  #last: Promise<void> | null = null;

  constructor(host: TypedSendsContext) {
    this.#host = host;
  }

  /** True if no earlier call is still waiting for a serde. Records without a serde can then be sent at once. */
  get isIdle(): boolean {
    return this.#last === null;
  }

  add(records: readonly AnyRecord[], call: SendCall): void {
    const preparing = records.flatMap((record) => (isTyped(record) ? (prepareTyped(record) ?? []) : []));
    if (preparing.length === 0 && this.#last === null) return this.#host.add(encodeAll(records), call);
    const release = this.#host.hold();
    const prepared = Promise.all(preparing).then(() => {});
    prepared.catch(() => {});
    const before = this.#last;
    const mine = this.#addLater(records, call, prepared, before).finally(() => {
      if (this.#last === mine) this.#last = null;
      release();
    });
    this.#last = mine;
  }

  async #addLater(
    records: readonly AnyRecord[],
    call: SendCall,
    prepared: Promise<void>,
    before: Promise<void> | null,
  ): Promise<void> {
    await before;
    let problem: KafkaError | null = null;
    try {
      await this.#host.bounded(prepared);
      problem = this.#host.problem(call);
    } catch (error) {
      const reason = thrownMessage(error);
      problem = error instanceof KafkaError ? error : clientError("CLIENT_SERDE_FAILED", reason, error);
    }
    if (problem === null) this.#host.add(encodeAll(records), call);
    else for (let index = 0; index < records.length; index++) call.failRecord(index, problem);
  }
}
