// Typed topics: the compiler checks the keys and values of their records.
//
//   const orders = topic<Order>("orders", json<Order>());
//   await producer.send({ topic: orders, key: "42", value: { id: 42, amount: 3 } });      // a wrong field does not compile
//   for await (const order of orders.messages(consumer)) console.log(order.value.amount);  // or a share consumer, or consumer.messages(…)
//   await consumer.run({ eachMessage: orders.handler(async (order) => bill(order.value)) });
//
// A value is decoded when it is first read. So a message that cannot be decoded throws inside your loop, where you can catch the error and continue.

import { clientError, KafkaError } from "../base/errors.ts";
import { loggedOffset } from "../base/logged-offset.ts";
import type { Message } from "../consumer/message.ts";
import { json, type Serde, type SerdeContext, string } from "./serde.ts";
import type { SchemaWithInput, StandardSchema, Takes, Writable } from "./standard-schema.ts";

/** The serdes for a topic's keys and values. */
export interface TopicSerdes<Key, Value> {
  readonly key: Serde<Key>;
  readonly value: Serde<Value>;
}

/** A typed topic. If you give a single serde, it is for the values, and the keys are text. A schema stands for `json(schema)`. */
export function topic<Value, Input>(
  name: string,
  value: SchemaWithInput<Value, Input>,
): Topic<string, Value> & Takes<Writable<Value, Input>>;
export function topic<Value, Written = Value>(
  name: string,
  value: (Serde<Value> & Takes<Written>) | StandardSchema<Value>,
): Topic<string, Value> & Takes<Written>;
export function topic<Key, Value, Written = Value>(
  name: string,
  serdes: TopicSerdes<Key, Value> & { readonly value: Takes<Written> },
): Topic<Key, Value> & Takes<Written>;
export function topic(
  name: string,
  serdes: Serde<unknown> | StandardSchema<unknown> | TopicSerdes<unknown, unknown>,
): Topic<unknown, unknown> {
  if (typeof name !== "string" || name === "") throw clientError("CLIENT_INVALID_ARGUMENT", "a topic needs a name");
  if ("~standard" in serdes) return topic(name, json(serdes));
  return new Topic(name, "serialize" in serdes ? { key: string() as Serde<unknown>, value: serdes } : serdes);
}

/** A topic whose keys and values have types. Made by `topic`. */
export class Topic<Key, Value> {
  readonly name: string;
  readonly key: Serde<Key>;
  readonly value: Serde<Value>;
  readonly keyContext: SerdeContext;
  readonly valueContext: SerdeContext;

  constructor(name: string, { key, value }: TopicSerdes<Key, Value>) {
    this.name = name;
    this.key = key;
    this.value = value;
    this.keyContext = { topic: name, part: "key" };
    this.valueContext = { topic: name, part: "value" };
  }

  /** Wraps a message to read its key and value with their types. If a serde has to fetch something first, await `ready()` before you read them. */
  read<Source extends Message>(message: Source): TypedMessage<Key, Value, Source> {
    return new TypedMessage(this, message);
  }

  /** Yields the messages of `source` as typed messages. `source` is a consumer, a share consumer, or what `consumer.messages(…)` returns. */
  async *messages<Source extends Message>(
    source: AsyncIterable<Source>,
  ): AsyncIterableIterator<TypedMessage<Key, Value, Source>> {
    for await (const message of source) {
      const typed = this.read(message);
      const preparing = typed.prepare();
      if (preparing !== null) await preparing;
      yield typed;
    }
  }

  /** Turns a handler for typed messages into a handler for `run`. */
  handler<Source extends Message, Context>(
    handle: (message: TypedMessage<Key, Value, Source>, context: Context) => unknown,
  ): (message: Source, context: Context) => unknown {
    return (message, context) => {
      const typed = this.read(message);
      const preparing = typed.prepare();
      return preparing === null ? handle(typed, context) : preparing.then(() => handle(typed, context));
    };
  }
}

/** Marks a key or value that is not decoded yet; no real value equals it. */
const unread = Symbol("unread");

/** A message of a typed topic. */
export class TypedMessage<Key, Value, Source extends Message = Message> {
  /** The consumer's own message. For a share consumer, call `accept`, `release` or `reject` on it. */
  readonly message: Source;
  readonly #topic: Topic<Key, Value>;
  #key: Key | null | typeof unread = unread;
  #value: Value | typeof unread = unread;

  constructor(of: Topic<Key, Value>, message: Source) {
    this.#topic = of;
    this.message = message;
  }

  get topic(): string {
    return this.message.topic;
  }
  get partition(): number {
    return this.message.partition;
  }
  get offset(): number {
    return this.message.offset;
  }
  get timestamp(): number {
    return this.message.timestamp;
  }

  /**
   * The record's key; null if it has none. Throws a KafkaError if the key cannot be decoded: CLIENT_MALFORMED_MESSAGE, unless the serde's own error has a more
   * exact code.
   */
  get key(): Key | null {
    if (this.#key !== unread) return this.#key;
    const { key, keyContext } = this.#topic;
    const { message } = this;
    this.#key = message.keyLength < 0 ? null : this.#decode(key, message.key!, keyContext);
    return this.#key;
  }

  /**
   * The record's value. Throws a KafkaError if it cannot be decoded: CLIENT_MALFORMED_MESSAGE, unless the serde's own error has a more exact code. Also throws
   * for a tombstone, unless the topic's value serde is `nullable`.
   */
  get value(): Value {
    if (this.#value !== unread) return this.#value;
    const { value, valueContext } = this.#topic;
    const { message } = this;
    if (message.valueLength >= 0) this.#value = this.#decode(value, message.value!, valueContext);
    else if (value.isNullable === true) this.#value = null as Value;
    else throw this.#malformed("value", new TypeError("null; to accept null, wrap the topic's serde in nullable(…)"));
    return this.#value;
  }

  /** Fetches what the serdes need to decode `key` and `value`, such as a schema. Returns null if nothing has to be fetched. Rejects with the serde's error. */
  prepare(): Promise<void> | null {
    const { key, keyContext, value, valueContext } = this.#topic;
    if (key.prepareRead === undefined && value.prepareRead === undefined) return null;
    const { message } = this;
    const ofKey = message.keyLength < 0 ? null : (key.prepareRead?.(message.key!, keyContext, message) ?? null);
    const ofValue =
      message.valueLength < 0 ? null : (value.prepareRead?.(message.value!, valueContext, message) ?? null);
    if (ofKey === null || ofValue === null) return ofKey ?? ofValue;
    return Promise.all([ofKey, ofValue]).then(() => {});
  }

  /** Resolves with this message when `key` and `value` can be read. */
  async ready(): Promise<this> {
    await this.prepare();
    return this;
  }

  #decode<Part>(serde: Serde<Part>, bytes: Buffer, context: SerdeContext): Part {
    try {
      return serde.deserialize(bytes, context, this.message);
    } catch (error) {
      throw this.#malformed(context.part, error);
    }
  }

  #malformed(part: "key" | "value", cause: unknown): KafkaError {
    const { partition, topic: name } = this.message;
    const offset = loggedOffset(this.message);
    const what = `the ${part} of ${name}-${partition} offset ${offset} is not a valid ${this.#topic[part].name}`;
    // If the serde throws a KafkaError, keep its code, which is more exact: without the encryption key, for example, the message is not malformed.
    const code = cause instanceof KafkaError ? cause.code : "CLIENT_MALFORMED_MESSAGE";
    return clientError(code, `${what}: ${cause instanceof Error ? cause.message : cause}`, cause);
  }
}
