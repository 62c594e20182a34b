// A task of the S3 sink. It keeps a writer for each Kafka partition, and lets the worker commit the offsets of finished objects.

import {
  RecordFailure,
  type SinkRecord,
  type SinkTask,
  type SinkTaskContext,
  type TopicPartition,
} from "@blumfeld/connect";
import { sideBySide } from "@blumfeld/core/base";
import type { S3Objects } from "@blumfeld/host/remote";
import { UnfitValue } from "../formats/format.ts";
import { PartitionWriter } from "./partition-writer.ts";
import type { SinkPlan } from "./plan.ts";

type TaskContext = Pick<SinkTaskContext, "logger" | "report" | "requestCommit" | "signal">;

export class S3SinkTask implements SinkTask {
  readonly writeIntervalMs?: number;
  readonly #plan: SinkPlan;
  readonly #objects: S3Objects;
  readonly #context: TaskContext;
  readonly #writers = new Map<string, PartitionWriter>();
  /** The writer of the last record. Most records are of the same partition as the one before. */
  #last: { readonly where: TopicPartition; readonly writer: PartitionWriter } | null = null;
  /** Whether the last `put` has failed. The next one then has the same records. */
  #hasFailed = false;

  constructor(plan: SinkPlan, objects: S3Objects, context: TaskContext) {
    this.#plan = plan;
    this.#objects = objects;
    this.#context = context;
    if (plan.rotation.scheduleMs !== null) this.writeIntervalMs = plan.rotation.scheduleMs;
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    const nowMs = Date.now();
    for (const writer of this.#writers.values()) writer.begin(this.#hasFailed);
    this.#hasFailed = true;
    for (const record of records) {
      if (record.value === null && this.#plan.onNull === "ignore") continue;
      const writer = this.#writerOf(record.original);
      try {
        const work = writer.take(record, nowMs);
        if (work !== null) await work;
      } catch (error) {
        if (!(error instanceof UnfitValue)) throw error;
        await this.#refuse(record, error);
        writer.leftOut();
      }
    }
    for (const writer of this.#writers.values()) await writer.look(nowMs);
    this.#hasFailed = false;
  }

  /** Returns an offset for each partition: all records before it are in the bucket. Never throws: if an upload has failed, the next `put` repeats it. */
  async preCommit(wanted: ReadonlyMap<TopicPartition, number>): Promise<ReadonlyMap<TopicPartition, number>> {
    // If the task is ending, this is its last commit. So it waits for the uploads in progress; otherwise the next task would have to write their objects again.
    if (this.#context.signal.aborted) await Promise.all([...this.#writers.values()].map((writer) => writer.settled()));
    return new Map(
      [...wanted].map(([partition, offset]) => {
        const first = this.#writers.get(nameOf(partition))?.firstUnwritten ?? offset;
        return [partition, Math.min(first, offset)];
      }),
    );
  }

  async close(partitions: readonly TopicPartition[]): Promise<void> {
    this.#last = null;
    await sideBySide(partitions, async (partition) => {
      const writer = this.#writers.get(nameOf(partition));
      this.#writers.delete(nameOf(partition));
      if (writer !== undefined) await this.#drop(writer);
    });
  }

  async stop(): Promise<void> {
    await sideBySide(this.#writers.values(), (writer) => this.#drop(writer));
    this.#writers.clear();
    this.#objects.close();
  }

  /** Removes unfinished uploads. If the bucket cannot be reached, the uploaded parts stay there until the bucket's own rules remove them. */
  async #drop(writer: PartitionWriter): Promise<void> {
    try {
      await writer.drop();
    } catch (error) {
      this.#context.logger.warn({ error: String(error) }, "an unfinished upload was not removed from the bucket");
    }
  }

  #writerOf({ partition, topic }: TopicPartition): PartitionWriter {
    const last = this.#last;
    if (last !== null && last.where.partition === partition && last.where.topic === topic) return last.writer;
    const where = { topic, partition };
    const name = nameOf(where);
    let writer = this.#writers.get(name);
    if (writer === undefined) {
      writer = new PartitionWriter(this.#plan, this.#objects, this.#context.requestCommit);
      this.#writers.set(name, writer);
    }
    this.#last = { where, writer };
    return writer;
  }

  async #refuse(record: SinkRecord, { message }: UnfitValue): Promise<void> {
    const { offset, partition, topic } = record.original;
    const error = new UnfitValue(`the record ${topic}-${partition} at offset ${offset} ${message}`);
    if (this.#context.report === null) throw new RecordFailure(error.message);
    await this.#context.report(record, error);
  }
}

function nameOf({ partition, topic }: TopicPartition): string {
  return `${topic}-${partition}`;
}
