// Encrypts values, or some fields of JSON values, so that only programs with the key can read them. Brokers, their disks and other readers see only the
// encrypted form.
//
//   const encryption = new Encryption({ keys: keysFromFile("order-keys") });
//   const orders = topic<Order>("orders", encryption.value(json<Order>()));
//
// Each topic has a data key, created here and wrapped by a key of the provider. The headers of each record contain the provider's key id and the wrapped data
// key, so the record can be read as long as the provider has that key, even after a rotation. Record keys are not encrypted, because partitioning and
// compaction need them.
import type { Clock } from "@blumfeld/core/base";
import { systemClock, systemRandom } from "@blumfeld/host/process";
import { open } from "@blumfeld/host/security";
import { clientError } from "../base/errors.ts";
import { joinHeaders, type ProducerRecord } from "../base/records.ts";
import { checkedNumber } from "../connection/options.ts";
import type { Message } from "../consumer/message.ts";
import type { MessageHeaders, Serde, SerdeContext } from "../serde/serde.ts";
import { DataKeys, type KeyReference, type WritingKey } from "./data-keys.ts";
import { replaceFields } from "./fields.ts";
import type { KeyProvider } from "./key-provider.ts";

/** The source of the keys, and how long a data key is used. */
export interface EncryptionOptions {
  readonly keys: KeyProvider;
  /** How long a topic's data key is used. The next one is wrapped with the provider's current key. Default one hour. */
  readonly dataKeyAgeMsMax?: number;
  /** Whether records that are not encrypted are accepted, for a topic that was once written without encryption. Default: they are refused. */
  readonly isPlainAccepted?: boolean;
  /** The clock that measures how long a data key has been used. Default: the machine's. Tests pass one with simulated time. */
  readonly clock?: Clock;
}

/** The headers of an encrypted record: the id of the provider's key, and the data key wrapped with it. */
export const encryptionHeaders = { keyId: "encryption.key-id", dataKey: "encryption.data-key" } as const;

const dataKeyAgeMsDefault = 3_600_000;

/** Encrypts values that a program writes and decrypts those it reads. Use one for all producers and consumers of a program. */
export class Encryption {
  readonly #keys: DataKeys;
  readonly #isPlainAccepted: boolean;

  /** Throws KafkaError CLIENT_INVALID_OPTION if an option is invalid. */
  constructor(options: EncryptionOptions) {
    const ageMsMax = checkedNumber("dataKeyAgeMsMax", options.dataKeyAgeMsMax, dataKeyAgeMsDefault, 1);
    this.#keys = new DataKeys(options.keys, ageMsMax, options.clock ?? systemClock, systemRandom);
    this.#isPlainAccepted = options.isPlainAccepted ?? false;
  }

