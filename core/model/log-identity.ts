// Answers whether a topic is the log from which a stored position stems. A standby's or a restored copy has an id of
// its own, and names the topics that it was copied from as its *ancestors*.
import { uuidZero } from "../base/index.ts";

/** A topic of which another one is a copy with the same offsets. */
export interface LogAncestor {
  readonly id: string;
  /** For each partition, the offset at which the two histories part. Null: they are not known to have parted. */
  readonly ends: readonly number[] | null;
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

const commitPrefix = "topic-id=";

/** The metadata with which a committed offset names its topic's id. */
export const commitMetadataOf = (topicId: string): string => (isUnknown(topicId) ? "" : commitPrefix + topicId);

/** The reverse of `commitMetadataOf`. Returns an empty string for any other metadata. */
export const topicIdOfCommit = (metadata: string | null | undefined): string =>
  metadata?.startsWith(commitPrefix) ? metadata.slice(commitPrefix.length) : "";
