// The notices about gaps in the input of a sink, a mirror, a SQL job or a query. Each partition has its own, so that
// tasks on different workers never overwrite each other's.
import type { PositionGap, TopicPartitionInput } from "@blumfeld/client";
import { divergenceText, gapRangesText, withGapRange } from "@blumfeld/core/model";
import type { Notice, NoticeBoard, NoticeInit } from "./notice.ts";

const nextStep = "Write them to the topic again if their source still has them, and then dismiss this notice.";

export const recreatedSubject = ({ partition, topic }: TopicPartitionInput): string =>
  `recreated:${topic}-${partition}`;

export const divergedSubject = ({ partition, topic }: TopicPartitionInput): string => `diverged:${topic}-${partition}`;

/** What the notices say differently for one reader. */
export interface GapReader {
  /** Set if the reader stores its position only now and then, so that it may have read further. */
  readonly isPositionOld?: boolean;
  /** The command that makes the reader's results again from the present topic. */
  readonly rebuild?: string | undefined;
  /** The sentence that says how a reader continues that is ahead of a copy. */
  readonly continuation?: string;
}

/**
 * Raises the notice for a gap, and resolves when it is stored. A partition has one notice for all its deleted ranges,
 * one for a topic that was created again or truncated, and one for a copy that lacks what was read.
 */
export async function raiseGap(board: NoticeBoard, gap: PositionGap, reader: GapReader = {}): Promise<void> {
  if (gap.reason === "deleted") return board.raise(deletedNotice(gap, board.list()));
  const notice = gap.reason === "diverged" ? divergedNotice(gap, reader) : recreatedNotice(gap, reader);
  await board.raise(reader.rebuild === undefined ? notice : { ...notice, repair: reader.rebuild });
}

const placeText = ({ partition, topic }: TopicPartitionInput): string => `partition ${partition} of the topic ${topic}`;

const readText = ({ offset }: PositionGap, { isPositionOld }: GapReader): string =>
  `had been read ${isPositionOld ? "at least " : ""}up to offset ${offset}`;

function deletedNotice({ nextOffset, offset, partition, topic }: PositionGap, present: readonly Notice[]): NoticeInit {
  const subject = `gap:${topic}-${partition}`;
  const before = present.find((notice) => notice.subject === subject);
  const offsets = { topic, partition, ...withGapRange(before, [offset, nextOffset - 1]) };
  const text =
    `Records are missing: offsets ${gapRangesText(offsets)} of ${placeText(offsets)} were never read, ` +
    `because retention or a deletion of records came first. ${nextStep}`;
  return { subject, kind: "missing", text, offsets };
}

function recreatedNotice(gap: PositionGap, reader: GapReader): NoticeInit {
  const { offset, partition, reason, topic } = gap;
  const what =
    reason === "recreated"
      ? `the topic ${topic} was deleted and created again, when its partition ${partition} ${readText(gap, reader)}`
      : `${placeText(gap)} ends before offset ${offset}, up to which it had been read, ` +
        "so the topic was created again or has lost its end";
  const text =
    `Records may be missing: ${what}. What came after that offset is lost, and what was made of the old records ` +
    "stays. Compare the result with its source, and then dismiss this notice.";
  return { subject: recreatedSubject(gap), kind: "missing", text };
}

function divergedNotice(gap: PositionGap, reader: GapReader): NoticeInit {
  const { nextOffset, offset, partition, topic } = gap;
  const { continuation = "Reading has stopped, and continues there when you dismiss this notice." } = reader;
  if (gap.isUncertain) {
    const text =
      `The results may differ from their input: ${placeText(gap)} ${readText(gap, reader)}, ` +
      `but ${divergenceText(gap)}. The next offset is ${nextOffset}. ${continuation}`;
    return { subject: divergedSubject(gap), kind: "doubtful", text };
  }
  const text =
    `The results have records that their input has lost: ${placeText(gap)} ${readText(gap, reader)}, ` +
    `but ${divergenceText(gap)}. ${continuation} ` +
    "If the lost records are written again, the results have them twice.";
  const offsets = { topic, partition, ranges: [[gap.abortedFrom ?? nextOffset, offset - 1] as const], hasMore: false };
  return { subject: divergedSubject(gap), kind: "missing", text, offsets };
}

/** Returns the partition in the subject of a gap's notice, or null for any other subject. */
function placeOfGap(subject: string): TopicPartitionInput | null {
  const [, topic, partition] = /^(?:gap|recreated):(.+)-(\d+)$/.exec(subject) ?? [];
  return topic === undefined ? null : { topic, partition: Number(partition) };
}

/** The topic that the notice of a gap is about. Null for any other notice. */
export const topicOfGap = (subject: string): string | null => placeOfGap(subject)?.topic ?? null;

/**
 * Returns the gap notices that a resync repairs once a copy has applied its truncate record in this partition. Call
 * this when the truncate record arrives: a reader raises a gap's notice after the records before the gap, so the
 * notices that exist then are about earlier offsets.
 */
export function gapsBefore(board: NoticeBoard, place: TopicPartitionInput, partitionCount: number): Notice[] {
  const notices = board.list();
  const isRecreated = notices.some(({ subject }) => subject === recreatedSubject(place));
  return notices.filter(({ subject }) => {
    const gap = placeOfGap(subject);
    // No truncate will ever come in a partition that only the old topic had.
    return (
      gap?.topic === place.topic &&
      (gap.partition === place.partition || (isRecreated && gap.partition >= partitionCount))
    );
  });
}
