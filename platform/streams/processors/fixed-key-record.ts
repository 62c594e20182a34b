// The records of processors that cannot change keys.
import type { Headers } from "../operators/index.ts";

/**
 * A record for processors that cannot change keys. Programs cannot create such records. They can only forward the record that `process` has received, with
 * another value, timestamp or headers.
 */
export class FixedKeyRecord<K, V> {
  readonly #key: K;
  readonly value: V;
  /** The record's time, in milliseconds since 1970. */
  readonly timestamp: number;
  readonly headers: Headers;

  /** @internal */
  constructor(key: K, value: V, timestamp: number, headers: Headers) {
    this.#key = key;
    this.value = value;
    this.timestamp = timestamp;
    this.headers = headers;
  }

  get key(): K {
    return this.#key;
  }

  withValue<V2>(value: V2): FixedKeyRecord<K, V2> {
    return new FixedKeyRecord(this.#key, value, this.timestamp, this.headers);
  }

  withTimestamp(timestamp: number): FixedKeyRecord<K, V> {
    return new FixedKeyRecord(this.#key, this.value, timestamp, this.headers);
  }

  withHeaders(headers: Headers): FixedKeyRecord<K, V> {
    return new FixedKeyRecord(this.#key, this.value, this.timestamp, headers);
  }
}
