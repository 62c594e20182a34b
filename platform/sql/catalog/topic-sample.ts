// Reads the records from which the columns of a topic without CREATE TABLE are found.
import type { Consumer, Message } from "@blumfeld/client";
import { SqlError } from "../errors.ts";

/** How many of the newest records of each partition are read first. */
const newestCount = 50;
/** A topic within both bounds is read whole. Of a larger one, this share of the bounds is read, in evenly spaced slices. */
const sizes = {
  full: { recordsMax: 250_000, bytesMax: 64 * 2 ** 20, share: 1, sliceCount: 8 },
  quick: { recordsMax: 2000, bytesMax: 2 ** 20, share: 0.1, sliceCount: 1 },
} as const;
export type SampleSize = keyof typeof sizes;
/** How long the newest records, and then all others, are waited for. The sample needs all of the newest. */
const newestMsMax = 45_000;
const olderMsMax = 20_000;

/** The records of a partition from the offset `from` to before the offset `until`. */
interface Range {
  readonly partition: number;
  readonly from: number;
  readonly until: number;
}

const countOf = (ranges: readonly Range[]): number => ranges.reduce((sum, { from, until }) => sum + until - from, 0);

/** Chooses at most about `count` records of the ranges. The ranges in each list of the result can be read together. */
export function slicesOf(ranges: readonly Range[], count: number, sliceCount = 8): Range[][] {
  const share = count / countOf(ranges);
  if (share >= 1) return [[...ranges]];
  return Array.from({ length: sliceCount }, (_, slice) =>
    ranges.map(({ from, partition, until }) => {
      const length = Math.ceil(((until - from) * share) / sliceCount);
      const start = from + Math.floor(((until - from - length) * slice) / Math.max(1, sliceCount - 1));
      return { partition, from: start, until: start + length };
    }),
  );
}

export class TopicSample {
  readonly #consumer: Consumer;
  readonly #topic: string;
  readonly #ranges: readonly Range[];

  private constructor(consumer: Consumer, topic: string, ranges: readonly Range[]) {
    this.#consumer = consumer;
    this.#topic = topic;
    this.#ranges = ranges;
  }

  /** A topic that the user may only write has an empty sample. */
  static async open(consumer: Consumer, topic: string, isReadable = true): Promise<TopicSample> {
    if (!isReadable) return new TopicSample(consumer, topic, []);
    const partitions = (await consumer.partitionsFor(topic)).map(({ partition }) => ({ topic, partition }));
    const [firsts, ends] = await Promise.all([consumer.beginningOffsets(partitions), consumer.endOffsets(partitions)]);
    const first = new Map(firsts.map(({ offset, partition }) => [partition, offset]));
    const ranges = ends.map(({ offset, partition }) => ({ partition, from: first.get(partition)!, until: offset }));
    return new TopicSample(
      consumer,
      topic,
      ranges.filter(({ from, until }) => until > from),
    );
  }

  async newest(): Promise<Message[]> {
    const found: Message[] = [];
    const ranges = this.#ranges.map((range) => ({ ...range, from: Math.max(range.from, range.until - newestCount) }));
    if (await this.#read(ranges, AbortSignal.timeout(newestMsMax), (message) => found.push(message))) return found;
    throw new SqlError(
      "run",
      `The columns of the topic ${this.#topic} are unknown, because its newest records did not arrive within ${newestMsMax / 1000} s. Check its brokers with \`blum doctor\`, or declare the columns with CREATE TABLE.`,
    );
  }

  /** The first records of each partition, as far as they arrive in time. */
  async oldest(signal: AbortSignal): Promise<Message[]> {
    const found: Message[] = [];
    const ranges = this.#ranges.map((range) => ({ ...range, until: Math.min(range.until, range.from + newestCount) }));
    await this.#read(ranges, signal, (message) => found.push(message));
    return found;
  }

  /** Reads records from all over the topic, each partition in its order. `recordBytes`: the expected size of one. */
  async throughout(size: SampleSize, recordBytes: number, take: (message: Message) => void): Promise<void> {
    const { bytesMax, recordsMax, share, sliceCount } = sizes[size];
    const bound = Math.min(recordsMax, bytesMax / Math.max(1, recordBytes));
    const count = countOf(this.#ranges) <= bound ? bound : bound * share;
    const signal = AbortSignal.timeout(olderMsMax);
    for (const ranges of slicesOf(this.#ranges, count, sliceCount))
      if (!(await this.#read(ranges, signal, take))) break;
  }

  /** Returns false if the signal has aborted before the end. */
  async #read(ranges: readonly Range[], signal: AbortSignal, take: (message: Message) => void): Promise<boolean> {
    if (ranges.length === 0) return true;
    const topic = this.#topic;
    this.#consumer.assign([]);
    this.#consumer.assign(ranges.map(({ from, partition }) => ({ topic, partition, startAt: { offset: from } })));
    const until = ranges.map(({ partition, until: offset }) => ({ topic, partition, offset }));
    try {
      for await (const batch of this.#consumer.batches({ signal, until })) for (const message of batch) take(message);
      return true;
    } catch (error) {
      if (signal.aborted) return false;
      throw error;
    }
  }
}
