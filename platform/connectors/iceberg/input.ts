// The partitions that a task of the sink reads, and how their offsets move.

import { RetriableError, type SinkWorker, type TopicPartition } from "@blumfeld/connect";
import { groupBy } from "@blumfeld/core/base";
import {
  areRelatives,
  type Divergence,
  divergenceOf,
  isAnotherLog,
  type LogIdentity,
  type StoredLog,
} from "@blumfeld/core/model";
import type { Offsets } from "@blumfeld/iceberg";

/** A partition that the task reads. */
export interface Input {
  readonly topic: string;
  readonly partition: number;
  /** Its name among a table's offsets. */
  readonly name: string;
  /** The topics of which its topic is a copy. A table may have its offset under their ids. */
  readonly ancestors?: LogIdentity["ancestors"];
  readonly partitionCount: number;
  /** The offset at which the task has last begun to read. Null: where the consumer was. */
  start: number | null;
  /** All tables have their records before this offset. Null: unknown until a record arrives. */
  stored: number | null;
  /** The offset after the last record that the task has taken. */
  position: number | null;
}

/**
 * Moves the input back if a record comes from before the offset that the task has sought. That happens when the offset
 * lies beyond the partition's end, so that the consumer resets its position. Each table then still skips the records
 * before its own offset.
 */
export function moveBackIfReset(input: Input, offset: number): void {
  if (input.start === null || offset >= input.start) return;
  input.start = offset;
  input.stored = offset;
  input.position = offset;
}

/** Moves the input's position forward to `offset`. If its `stored` offset is still unknown, that begins there too. */
export function advanceTo(input: Input, offset: number): void {
  input.stored ??= offset;
  input.position = Math.max(input.position ?? offset, offset);
}

type NamedInput = Pick<Input, "ancestors" | "name">;

export const inputName = (topic: string, topicId: string, partition: number): string =>
  `${topic}/${topicId}/${partition}`;

/**
 * Returns the names that the partitions have among a table's offsets. They include the topic's id, so a topic that
 * was created again has new names.
 */
export async function describeInputs(
  worker: Pick<SinkWorker, "describeTopics"> | undefined,
  partitions: readonly TopicPartition[],
): Promise<Pick<Input, "ancestors" | "name" | "partitionCount">[]> {
  const topics = await worker?.describeTopics([...new Set(partitions.map(({ topic }) => topic))]);
  const byTopic = groupBy(partitions, ({ topic }) => topic);
  return partitions.map(({ partition, topic }) => {
    if (topics?.has(topic) === false) throw new RetriableError(`the topic ${topic} does not exist`);
    const { ancestors, id = "", partitionCount = 1 } = topics?.get(topic) ?? {};
    return {
      name: inputName(topic, id, partition),
      ancestors,
      partitionCount: Math.max(partitionCount, byTopic.get(topic)!.length),
    };
  });
}

export function parseInputName(name: string): StoredLog & { readonly topic: string } {
  const [topic = "", topicId = "", partition] = name.split("/");
  return { topic, topicId, partition: Number(partition) };
}

/** The partitions that these names have of the input's topic, or of one of which it is a copy. */
export function knownPartitions({ ancestors, name }: NamedInput, knownNames: Iterable<string>): number[] {
  const { topic, topicId: id } = parseInputName(name);
  return [...knownNames]
    .map(parseInputName)
    .filter((known) => known.topic === topic && !isAnotherLog(known.topicId, { id, ancestors }))
    .map(({ partition }) => partition);
}

/** Whether the topic of an input was deleted and created again: `knownNames` lack the input, but have another log. */
export function isOfRecreatedTopic(
  topic: string,
  name: string,
  knownNames: readonly string[],
  ancestors?: Input["ancestors"],
): boolean {
  const ofTopic = knownNames.filter((other) => other.startsWith(`${topic}/`));
  const partitions = knownPartitions({ name, ancestors }, ofTopic);
  return !partitions.includes(parseInputName(name).partition) && partitions.length < ofTopic.length;
}

/** A table's offset of an input or of an ancestor, and the offset at which that continues in the input. */
export interface TablePosition {
  readonly offset: number;
  readonly nextOffset: number;
  readonly divergence: Divergence | null;
}

/**
 * The names under which a table has read the input's partition in copies that are not among its ancestors. Nothing
 * records where those have parted, so their offsets count only until the next commit, which removes them.
 */
export function otherRelatives(offsets: Offsets, { ancestors = [], name }: NamedInput): string[] {
  const { partition, topic, topicId: id } = parseInputName(name);
  const prefix = `${topic}/`;
  const suffix = `/${partition}`;
  return [...offsets.keys()].filter((other) => {
    if (other === name || !other.endsWith(suffix) || !other.startsWith(prefix)) return false;
    const { topicId } = parseInputName(other);
    return areRelatives(topicId, id) && !ancestors.some((ancestor) => ancestor.id === topicId);
  });
}

/** A table's positions in an input and in its relatives. The furthest comes first: after a fail-back, that is not its own. */
export function positionsIn(offsets: Offsets, { ancestors = [], name }: NamedInput): TablePosition[] {
  const { partition, topic, topicId: id } = parseInputName(name);
  const ids = new Set([id, ...ancestors.map((ancestor) => ancestor.id)]);
  for (const relative of otherRelatives(offsets, { ancestors, name })) ids.add(parseInputName(relative).topicId);
  const positions = [...ids].flatMap((topicId) => {
    const offset = offsets.get(inputName(topic, topicId, partition));
    if (offset === undefined) return [];
    const divergence = divergenceOf({ topicId, partition, offset }, { id, ancestors });
    return { offset, nextOffset: divergence?.nextOffset ?? offset, divergence };
  });
  return positions.sort((one, other) => other.nextOffset - one.nextOffset || other.offset - one.offset);
}

export function lowest(offsets: readonly (number | null | undefined)[]): number | null {
  const known = offsets.filter((offset) => typeof offset === "number");
  return known.length === 0 ? null : Math.min(...known);
}
