// Tells a reader that takes each record as a new row when a source of change data capture sends a table's rows again.
import type { PartitionOffset } from "@blumfeld/client";
import { topicPartitionKey } from "@blumfeld/core/model";
import type { NoticeInit } from "./notice.ts";

/** A truncate that begins a new reading of its table has this header, and so have the rows of that reading. */
export const resyncHeader = "__blumfeld.resync";

export class ResyncWatch {
  /** The id of the last resync in each partition. */
  readonly #ids = new Map<string, string>();

  /** `header`: the record's `resyncHeader`. Returns a notice once for each resync and partition. */
  noticeOf({ offset, partition, topic }: PartitionOffset, header: Buffer | null | undefined): NoticeInit | null {
    if (header == null) return null;
    const key = topicPartitionKey(topic, partition);
    const id = header.toString();
    if (this.#ids.get(key) === id) return null;
    this.#ids.set(key, id);
    // A resync at the beginning of a partition repeats nothing.
    if (offset === 0) return null;
    const text =
      `A resync has sent the rows of a database table to the topic ${topic} again, as at offset ${offset} of partition ` +
      `${partition}. This reader takes each record as a new row, so its results may count these rows twice. ` +
      "Compute the results again from the topic as a table with a primary key, or dismiss this if repeated rows do no harm.";
    return { subject: `resent:${topic}`, kind: "doubtful", text };
  }
}
