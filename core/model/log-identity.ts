// Answers whether a topic is the log from which a stored position stems. A standby's or a restored copy has an id of
// its own, and names the topics that it was copied from as its *ancestors*.
import { uuidZero } from "../base/index.ts";

/** A topic of which another one is a copy with the same offsets. */
export interface LogAncestor {
  readonly id: string;
  /** For each partition, the offset at which the two histories part. Null: they are not known to have parted. */
  readonly ends: readonly number[] | null;
  /** For each partition, where the first transaction begins that the copy has aborted, or else its end. Absent if there is none. */
  readonly stableEnds?: readonly number[];
}

export interface LogIdentity {
  readonly id: string;
  /** The nearest one first. Only a copy in a Blumfeld cluster has any. */
  readonly ancestors?: readonly LogAncestor[] | undefined;
}

/** The log of a stored position. */
export interface StoredLog {
  readonly topicId: string;
  readonly partition: number;
}

export type LogComparison =
  | { readonly kind: "same" | "another" }
  | { readonly kind: "sameUpTo"; readonly offset: number };

const isUnknown = (topicId: string): boolean => topicId === "" || topicId === uuidZero;

/** Compares the log of a stored position with a topic. Old brokers have no ids, and then only the name is left to go by. */
export function compareLog({ partition, topicId }: StoredLog, topic: LogIdentity): LogComparison {
  if (topicId === topic.id) return { kind: "same" };
  const ancestor = topic.ancestors?.find(({ id }) => id === topicId);
  if (ancestor !== undefined) return { kind: "sameUpTo", offset: sharedEndOf(ancestor, partition) };
  return { kind: isUnknown(topicId) || isUnknown(topic.id) ? "same" : "another" };
}

/** A partition that the copy did not have when the histories parted shares nothing. */
export const sharedEndOf = ({ ends }: LogAncestor, partition: number): number =>
  ends === null ? Number.POSITIVE_INFINITY : (ends[partition] ?? 0);

/** Whether the topic is neither the one with this id nor a copy of it. */
export const isAnotherLog = (topicId: string, topic: LogIdentity): boolean =>
  compareLog({ topicId, partition: 0 }, topic).kind === "another";

/**
 * Returns the offset at which a stored position continues in a topic, or null if that is another log. An offset below
 * the stored one means that the reader has got records which the topic lacks.
 */
export function continuedOffset(position: StoredLog & { readonly offset: number }, topic: LogIdentity): number | null {
  const comparison = compareLog(position, topic);
  if (comparison.kind === "sameUpTo") return Math.min(position.offset, comparison.offset);
  return comparison.kind === "same" ? position.offset : null;
}

/** Says that a reader has got records which a copy lacks, or has only as aborted ones. */
export interface Divergence {
  readonly offset: number;
  /** Where the reader continues. Aborted records do not move it back, because those between them are still valid. */
  readonly nextOffset: number;
  /** Set if the copy has aborted transactions between this offset and `nextOffset`. */
  readonly abortedFrom?: number | undefined;
}

/** Returns null if the topic has all that was read up to a position in its ancestor, or has no such ancestor. */
export function divergenceOf(position: StoredLog & { readonly offset: number }, topic: LogIdentity): Divergence | null {
  const { offset, partition, topicId } = position;
  const ancestor = topic.ancestors?.find(({ id }) => id === topicId);
  if (ancestor === undefined || topicId === topic.id) return null;
  const nextOffset = Math.min(offset, sharedEndOf(ancestor, partition));
  const abortedFrom = ancestor.stableEnds?.[partition] ?? nextOffset;
  if (abortedFrom < nextOffset) return { offset, nextOffset, abortedFrom };
  return nextOffset < offset ? { offset, nextOffset } : null;
}

const commitPrefix = "topic-id=";

/** The metadata with which a committed offset names its topic's id. */
export const commitMetadataOf = (topicId: string): string => (isUnknown(topicId) ? "" : commitPrefix + topicId);

/** The reverse of `commitMetadataOf`. Returns an empty string for any other metadata. */
export const topicIdOfCommit = (metadata: string | null | undefined): string =>
  metadata?.startsWith(commitPrefix) ? metadata.slice(commitPrefix.length) : "";

/** What has become of a partition, as a clause for messages. */
export function divergenceText({ abortedFrom, nextOffset, offset }: Divergence): string {
  const aborted = `aborted transactions between offset ${abortedFrom} and offset ${nextOffset}`;
  const kept = `kept it only up to offset ${nextOffset}`;
  const ifAborted = nextOffset < offset ? `${aborted}, and has ${kept}` : aborted;
  return `a forced switch or a restore has ${abortedFrom === undefined ? kept : ifAborted}`;
}
