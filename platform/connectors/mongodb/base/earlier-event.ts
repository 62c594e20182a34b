// Finds the last change before a new stream's first token. Where the oplog cannot be read, that change stands for the
// history of the copied documents until the stream has one of its own.
import type { Clock } from "@blumfeld/core/base";
import { MongoServerError } from "mongodb";
import { mongoFailureClass } from "./failure-class.ts";
import { clusterTimeOf, isEventToken } from "./history-check.ts";

export interface TokenBatch {
  readonly events: readonly string[];
  /** The cluster time up to which the server has looked. */
  readonly reached: bigint;
}

/** A cluster time has its seconds in the upper half. */
const firstSpan = 60n << 32n;
/** About six months. */
const spanMax = firstSpan * 4n ** 9n;
/** The server scans its oplog for the search, so no further request is sent after this time. */
const searchMsMax = 2000;

/** A stream only runs forwards, so each attempt begins four times as far back. Null if no event was found. */
export async function eventBefore(
  time: bigint,
  batchesFrom: (start: bigint) => AsyncIterable<TokenBatch>,
  clock: Pick<Clock, "monotonicMs">,
): Promise<string | null> {
  const endMs = clock.monotonicMs() + searchMsMax;
  const isEarlier = (token: string): boolean => isEventToken(token) && clusterTimeOf(token)! <= time;
  let found: string | null = null;
  try {
    for (let span = firstSpan; found === null && span <= spanMax && span < time; span *= 4n)
      for await (const { events, reached } of batchesFrom(time - span)) {
        found = events.findLast(isEarlier) ?? found;
        if (clock.monotonicMs() >= endMs) return found;
        // The first token of a new stream lies one tick after the last entry.
        if (reached >= time - 1n) break;
      }
  } catch (error) {
    // The server refuses a start before its oplog, which ends the search.
    if (!(error instanceof MongoServerError) || mongoFailureClass(error) === "unavailable") throw error;
  }
  return found;
}
