// The bounds of notices. What is beyond them is shortened and never refused, because a refusal would hide a loss.
import { createHash } from "node:crypto";
import { gapRangeCountMax } from "@blumfeld/core/model";
import { type NoticeInit, type NoticeOffsets, noticeKinds } from "./notice.ts";

/** How many subjects a connector or query may have. One more notice stands for all further ones. */
export const noticeCountMax = 200;
export const textCharsMax = 2000;
const nameCharsMax = 400;
const overflowSubject = "more-notices";

const cut = (text: string, charsMax: number): string =>
  text.length <= charsMax ? text : `${text.slice(0, charsMax - 1)}…`;

/** Whether this is a string that needs no shortening. */
const fitsUncut = (text: unknown): text is string => typeof text === "string" && text.length <= textCharsMax;

/** Shortens a subject that is too long. It then ends with its hash, so that two long subjects stay different. */
export function boundedSubject(subject: string): string {
  if (subject.length <= nameCharsMax) return subject;
  const hash = createHash("sha256").update(subject).digest("hex").slice(0, 16);
  return `${subject.slice(0, nameCharsMax - hash.length)}${hash}`;
}

/** The subject under which a board lists a notice that it has just stored. */
export function listedSubject(subject: string, listed: readonly NoticeInit[]): string {
  const candidates = [subject, boundedSubject(subject)];
  return listed.find((notice) => candidates.includes(notice.subject))?.subject ?? overflowSubject;
}

/**
 * Returns the notice with its parts within their bounds. Throws a TypeError if a plug-in has passed something other
 * than a notice.
 */
export function boundedNotice({ kind, offsets, repair, resync, subject, table, text }: NoticeInit): NoticeInit {
  if (typeof subject !== "string" || subject === "" || typeof text !== "string")
    throw new TypeError(`the notice ${JSON.stringify(subject)} needs the strings subject and text`);
  if (!noticeKinds.includes(kind))
    throw new TypeError(
      `the notice ${subject} has the kind ${JSON.stringify(kind)}; use "missing", "repeated" or "doubtful"`,
    );
  return {
    subject: boundedSubject(subject),
    kind,
    text: cut(text, textCharsMax),
    ...(offsets && { offsets: boundedOffsets(subject, offsets) }),
    ...(typeof table === "string" && { table: cut(table, nameCharsMax) }),
    // A shortened command would do something else.
    ...(fitsUncut(repair) && { repair }),
    ...(fitsUncut(resync?.topic) && {
      resync: { topic: resync.topic, ...(fitsUncut(resync.table) && { table: resync.table }) },
    }),
  };
}

function boundedOffsets(subject: string, { hasMore, partition, ranges, topic }: NoticeOffsets): NoticeOffsets {
  const isRange = (range: unknown) => Array.isArray(range) && range.length === 2 && range.every(Number.isInteger);
  if (!fitsUncut(topic) || !Number.isInteger(partition) || !Array.isArray(ranges) || !ranges.every(isRange))
    throw new TypeError(`the offsets of the notice ${subject} need a topic, a partition and pairs of integers`);
  const isCut = ranges.length > gapRangeCountMax;
  return { topic, partition, ranges: ranges.slice(0, gapRangeCountMax), hasMore: hasMore === true || isCut };
}

/** A reader or a standby waits while such a notice stands, so no other one can stand for it. */
export const isStopping = ({ subject }: Pick<NoticeInit, "subject">): boolean =>
  /(^|:)diverged:[^:]+-\d+$/.test(subject);

/** Returns the notice if it fits beside `present`, and otherwise the one that stands for all further ones. */
export function fittingNotice(notice: NoticeInit, present: ReadonlyMap<string, NoticeInit>): NoticeInit {
  const overflow = present.get(overflowSubject);
  const ordinaryCount = overflow === undefined ? present.size : present.size - 1;
  if (present.has(notice.subject) || ordinaryCount < noticeCountMax || isStopping(notice)) return notice;
  return boundedNotice({
    subject: overflowSubject,
    kind: noticeKinds.find((kind) => kind === overflow?.kind || kind === notice.kind) ?? notice.kind,
    text: `There are more than ${noticeCountMax} notices. The log has the others. The latest: ${notice.text}`,
  });
}
