// Creates and reads the two topics in which gateways keep their jobs. Unlike a `TopicTable`, this reads only when it is
// asked to, accepts that the topics are missing, and keeps no chunk in memory.

import { type Admin, type ClientOptions, Consumer } from "@blumfeld/client";
import { ReplicaRepair } from "@blumfeld/core/balance";
import { type Logger, mebibyte, type Timers } from "@blumfeld/core/base";
import { sqlCheckpointsTopic, sqlJobsTopic } from "@blumfeld/core/security";
import { ensureCompactedTopic } from "@blumfeld/service";
import type { GatewayRecord } from "./records.ts";
import { protectJobTopics } from "./topic-protection.ts";

/** A definition is one record. */
export const recordBytesMax = 4 * mebibyte;
const smallRecordBytesMax = 1024;
/** A backup must still find the chunks of the moment that it is copying. */
const compactionLagMs = 15 * 60_000;

export interface JobTopicsOptions {
  readonly cluster: ClientOptions;
  readonly admin: Admin;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

type Isolation = "read_committed" | "read_uncommitted";

export class JobTopics {
  readonly #options: JobTopicsOptions;
  readonly #repairs = new Map<string, ReplicaRepair>();
  #nextOffset = 0;
  /** The values of the topic of jobs. */
  readonly values = new Map<string, unknown>();
  /** Null while that topic does not exist. */
  topicId: string | null = null;

  constructor(options: JobTopicsOptions) {
    this.#options = options;
  }

  get gateways(): Map<string, GatewayRecord> {
    return below(this.values, "gateway/");
  }

  async create(): Promise<void> {
    const { admin, logger, signal, timers } = this.#options;
    if (this.topicId === null) await protectJobTopics(admin, logger);
    const configs = { "min.compaction.lag.ms": `${compactionLagMs}`, "max.message.bytes": `${recordBytesMax}` };
    for (const topic of [sqlCheckpointsTopic, sqlJobsTopic]) {
      await ensureCompactedTopic(admin, { topic, replicationFactorMin: 1, configs }, logger, timers);
      if (!this.#repairs.has(topic) && !signal.aborted)
        this.#repairs.set(topic, new ReplicaRepair({ admin, timers, logger, topic, replicationFactor: 3 }));
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#repairs.values()].map((repair) => repair.close()));
  }

  /** Reads the new records. With "read_uncommitted", it waits for open transactions, which hide the records after them. */
  async refresh(until: Isolation): Promise<void> {
    const { admin, logger, signal } = this.#options;
    const { error, id } = (await admin.describeTopics([sqlJobsTopic], { signal }))[0]!;
    if (error !== null && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    if (error !== null || id !== this.topicId) {
      this.values.clear();
      this.#nextOffset = 0;
    }
    this.topicId = error === null ? id : null;
    if (error !== null) return;
    this.#nextOffset = await this.read(sqlJobsTopic, this.#nextOffset, until, (key, value) => {
      try {
        if (value === null) this.values.delete(key);
        else this.values.set(key, JSON.parse(value.toString()));
      } catch {
        logger.error({ topic: sqlJobsTopic, key }, "a record with invalid JSON is skipped");
      }
    });
  }

  /** Passes on the committed records from an offset on. Returns the offset after them. */
  async read(
    topic: string,
    offset: number,
    until: Isolation,
    onRecord: (key: string, value: Buffer | null) => void,
  ): Promise<number> {
    const { admin, cluster, signal, timers } = this.#options;
    const partition = { topic, partition: 0 };
    const isReadCommitted = until === "read_committed";
    const end = (await admin.listOffsets([{ ...partition, spec: "latest" }], { isReadCommitted, signal }))[0]!;
    if (end.offset <= offset) return offset;
    await using consumer = new Consumer({ ...cluster, isolationLevel: "read_committed", autoOffsetReset: "earliest" });
    consumer.assign([{ ...partition, startAt: offset }]);
    for await (const { key, value } of consumer.messages({ until: [{ ...partition, offset: end.offset }], signal })) {
      onRecord(String(key), value);
      // One fetch brings many chunks, and each takes milliseconds to store.
      if ((value?.length ?? 0) > smallRecordBytesMax)
        await new Promise<void>((resolve) => void timers.nextTurn(resolve));
    }
    signal.throwIfAborted();
    return end.offset;
  }
}

/** The values whose keys have this prefix, by the rest of their keys. */
export const below = <Value>(values: ReadonlyMap<string, unknown>, prefix: string): Map<string, Value> =>
  new Map(
    [...values].flatMap(([key, value]) => (key.startsWith(prefix) ? [[key.slice(prefix.length), value as Value]] : [])),
  );
