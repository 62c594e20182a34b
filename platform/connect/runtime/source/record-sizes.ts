// Finds the records that Kafka would refuse for their size, before they are sent. Afterwards it is too late to go on
// without them: a refused record ends its transaction.
import type { Bytes, ProducerOptions, ProducerRecord } from "@blumfeld/client";
import { type Clock, kibibyte, mebibyte } from "@blumfeld/core/base";
import { codecByName } from "@blumfeld/core/compression";
import { changeBytesMax, type Oversize } from "../../api/resync.ts";

export interface RecordSizesOptions {
  /** As the user has set them. */
  readonly producer: Pick<ProducerOptions, "bufferBytes" | "compression" | "compressionLevel" | "requestBytesMax">;
  /** Reads a topic's `max.message.bytes`. Null if the connector may not see it. */
  readonly topicBytesMax: (topic: string) => Promise<number | null>;
  readonly clock: Pick<Clock, "monotonicMs">;
}

/** The defaults of the producer of a source of changes, with which only the topic limits a record. */
export const largeRecordOptions = { requestBytesMax: changeBytesMax, bufferBytes: changeBytesMax };

/** Shorter records are not measured, so that the usual ones cost nothing. */
const measuredLengthMin = 16 * kibibyte;
/** The most that a batch and a record add to the key and the value, and that a header adds to its name and value. */
const framingBytes = 100;
const headerFramingBytes = 10;
const limitAgeMsMax = 5000;
/** Blumfeld's brokers unpack this many times a topic's limit, and at least so many mebibytes. */
const unpackedRatioMax = 16;

export class RecordSizes {
  readonly #options: RecordSizesOptions;
  readonly #limits = new Map<string, { readonly bytesMax: number; readonly readMs: number }>();

  constructor(options: RecordSizesOptions) {
    this.#options = options;
  }

  mayBeTooLarge({ key, value }: ProducerRecord): boolean {
    return (key?.length ?? 0) + (value?.length ?? 0) >= measuredLengthMin;
  }

  /** Null if the record fits. Its headers are pairs, as a pipeline makes them. */
  async oversizeOf({ headers = [], key, topic, value }: ProducerRecord): Promise<Oversize | null> {
    const { clock, producer, topicBytesMax } = this.#options;
    const pairs = headers as readonly (readonly [string, Bytes])[];
    const parts = [key, value, ...pairs.flat()].map((part) => part ?? "");
    const framing = framingBytes + pairs.length * headerFramingBytes;
    const bytes = parts.reduce((sum, part) => sum + Buffer.byteLength(part), framing);
    const { bufferBytes, requestBytesMax } = { ...largeRecordOptions, ...producer };
    if (bytes > requestBytesMax) return { topic, bytes, setting: "max.request.size", bytesMax: requestBytesMax };
    if (bytes > bufferBytes) return { topic, bytes, setting: "buffer.memory", bytesMax: bufferBytes };

    // A remembered limit refuses nothing, because the user may just have raised it.
    const known = this.#limits.get(topic);
    const nowMs = clock.monotonicMs();
    if (known !== undefined && bytes <= known.bytesMax && nowMs - known.readMs < limitAgeMsMax) return null;
    const seenBytesMax = await topicBytesMax(topic);
    const bytesMax = seenBytesMax ?? producer.requestBytesMax ?? mebibyte;
    this.#limits.set(topic, { bytesMax, readMs: nowMs });
    if (bytes <= bytesMax) return null;
    if (seenBytesMax === null) return { topic, bytes, setting: "max.request.size", bytesMax };

    const mayBePacked = bytes <= unpackedRatioMax * Math.max(bytesMax, mebibyte);
    const fits = mayBePacked && framing + (await this.#packedBytesOf(parts)) <= bytesMax;
    return fits ? null : { topic, bytes, setting: "max.message.bytes", bytesMax };
  }

  async #packedBytesOf(parts: readonly (Uint8Array | string)[]): Promise<number> {
    const { compression = "none", compressionLevel } = this.#options.producer;
    const whole = Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
    return (await codecByName(compression)!.compressAsync(whole, compressionLevel)).length;
  }
}
