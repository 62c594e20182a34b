// The partitions that a task of the sink reads, and how their offsets move.

/** A partition that the task reads. */
export interface Input {
  readonly topic: string;
  readonly partition: number;
  /** Its name among a table's offsets. */
  readonly name: string;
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

/**
 * Whether the topic of an input was deleted and created again. Names are `TOPIC/TOPIC_ID/PARTITION`, so that shows as a
 * new name whose topic is among `knownNames` with another id.
 */
export function isOfRecreatedTopic(topic: string, name: string, knownNames: readonly string[]): boolean {
  const topicWithId = name.replace(/\d+$/, "");
  const hasOtherId = (other: string): boolean => other.startsWith(`${topic}/`) && !other.startsWith(topicWithId);
  return !knownNames.includes(name) && knownNames.some(hasOtherId);
}

export function lowest(offsets: readonly (number | null | undefined)[]): number | null {
  const known = offsets.filter((offset) => typeof offset === "number");
  return known.length === 0 ? null : Math.min(...known);
}
