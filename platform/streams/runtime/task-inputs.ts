// The partitions that an instance's tasks read. Fetched records go to their tasks, and what a task cannot take yet is not fetched.
import type { CommittedOffset, Consumer, Message, TopicPartitionInput } from "@blumfeld/client";
import type { Clock } from "@blumfeld/core/base";
import { epochsFrom } from "@blumfeld/core/model";
import type { RecordPreparation } from "./record-preparation.ts";
import { placeOf } from "./restore.ts";
import type { RunningTask, TaskInput } from "./running-task.ts";

/**
 * While a task waits for records of one input, records of its other inputs may fill the consumer's buffer, so that there is no room for the missing ones. If a
 * task waits for longer than this, the consumer drops the records of the other inputs, and fetches them again later.
 */
const blockedMsMax = 1000;

export class TaskInputs {
  readonly #consumer: Consumer;
  readonly #clock: Clock;
  readonly #recordsMax: number;
  readonly #preparation: RecordPreparation;
  /** For each partition, the task that reads it. */
  readonly #readers = new Map<string, RunningTask>();
  /** For each partition, how many records the brokers have that the consumer has not handed out yet. Null: not looked up since the last records came. */
  #lags: Map<string, number> | null = null;
  /** The time from which on a task has been waiting: it has records of some inputs, but not of the others. Null: no task waits. */
  #blockedSinceMs: number | null = null;

  /** `recordsMax` is how many unprocessed records of a partition a task holds. */
  constructor(consumer: Consumer, clock: Clock, recordsMax: number, preparation: RecordPreparation) {
    this.#preparation = preparation;
    this.#consumer = consumer;
    this.#clock = clock;
    this.#recordsMax = recordsMax;
  }

  /** Begins to read these partitions, each at its committed offset. A partition without one is read from its beginning or its end, as `begin` says. */
  add(task: RunningTask, inputs: readonly TaskInput[]): void {
    for (const input of inputs) this.#readers.set(placeOf(input), task);
    this.#assign(new Map(inputs.map((input) => [placeOf(input), input.committed ?? "beginning"])));
  }

  /** Ceases to read these partitions. */
  remove(inputs: readonly TopicPartitionInput[]): void {
    if (inputs.length === 0) return;
    for (const input of inputs) {
      this.#readers.delete(placeOf(input));
      this.#preparation.forget(input);
    }
    this.#assign(new Map());
  }

  /** Gives fetched records to their tasks. The consumer returns many records of the same partition one after another, so these are passed on together. */
  deliver(fetched: readonly Message[]): void {
    const messages = this.#preparation.next(fetched);
    this.#lags = null;
    for (let start = 0; start < messages.length;) {
      const first = messages[start]!;
      const { partition, topic } = first;
      let end = start + 1;
      while (end < messages.length && messages[end]!.partition === partition && messages[end]!.topic === topic) end++;
      this.#readers.get(placeOf(first))?.add(topic, messages.slice(start, end));
      start = end;
    }
  }

  /** Whether fetched records wait because their serdes are still fetching something that they need, such as a schema. */
  get isPreparing(): boolean {
    return this.#preparation.isWaiting;
  }

  /** How many records of a partition the broker has that the task has not got yet, as far as this instance knows. Null: not known yet. */
  lagOf(input: TopicPartitionInput): number | null {
    this.#lags ??= new Map(this.#consumer.lags().map((each) => [placeOf(each), each.lag]));
    const lag = this.#lags.get(placeOf(input));
    return lag === undefined ? null : lag + this.#preparation.heldCount(input);
  }

  /** Returns a function that adds its leader epoch to an offset that is to be committed. */
  epochs(): (offset: CommittedOffset) => CommittedOffset {
    return epochsFrom(this.#consumer.positions());
  }

  /** Tells the tasks how far the consumer has come in their partitions, also past records that it does not hand out. */
  passOnPositions(): void {
    for (const input of this.#consumer.lags())
      if (this.#preparation.heldCount(input) === 0)
        this.#readers.get(placeOf(input))?.task.skipTo(input.topic, input.position);
  }

  /**
   * Pauses the partitions of which enough records wait to be processed, and resumes the others. `isBlocked`: whether a task has records that it cannot process
   * yet, for example because it must first get records of another partition.
   */
  limit(tasks: readonly RunningTask[], isBlocked: boolean): void {
    const consumer = this.#consumer;
    const full: TopicPartitionInput[] = [];
    const free: TopicPartitionInput[] = [];
    for (const { inputs, task } of tasks)
      for (const input of inputs) {
        const count = task.waitingCount(input.topic) + this.#preparation.heldCount(input);
        (count >= this.#recordsMax ? full : free).push(input);
      }
    if (full.length > 0) consumer.pause(full);
    if (free.length > 0) consumer.resume(free);
    const now = this.#clock.monotonicMs();
    if (!isBlocked || full.length === 0) this.#blockedSinceMs = null;
    else this.#blockedSinceMs ??= now;
    if (this.#blockedSinceMs === null || now - this.#blockedSinceMs < blockedMsMax) return;
    this.#blockedSinceMs = now;
    const places = new Set(full.map(placeOf));
    for (const position of consumer.positions())
      if (places.has(placeOf(position))) consumer.seek(position, position.offset, position);
  }

  #assign(startAt: ReadonlyMap<string, CommittedOffset | "beginning">): void {
    this.#lags = null;
    const inputs = [...new Set(this.#readers.values())].flatMap((task) => task.inputs);
    this.#consumer.assign(
      inputs.map((input) => {
        const start = startAt.get(placeOf(input));
        return start === undefined ? input : { ...input, startAt: startAtOf(start) };
      }),
    );
  }
}

const startAtOf = (start: CommittedOffset | "beginning") =>
  start === "beginning" ? start : { offset: start.offset, leaderEpoch: start.leaderEpoch ?? -1 };
