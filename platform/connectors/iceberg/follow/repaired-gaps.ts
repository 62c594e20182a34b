// Ends the notices of the gaps that a resync of the source has repaired. The gaps that lie before a truncate are
// known when it arrives, but their notices end only when the tables have committed it. So each table has their
// fingerprints in its marks, and a task that is killed after the commit leaves no notice behind.
//
// A gap is a range of records that the topic has lost before the sink read them, and its notice is the warning that
// operators see on the `board`. A fingerprint is a short hash of a notice. A resync reads the source's table again,
// beginning with a truncate. Marks are state that is committed with a table's offsets.
import { createHash } from "node:crypto";
import type { Notice, NoticeBoard, SinkRecord } from "@blumfeld/connect";
import { gapsBefore, topicOfGap } from "@blumfeld/service/notices";
import { resyncIdOf } from "../../base/log-position.ts";

/**
 * Hashes a notice. A further gap in the same partition changes the notice's text, so the notice no longer matches the
 * fingerprint that was stored as repaired.
 */
const fingerprintOf = ({ sinceMs, subject, text }: Notice): string =>
  createHash("sha256").update(`${sinceMs} ${subject} ${text}`).digest("base64url").slice(0, 12);

/**
 * Returns the fingerprints of the gaps that lie before this truncate, if it begins a resync. The resync sends all rows
 * again, so the lost records no longer matter. Call this when the truncate arrives.
 */
export function gapsRepairedBy(truncate: SinkRecord, board: NoticeBoard | undefined, partitionCount: number): string[] {
  if (board === undefined || resyncIdOf(truncate) === null) return [];
  return gapsBefore(board, truncate.original, partitionCount).map(fingerprintOf);
}

/** Those of the fingerprints whose notices are still open. */
export function openGaps(fingerprints: readonly string[], board: NoticeBoard | undefined): string[] {
  if (board === undefined || fingerprints.length === 0) return [];
  return board
    .list()
    .map(fingerprintOf)
    .filter((one) => fingerprints.includes(one));
}

/**
 * Withdraws each gap's notice once all tables of its topic have repaired it. `repairedIn` returns, for each table that
 * has records of the topic, the fingerprints that it has committed.
 */
export async function withdrawRepairedGaps(
  board: NoticeBoard,
  repairedIn: (topic: string) => readonly (readonly string[])[],
): Promise<void> {
  for (const notice of board.list()) {
    const topic = topicOfGap(notice.subject);
    const tables = topic === null ? [] : repairedIn(topic);
    const isRepaired = tables.length > 0 && tables.every((repaired) => repaired.includes(fingerprintOf(notice)));
    if (isRepaired) await board.withdraw(notice.subject);
  }
}
