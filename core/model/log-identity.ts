// Answers whether a topic is the log from which a stored position stems. A standby's or a restored copy has an id of
// its own, and names the topics that it was copied from as its *ancestors*. Its id begins like theirs, by which it
// also recognizes its other *relatives*, such as a second restore of the same backup.
import { uuidZero } from "../base/index.ts";
import { commitMetadataText, parseCommitMetadata } from "./commit-metadata.ts";

/** A topic of which another one is a copy with the same offsets. */
export interface LogAncestor {
  readonly id: string;
  /** For each partition, the offset at which the two histories part. Null: they are not known to have parted. */
  readonly ends: readonly number[] | null;
  /** For each partition, where the first transaction begins that the copy has aborted, or else its end. Absent if there is none. */
  readonly stableEnds?: readonly number[];
  /** Set if the copy had more partitions than `ends` has room for. */
  readonly isPartial?: boolean;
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
  { readonly kind: "same" | "another" } | { readonly kind: "sameUpTo"; readonly offset: number };

const isUnknown = (topicId: string): boolean => topicId === "" || topicId === uuidZero;

const familyCharacters = 8;
const copyMark = "copy";

/** The part of a topic's id that all its copies have too. */
export const familyOf = (topicId: string): string => topicId.slice(0, familyCharacters);

/** Returns the id for a new copy of a topic. The rest of it comes from `randomId`. */
export function idOfCopy(sourceId: string, randomId: string): string {
  const start = familyOf(sourceId) + copyMark;
  return start + randomId.slice(start.length);
}

/** Whether two ids stem from the same topic, and at least one is a copy's. */
export const areRelatives = (one: string, other: string): boolean =>
  familyOf(one) === familyOf(other) && [one, other].some((id) => id.startsWith(copyMark, familyCharacters));

interface SharedHistory {
  readonly end: number;
  readonly stableEnd?: number | undefined;
  /** Whether the histories may have parted anywhere before `end`. */
  readonly isUncertain: boolean;
}

/** What a topic shares with the log of a position that has another id. Null if the two are unrelated. */
function sharedHistory({ partition, topicId }: StoredLog, { ancestors = [], id }: LogIdentity): SharedHistory | null {
  const ancestor = ancestors.find((one) => one.id === topicId);
  if (ancestor !== undefined) {
    const isUncertain = ancestor.isPartial === true && ancestor.ends?.[partition] === undefined;
    return { end: sharedEndOf(ancestor, partition), stableEnd: ancestor.stableEnds?.[partition], isUncertain };
  }
  if (!areRelatives(topicId, id)) return null;
  // Only the relative knows where it has parted. But it cannot have what this copy got after parting from its parent.
  const [parent] = ancestors;
  return { end: parent === undefined ? Number.POSITIVE_INFINITY : sharedEndOf(parent, partition), isUncertain: true };
}

/** Compares the log of a stored position with a topic. Old brokers have no ids, and then only the name is left to go by. */
export function compareLog({ partition, topicId }: StoredLog, topic: LogIdentity): LogComparison {
  if (topicId === topic.id) return { kind: "same" };
  const shared = sharedHistory({ partition, topicId }, topic);
  if (shared !== null) return { kind: "sameUpTo", offset: shared.end };
  return { kind: isUnknown(topicId) || isUnknown(topic.id) ? "same" : "another" };
}

/** A partition that the copy did not have when the histories parted shares nothing. */
export const sharedEndOf = ({ ends, isPartial }: LogAncestor, partition: number): number =>
  ends?.[partition] ?? (ends === null || isPartial ? Number.POSITIVE_INFINITY : 0);

/** Whether the topic is neither the one with this id nor a relative of it. */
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
  /** Set if it is unknown where the histories part, so that they may also differ before `nextOffset`. */
  readonly isUncertain?: boolean | undefined;
}

/** Returns null if the topic has all that was read up to a position in a relative, or is another log. */
export function divergenceOf(position: StoredLog & { readonly offset: number }, topic: LogIdentity): Divergence | null {
  const { offset, topicId } = position;
  const shared = sharedHistory(position, topic);
  if (shared === null || topicId === topic.id) return null;
  const nextOffset = Math.min(offset, shared.end);
  if (shared.isUncertain && offset > 0) return { offset, nextOffset, isUncertain: true };
  const abortedFrom = shared.stableEnd ?? nextOffset;
  if (abortedFrom < nextOffset) return { offset, nextOffset, abortedFrom };
  return nextOffset < offset ? { offset, nextOffset } : null;
}

/** The metadata with which a committed offset names its topic's id. */
export const commitMetadataOf = (topicId: string): string =>
  isUnknown(topicId) ? "" : commitMetadataText({ kind: "topicId", topicId });

/** The reverse of `commitMetadataOf`. Returns an empty string for any other metadata. */
export function topicIdOfCommit(metadata: string | null | undefined): string {
  const parsed = parseCommitMetadata(metadata);
  return parsed.kind === "topicId" ? parsed.topicId : "";
}

/** What has become of a partition, as a clause for messages. */
export function divergenceText({ abortedFrom, isUncertain, nextOffset, offset }: Divergence): string {
  if (isUncertain) return "a switch or a restore has replaced it with another copy, whose last records may differ";
  const aborted = `aborted transactions between offset ${abortedFrom} and offset ${nextOffset}`;
  const kept = `kept it only up to offset ${nextOffset}`;
  const ifAborted = nextOffset < offset ? `${aborted}, and has ${kept}` : aborted;
  return `a forced switch or a restore has ${abortedFrom === undefined ? kept : ifAborted}`;
}