  /** A serde that encrypts the whole value of `serde`. */
  value<Value>(serde: Serde<Value>): Serde<Value> {
    return {
      ...this.#common<Value>(`encrypted ${serde.name}`, serde.isNullable),
      serialize: (value, context) =>
        this.#writing(context).seal(bytesOf(serde.serialize(value, context)), context.topic),
      deserialize: (bytes, context, message) =>
        serde.deserialize(this.#opened(bytes, context.topic, message), context, message),
    };
  }

  /**
   * A JSON serde that encrypts only these fields (`"email"`, `"card.number"`). Every reader can read the others. Fields that a value does not have are
   * ignored.
   */
  fields<Value>(names: readonly string[], check?: (parsed: unknown) => Value): Serde<Value> {
    return {
      ...this.#common<Value>("json with encrypted fields"),
      serialize: (value, context) => {
        const key = this.#writing(context);
        const copy: unknown = JSON.parse(JSON.stringify(value));
        replaceFields(copy, names, (field, name) => ({
          encrypted: key.seal(Buffer.from(JSON.stringify(field)), `${context.topic}:${name}`).toString("base64"),
        }));
        return JSON.stringify(copy);
      },
      deserialize: (bytes, context, message) => {
        const parsed: unknown = JSON.parse(bytes.toString("utf8"));
        replaceFields(parsed, names, (field, name) => {
          const sealed = (field as { readonly encrypted?: unknown } | null)?.encrypted;
          if (typeof sealed !== "string") return this.#plain(field, `the field ${name}`);
          const opened = this.#opened(Buffer.from(sealed, "base64"), `${context.topic}:${name}`, message);
          return JSON.parse(opened.toString("utf8"));
        });
        return check === undefined ? (parsed as Value) : check(parsed);
      },
    };
  }

  /** Encrypts the value of a plain record before you send it. A tombstone stays a tombstone. */
  async encrypt(record: ProducerRecord): Promise<ProducerRecord> {
    if (record.value == null) return record;
    const key = this.#keys.toWrite(record.topic) ?? (await this.#keys.make(record.topic));
    const headers = joinHeaders([headersOf(key), record.headers]);
    return { ...record, value: key.seal(bytesOf(record.value), record.topic), headers };
  }

  /** Decrypts a message's value; null for a tombstone. `topic`: where the record was first written, if the message is a dead letter. */
  async decrypt(message: Message, topic: string = message.topic): Promise<Buffer | null> {
    const { value } = message;
    if (value === null) return null;
    await this.#prepareRead(message);
    return this.#opened(value, topic, message);
  }

  /** Uses the provider's current key for new data keys at once, and not only when the present data keys are older than `dataKeyAgeMsMax`. */
  rotate(): void {
    this.#keys.rotate();
  }

  #common<Value>(name: string, isNullable?: boolean): Omit<Serde<Value>, "serialize" | "deserialize"> {
    return {
      name,
      ...(isNullable === undefined ? {} : { isNullable }),
      headers: (value, context) => (value === null ? undefined : headersOf(this.#writing(context))),
      prepareWrite: (_value, { part, topic }) => {
        if (part === "key") throw keyRefused(topic);
        return this.#keys.toWrite(topic) === null ? this.#keys.make(topic).then(() => {}) : null;
      },
      prepareRead: (_bytes, _context, message) => this.#prepareRead(message),
    };
  }

  #writing({ part, topic }: SerdeContext): WritingKey {
    const key = this.#keys.lastToWrite(topic);
    if (part === "key" || key === undefined) throw keyRefused(topic);
    return key;
  }

  #prepareRead(message: MessageHeaders): Promise<void> | null {
    const reference = referenceOf(message);
    return reference === null || this.#keys.toRead(reference) !== undefined ? null : this.#keys.find(reference);
  }

  #opened(sealed: Buffer, sealedFor: string, message: MessageHeaders): Buffer {
    const reference = referenceOf(message);
    if (reference === null) return this.#plain(sealed, "the value");
    const key = this.#keys.toRead(reference);
    if (key === undefined) throw new TypeError("its key has not been fetched: call await ready() first");
    if (key === null) {
      const id = JSON.stringify(reference.keyId);
      throw clientError(
        "CLIENT_KEY_UNAVAILABLE",
        `it is encrypted with the key ${id}, which the key provider does not have`,
      );
    }
    const opened = open(key, sealed, sealedFor);
    if (opened === null) throw new TypeError("it was changed after it was encrypted, or was written to another topic");
    return opened;
  }

  #plain<Part>(part: Part, what: string): Part {
    if (this.#isPlainAccepted) return part;
    throw new TypeError(`${what} is not encrypted; set isPlainAccepted to accept unencrypted data`);
  }
}

function bytesOf(value: Uint8Array | string): Uint8Array {
  return typeof value === "string" ? Buffer.from(value) : value;
}

function headersOf({ keyId, wrapped }: KeyReference): [string, string | Buffer][] {
  return [
    [encryptionHeaders.keyId, keyId],
    [encryptionHeaders.dataKey, wrapped],
  ];
}

/** Reads from the headers which key the record is encrypted with. Null if the headers do not mark the record as encrypted. */
function referenceOf(message: MessageHeaders): KeyReference | null {
  const keyId = message.header(encryptionHeaders.keyId);
  const wrapped = message.header(encryptionHeaders.dataKey);
  return keyId == null || wrapped == null ? null : { keyId: keyId.toString("utf8"), wrapped };
}

function keyRefused(topic: string): Error {
  const reason = "partitioning and compaction use the key, and encryption gives the same key another value each time";
  return clientError(
    "CLIENT_INVALID_ARGUMENT",
    `the key of a record for topic ${topic} cannot be encrypted: ${reason}`,
  );
}
