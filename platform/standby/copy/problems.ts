// Tells people what is wrong with the partitions of a copy.
//
// A *problem* is a warning for the user, and its `subject` is a key that identifies it. A *cursor* tracks the copy of
// one partition, and its `completeMs` is the time up to which that copy has all of the source's records.

import type { KafkaError } from "@blumfeld/client";
import { groupBy, sum } from "@blumfeld/core/base";
import { gapRangesText, withGapRange } from "@blumfeld/core/model";
import { type CopiedSettings, isRefusal, keyOf, type Problem, settingOf, someNames, timeText } from "../base/index.ts";
import type { Cursor } from "./cursor.ts";

/** An election or a restart passes within this time, and is no reason for an alarm. */
export const transientMsMax = 30_000;

/**
 * Returns one problem for each error code with which partitions fail. Transient errors count only when they have
 * lasted.
 */
export function failureProblems(cursors: readonly Cursor[], nowMs: number): Problem[] {
  const failures = cursors.flatMap((cursor) => {
    const { failure } = cursor;
    if (failure === null || (failure.error.retriable && nowMs - failure.sinceMs < transientMsMax)) return [];
    return { name: keyOf(cursor), error: failure.error };
  });
  return [...groupBy(failures, ({ error }) => error.code)].map(([code, list]) => ({
    subject: `failing:${code}`,
    kind: "missing",
    text: `Copying fails for ${someNames(list.map(({ name }) => name))}. ${list[0]?.error.message}`,
    ...(list.some(({ error }) => isRefusal(error)) && {
      repair: "give the user the permission, or leave the topic out with --exclude",
    }),
  }));
}

/**
 * Whether this is a repartition topic of Streams or ksqlDB. Nothing expires there, and the application deletes records
 * when it has processed them, so a copy loses nothing by missing those.
 */
export function isPurgedAfterUse(name: string, settings: CopiedSettings | null | undefined): boolean {
  if (!settings || !/-(repartition|subscription-(registration|response)(-\d+)?-topic)$/i.test(name)) return false;
  return ["retention.ms", "retention.bytes"].every((limit) => settingOf(settings, limit) === "-1");
}

export function gapProblem(cursor: Cursor, notices: Iterable<Problem>): Problem {
  const subject = `gap:${keyOf(cursor)}`;
  // The result replaces the partition's notice, so it has to name the earlier gaps too.
  const before = [...notices].findLast((notice) => notice.subject === subject);
  const { endOffset, partition, sourceStart, topic } = cursor;
  const offsets = { topic, partition, ...withGapRange(before, [endOffset, sourceStart - 1]) };
  const text = `The source has deleted the offsets ${gapRangesText(offsets)} of ${keyOf(cursor)} before they were copied.`;
  return { subject, kind: "missing", text, offsets };
}

/**
 * Returns a problem if the copy of a compacted topic may have missed tombstones, and so keeps deleted keys. The source
 * removes a tombstone after `delete.retention.ms`, so that can happen if a partition has been behind for longer, and
 * compaction has removed records that it had not copied yet.
 *
 * Call it before and after copying. It resets each cursor's `compactedSinceMs`, so the caller must not drop the result.
 */
export function takeTombstoneProblem(
  cursors: readonly Cursor[],
  settings: CopiedSettings,
  nowMs: number,
): Problem | null {
  if (!settingOf(settings, "cleanup.policy")?.includes("compact")) return null;
  const tombstoneRetentionMs = Number(settingOf(settings, "delete.retention.ms"));
  let behindSinceMs: number | null = null;
  for (const cursor of cursors) {
    const { compactedSinceMs } = cursor;
    // If the copier has met gaps that compaction left, `compactedSinceMs` is the `completeMs` that the cursor had then.
    const lagAtGapMs = nowMs - (compactedSinceMs ?? nowMs);
    if (lagAtGapMs > tombstoneRetentionMs) behindSinceMs ??= compactedSinceMs;
    cursor.compactedSinceMs = null;
  }
  const [first] = cursors;
  if (behindSinceMs === null || first === undefined) return null;
  return {
    subject: `tombstones:${first.topic}`,
    kind: "doubtful",
    text: `The copy of the compacted topic ${first.topic} was behind since ${timeText(behindSinceMs)}, which is longer than its delete.retention.ms. It may have missed tombstones, and so keep deleted keys.`,
  };
}

/** The oldest time up to which all of these partitions are complete; null if one has never been. */
export function completeMsOf(cursors: readonly Cursor[], nowMs: number): number | null {
  let oldestMs = nowMs;
  for (const { completeMs } of cursors) {
    if (completeMs === null) return null;
    oldestMs = Math.min(oldestMs, completeMs);
  }
  return oldestMs;
}

export const behindCountOf = (cursors: readonly Cursor[]): number =>
  sum(cursors, ({ behindCount, withheldCount }) => behindCount + withheldCount);

/**
 * Returns one problem for all groups whose offsets could not be read or committed, or none if there are no such groups.
 */
export function groupProblems(failures: ReadonlyMap<string, KafkaError>): Problem[] {
  const [error] = failures.values();
  if (error === undefined) return [];
  const text = `The offsets of the groups ${someNames([...failures.keys()])} are not copied: ${error.message}`;
  return [{ subject: "groups", kind: "doubtful", text }];
}
