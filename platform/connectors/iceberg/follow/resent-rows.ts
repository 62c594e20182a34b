// Warns when a resync sends a database's rows again to a table without keys, which appends them to those that it has.
import type { NoticeInit, SinkRecord } from "@blumfeld/connect";
import { operationOf, resyncIdOf } from "../../base/log-position.ts";
import type { Change } from "../records/change.ts";

export class ResentRows {
  /** The id of the last resync in each topic. */
  readonly #ids = new Map<string, string>();

  /** Returns a notice for the first record of a resync, unless the table has nothing that it could repeat. */
  noticeOf(record: SinkRecord, change: Change, table: { name: string; hasRows: boolean }): NoticeInit | null {
    const id = resyncIdOf(record);
    const { offset, partition, topic } = record.original;
    if (id === null || id === this.#ids.get(topic)) return null;
    this.#ids.set(topic, id);
    const operation = operationOf(change.value);
    // A row in an envelope follows its truncate, which an earlier task has judged.
    if (operation === "r" || !table.hasRows) return null;
    const advice = operation === "t" ? "Count only the rows after the last one with op = 't'" : "Remove the older rows";
    const text = `The table ${table.name} has rows twice, because a resync has sent them again from offset ${offset} of ${topic}-${partition}. ${advice}, and dismiss this notice.`;
    return { subject: `resent ${table.name} ${topic}`, kind: "repeated", text, table: table.name };
  }
}
