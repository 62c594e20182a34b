// The notices about gaps in the input of a sink, a mirror, a SQL job or a query. Each partition has its own, so that
// tasks on different workers never overwrite each other's.
import type { PositionGap, TopicPartitionInput } from "@blumfeld/client";
import { gapRangesText } from "@blumfeld/core/model";
import type { Notice, NoticeBoard } from "./notice.ts";

const nextStep = "Write them to the topic again if their source still has them, and then dismiss this notice.";

export const recreatedSubject = ({ partition, topic }: TopicPartitionInput): string =>
  `recreated:${topic}-${partition}`;

/**
 * Raises the notice for a gap, and resolves when it is stored. A partition has one notice for all its deleted ranges,
 * and one for a topic that was created again or truncated.
 */
export async function raiseGap(board: NoticeBoard, gap: PositionGap): Promise<void> {
  const { nextOffset, offset, partition, reason, topic } = gap;
  const place = `partition ${partition} of the topic ${topic}`;
  if (reason === "deleted") {
    const subject = `gap:${topic}-${partition}`;
    const before = board.list().find((notice) => notice.subject === subject)?.text ?? "";
    const ranges = gapRangesText(before, [offset, nextOffset - 1]);
    const text =
      `Records are missing: offsets ${ranges} of ${place} were never read, ` +
      `because retention or a deletion of records came first. ${nextStep}`;
    return board.raise({ subject, kind: "missing", text });
  }
  const subject = recreatedSubject(gap);
  const what =
    reason === "recreated"
      ? `the topic ${topic} was deleted and created again, ` +
        `when its partition ${partition} had been read up to offset ${offset}`
      : `${place} ends before offset ${offset}, up to which it had been read, ` +
        "so the topic was created again or has lost its end";
  const text =
    `Records may be missing: ${what}. What came after that offset is lost, and what was made of the old records ` +
    "stays. Compare the result with its source, and then dismiss this notice.";
  await board.raise({ subject, kind: "missing", text });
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
