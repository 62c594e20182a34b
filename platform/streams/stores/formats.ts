// Turns a store's keys and values into bytes and back, and stored values into the records of a changelog.

import type { MessageHeaders, Serde } from "@blumfeld/client";
import { errorMessage } from "@blumfeld/core/base";
import { checkSettled, UndefinedError, withSettledFields } from "../calls/undefined-results.ts";
import { textBytes } from "../codecs/reading.ts";
import { refuseIdInHeader } from "../codecs/serde-headers.ts";
import {
  decodeSessionWithHeaders,
  decodeTimestamped,
  decodeWithHeaders,
  encodeTimestamped,
  encodeWithHeaders,
} from "../codecs/stored-values.ts";
import { NullKeyError } from "../operators/index.ts";
import type { StoredHeaders, ValueAndTimestamp } from "./api.ts";

const noHeaders: StoredHeaders = [];
const withoutHeaders: MessageHeaders = { header: () => undefined };

const messageOf = (headers: StoredHeaders): MessageHeaders => ({
  header: (name) => headers.findLast(({ key }) => key === name)?.value,
});

/** One of a store's two serdes. Its errors name the store. */
export class StoreSerde<T> {
  readonly #serde: Serde<T>;
  readonly #context: { readonly topic: string; readonly part: "key" | "value" };
  readonly #store: string;
  /**
   * The text that was encoded last, with its bytes. An operator reads the value of a key and then writes a new one, so the same key is often encoded twice in a
   * row.
   */
  #text: string | null = null;
  #textBytes: Buffer = Buffer.alloc(0);

  constructor(serde: Serde<T>, store: string, topic: string, part: "key" | "value") {
    this.#serde = serde;
    this.#store = store;
    this.#context = { topic, part };
  }

  /** Throws if the serde returns null, for a key a NullKeyError. */
  write(value: T): Buffer {
    const bytes = this.writeOrNull(value);
    if (bytes !== null) return bytes;
    const failure = this.#failure("written", "it has returned null");
    throw this.#context.part === "key" ? new NullKeyError(failure.message) : failure;
  }

  writeOrNull(value: T): Buffer | null {
    if (typeof value === "string" && value === this.#text) return this.#textBytes;
    const bytes = this.encode(value);
    if (bytes === null) return null;
    // A copy, because a serde may use its buffer again, and caches and the changelog keep the bytes for a while.
    if (typeof bytes !== "string") return Buffer.from(bytes);
    const encoded = textBytes(bytes, 0);
    if (typeof value === "string") {
      this.#text = value;
      this.#textBytes = encoded;
    }
    return encoded;
  }

  /** Returns what the serde returns. Bytes are valid only until the next call, because the serde may use its buffer again. */
  encode(value: T): Uint8Array | string | null {
    try {
      checkSettled(value);
      const bytes = withSettledFields(value, this.#serde.serialize(value, this.#context));
      if (this.#serde.headers !== undefined) refuseIdInHeader(this.#serde, value, this.#context);
      return bytes;
    } catch (error) {
      if (value === undefined) throw new UndefinedError(this.#context.part, `the store ${this.#store}`, error);
      throw this.#failure("written", error);
    }
  }

  read(bytes: Buffer, headers: StoredHeaders = noHeaders): T {
    try {
      return this.#serde.deserialize(bytes, this.#context, headers.length === 0 ? withoutHeaders : messageOf(headers));
    } catch (error) {
      throw this.#failure("read", error);
    }
  }

  #failure(verb: string, cause: unknown): Error {
    const reason = errorMessage(cause);
    const { part } = this.#context;
    return new TypeError(
      `store ${this.#store}: a ${part} cannot be ${verb} by the serde ${this.#serde.name}: ${reason}`,
      {
        cause,
      },
    );
  }
}

/**
 * The parts of a stored value that go into its changelog record. If the store keeps no timestamps, `timestamp` is null, and the changelog record gets the
 * timestamp of the record that caused the change.
 */
export interface LoggedValue {
  readonly value: Buffer;
  readonly timestamp: number | null;
  readonly headers: StoredHeaders;
}

/** How a store keeps values of the type V. */
export interface ValueFormat<V> {
  /** Null if the serde returns null, which deletes the entry. */
  write(value: V): Buffer | null;
  read(stored: Buffer): V;
  toLog(stored: Buffer): LoggedValue;
  fromLog(value: Buffer, timestamp: number, headers: StoredHeaders): Buffer;
}

export function plainFormat<V>(serde: StoreSerde<V>): ValueFormat<V> {
  return {
    write: (value) => serde.writeOrNull(value),
    read: (stored) => serde.read(stored),
    toLog: (value) => ({ value, timestamp: null, headers: noHeaders }),
    fromLog: (value) => value,
  };
}

export function timestampedFormat<V>(serde: StoreSerde<V>): ValueFormat<ValueAndTimestamp<V>> {
  return {
    write({ timestamp, value }) {
      const bytes = serde.encode(value);
      if (bytes === null) return null;
      return encodeTimestamped(bytes, timestamp);
    },
    read(stored) {
      const { timestamp, value } = decodeTimestamped(stored);
      return { value: serde.read(value), timestamp };
    },
    toLog(stored) {
      const { timestamp, value } = decodeTimestamped(stored);
      return { value, timestamp, headers: noHeaders };
    },
    fromLog: (value, timestamp) => encodeTimestamped(value, timestamp),
  };
}

export function headersFormat<V>(serde: StoreSerde<V>): ValueFormat<ValueAndTimestamp<V>> {
  return {
    write({ headers, timestamp, value }) {
      const bytes = serde.writeOrNull(value);
      return bytes && encodeWithHeaders(bytes, timestamp, headers ?? noHeaders);
    },
    read(stored) {
      const { headers, timestamp, value } = decodeWithHeaders(stored);
      return { value: serde.read(value, headers), timestamp, headers };
    },
    toLog: decodeWithHeaders,
    fromLog: encodeWithHeaders,
  };
}

/** The format for sessions. Their aggregates come without headers, so the list of headers is always empty, as in Kafka Streams' own operators. */
export function sessionHeadersFormat<V>(serde: StoreSerde<V>): ValueFormat<V> {
  return {
    write(value) {
      const bytes = serde.writeOrNull(value);
      return bytes && encodeWithHeaders(bytes, null, noHeaders);
    },
    read(stored) {
      const { headers, value } = decodeSessionWithHeaders(stored);
      return serde.read(value, headers);
    },
    toLog(stored) {
      const { headers, value } = decodeSessionWithHeaders(stored);
      return { value, timestamp: null, headers };
    },
    fromLog: (value, _, headers) => encodeWithHeaders(value, null, headers),
  };
}
