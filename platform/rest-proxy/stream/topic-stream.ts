// The records of a topic as a stream for one client. Records are read only as fast as the client takes them. Each event or message of the stream names the
// place where a later stream can continue.

import { type Assignment, aclOperations, type Consumer } from "@blumfeld/client";
import type { TimerHandle } from "@blumfeld/core/base";
import { HttpError } from "@blumfeld/service";
import { restLimits } from "../base/limits.ts";
import type { ChunkWriter } from "../consume/chunk-writer.ts";
import { RecordFeed } from "../consume/record-feed.ts";
import type { RestCall } from "../proxy/route.ts";
import { RecordJson, type StreamFormat } from "./record-json.ts";
import { assignmentsFor, placeText } from "./start-places.ts";

/** A stream writes its records in parts. A part ends when it has this many bytes, or when no further record is fetched yet. */
const partBytes = 64 * 1024;
/**
 * Each record is sent with a text that says where a next stream continues. If that text has more characters than this, it is not sent with each record, but
 * once after all records that are written together.
 */
const placeLengthMax = 200;

export interface PartWriter {
  /** Called before each record of a part, which is a group of records that are written together. `count`: how many records of the part came before this one. */
  before(writer: ChunkWriter, count: number): void;
  /**
   * Called after each record of a part, which is a group of records that are written together. `place` says where a next stream continues. It is null if the
   * place is too long to be sent with every record: it is then sent only once, after the part's last record.
   */
  after(writer: ChunkWriter, place: string | null): void;
}

export class TopicStream {
  readonly #feed: RecordFeed;
  readonly #json: RecordJson;
  readonly #next: Map<number, number>;
  readonly #close: () => Promise<void>;
  #timer: TimerHandle | null = null;
  #isClosed = false;

  private constructor(feed: RecordFeed, json: RecordJson, next: Map<number, number>, close: () => Promise<void>) {
    this.#feed = feed;
    this.#json = json;
    this.#next = next;
    this.#close = close;
  }

  /** Opens a stream that begins where the request says. `lastPlace`: where the client's earlier stream has ended; null if there was none. */
  static async open(call: RestCall, lastPlace: string | null): Promise<TopicStream> {
    const { params, proxy, query, signal, user } = call;
    const topic = params.topic_name!;
    const format = query.get("format") ?? "auto";
    if (format !== "auto" && format !== "plain" && format !== "binary")
      throw new HttpError(400, `format is ${format.slice(0, 40)}; it may be auto, plain or binary`);
    const assignments = assignmentsFor(topic, await readablePartitionCount(call, topic), query, lastPlace);
    const { close, consumer } = await proxy.consumers.open(user, {
      autoOffsetReset: "earliest",
      metadataAgeMsMax: proxy.partitionCheckMs,
    });
    try {
      // Only the offset in `from` is limited. If a place is beyond the end, the topic was created again, and all its records are new to the client.
      consumer.assign(lastPlace === null || lastPlace === "" ? await withinEnds(consumer, assignments) : assignments);
      const places = assignments.map(
        async (where) => [where.partition, await consumer.position(where, { signal })] as const,
      );
      const next = new Map(await Promise.all(places));
      const json = new RecordJson(format satisfies StreamFormat, proxy.schemas.of(user), topic);
      const stream = new TopicStream(new RecordFeed(consumer), json, next, close);
      if (!query.has("partitions")) stream.#watchPartitions(topic, proxy);
      return stream;
    } catch (error) {
      await close();
      throw error;
    }
  }

  /** Looks for new partitions of the topic from time to time, and reads them from their beginning. */
  #watchPartitions(topic: string, proxy: RestCall["proxy"]): void {
    const { consumer } = this.#feed;
    const look = async (): Promise<void> => {
      const count = Math.min((await consumer.partitionsFor(topic)).length, restLimits.streamPartitionsMax);
      const known = consumer.assignment();
      if (this.#isClosed || count <= known.length) return;
      const added = Array.from({ length: count - known.length }, (_, index) => known.length + index);
      // The place names the new partitions at once, because it must have no gap if only the last of them gets a record.
      for (const partition of added) this.#next.set(partition, 0);
      consumer.assign([...known, ...added.map((partition) => ({ topic, partition, startAt: "beginning" as const }))]);
    };
    this.#timer = proxy.ports.timers.after(proxy.partitionCheckMs, () => {
      void look()
        .catch((err: unknown) => {
          if (!this.#isClosed) proxy.ports.logger.warn({ err, topic }, "a stream could not look for new partitions");
        })
        .then(() => {
          if (!this.#isClosed) this.#watchPartitions(topic, proxy);
        });
    });
  }

  /** The position of this stream as text. A client can send this text to continue at the same position in another stream. */
  get place(): string {
    return placeText(this.#next);
  }

  /** Whether the text that `place` returns is too long to be sent with each record. */
  get hasLongPlace(): boolean {
    return this.place.length > placeLengthMax;
  }

  /** Waits until there is a record. Returns false if the signal aborts first. */
  async wait(signal: AbortSignal): Promise<boolean> {
    try {
      while (this.#feed.peek() === null) await this.#feed.more(signal);
      return true;
    } catch (error) {
      if (signal.aborted) return false;
      throw error;
    }
  }

  /** Writes the records that are already fetched, up to `countMax` of them. Returns their number. */
  async write(writer: ChunkWriter, part: PartWriter, countMax: number): Promise<number> {
    const isShort = !this.hasLongPlace;
    let count = 0;
    for (let cursor = this.#feed.peek(); cursor !== null; cursor = this.#feed.peek()) {
      const { partition } = this.#feed.place;
      part.before(writer, count);
      const waiting = this.#json.write(writer, cursor, partition);
      if (waiting !== null) await waiting;
      this.#next.set(partition, cursor.offset + 1);
      this.#feed.take();
      count++;
      part.after(writer, isShort ? this.place : null);
      if (count === countMax || writer.length >= partBytes) break;
    }
    return count;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    return this.#close();
  }
}

/** Returns the number of the topic's partitions. Rejects if the user may not read the topic: once the response has begun, it can have no error status. */
async function readablePartitionCount(call: RestCall, topic: string): Promise<number> {
  const [found] = await (await call.admin()).describeTopics([topic]);
  const { authorizedOperations: bits, error, partitions } = found!;
  if (error !== null) throw error;
  if (bits !== null && ((bits >> aclOperations.read) & 1) === 0)
    throw call.proxy.rights.refusal(call.user, { operation: "read", type: "topic", name: topic });
  return partitions.length;
}

/** Moves offsets that are beyond the end of their partition back to that end. The consumer would otherwise read the partition from its beginning. */
async function withinEnds(consumer: Consumer, assignments: readonly Assignment[]): Promise<readonly Assignment[]> {
  if (!assignments.some(({ startAt }) => typeof startAt === "number")) return assignments;
  const ends = await consumer.endOffsets(assignments);
  return assignments.map((one, index) =>
    typeof one.startAt === "number" && one.startAt > ends[index]!.offset
      ? { ...one, startAt: ends[index]!.offset }
      : one,
  );
}
