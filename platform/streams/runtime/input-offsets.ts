// Finds the partitions that a task reads, and the offset at which it begins in each: the offset that the group has committed or, if there is none, its copy,
// or else the one that the topic's offset reset policy gives.
import type { CommittedOffset, Consumer, PartitionOffset, TopicPartitionInput } from "@blumfeld/client";
import { type Clock, sideBySide } from "@blumfeld/core/base";
import { StreamsError } from "../errors.ts";
import type { OffsetReset } from "../topology/offset-reset.ts";
import type { TaskPart } from "./group-topology.ts";
import type { OffsetCopies } from "./offset-copies.ts";
import type { TaskInput } from "./running-task.ts";
import type { TaskGroup } from "./task-group.ts";

export interface InputOffsetsOptions {
  readonly group: TaskGroup;
  readonly copies: OffsetCopies;
  /** Looks up which partitions the topics have, and their offsets. */
  readonly consumer: Consumer;
  readonly clock: Clock;
  /** Where a new application begins to read a topic if the topic's source does not say where. */
  readonly autoOffsetReset: OffsetReset;
  readonly startOffsets?: readonly PartitionOffset[] | undefined;
}

export class InputOffsets {
  readonly #options: InputOffsetsOptions;

  constructor(options: InputOffsetsOptions) {
    this.#options = options;
  }

  /**
   * Returns the partitions that the task with this number reads: the partition with the same number in each topic. A topic may lack this partition, because
   * topics that are not joined may have different numbers of partitions.
   */
  async find(
    { sources }: TaskPart,
    topics: readonly string[],
    partition: number,
    signal: AbortSignal,
  ): Promise<TaskInput[]> {
    const { autoOffsetReset, consumer, copies, group, startOffsets = [] } = this.#options;
    const known = await sideBySide(topics, (topic) => consumer.partitionsFor(topic, { signal }));
    const inputs: TopicPartitionInput[] = topics
      .filter((_, at) => known[at]!.some((each) => each.partition === partition))
      .map((topic) => ({ topic, partition }));
    // If a transaction that commits these offsets is still open, this waits for its end. The changelogs then have everything up to the offsets.
    const committed = await group.committed(inputs, { signal });
    await copies.open(inputs, signal);
    const starts = new Map<string, CommittedOffset>();
    for (const [index, input] of inputs.entries()) {
      const source = sources.get(input.topic);
      // A repartition topic is read from its first record, because all of its records are for this application.
      const reset = source === undefined ? "earliest" : (source.offsetReset ?? autoOffsetReset);
      const inherited = await copies.inherited(input, committed[index] ?? null);
      if (inherited !== null) starts.set(input.topic, inherited);
      if (inherited !== null || committed[index] != null) continue;
      const given = startOffsets.filter(({ topic }) => topic === input.topic);
      const start = given.find((each) => each.partition === partition);
      const restored = await copies.restored(input, given.length === 0 && reset === "latest");
      if (restored !== null) starts.set(input.topic, restored);
      else if (start !== undefined) starts.set(input.topic, { ...input, offset: start.offset });
      else if (given.length === 0 && reset !== "earliest")
        starts.set(input.topic, await this.#startOf(input, reset, signal));
    }
    // These offsets are committed now, so that the task begins there again if it fails before its first own commit, here or in another instance. It then reads
    // all records that were written since.
    if (starts.size > 0) await group.commit([...starts.values()]);
    return inputs.map((input, index) => ({ ...input, committed: starts.get(input.topic) ?? committed[index] ?? null }));
  }

  async #startOf(
    input: TopicPartitionInput,
    reset: Exclude<OffsetReset, "earliest">,
    signal: AbortSignal,
  ): Promise<CommittedOffset> {
    const { clock, consumer } = this.#options;
    if (reset === "none")
      throw new StreamsError(
        `the group has committed no offset of ${input.topic}-${input.partition}, and offsetReset is "none": commit one with blum kafka-consumer-groups, or choose "earliest" or "latest"`,
      );
    if (reset !== "latest") {
      const timestamp = "timestamp" in reset ? reset.timestamp : clock.wallMs() - reset.byDurationMs;
      const [found] = await consumer.offsetsForTimes([{ ...input, timestamp }], { signal });
      if (found != null) return { ...input, offset: found.offset };
    }
    const [end] = await consumer.endOffsets([input], { signal });
    return end!;
  }
}
