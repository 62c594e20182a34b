// What the task's status says when the changes of a table cannot keep its topic equal to it.
import { type Notices, tableText } from "../../cdc/index.ts";
import { tableSql } from "../base/sql.ts";
import type { Relation } from "./relation.ts";

/** Call this when the log has announced a table's columns. */
export function noticeRelation(notices: Notices, { isChosen, table, unloggedKey }: Relation): void {
  const name = tableText(table.id);
  if (unloggedKey.length === 0) notices.set(`key ${name}`, null);
  if (isChosen && table.staleness)
    notices.set(
      `stale ${name}`,
      `${table.staleness}. The log does not have what that did to existing rows, so their records are outdated or missing: read the rows by a signal.`,
    );
}

export function noticeUnloggedKey(notices: Notices, { table, unloggedKey }: Relation): void {
  const names = unloggedKey.map((place) => table.columns[place]!.name).join(", ");
  notices.set(
    `key ${tableText(table.id)}`,
    `The database does not log the old values of ${names}, which belong to the key of ${tableText(table.id)}. So its deletes are sent without a key, and a change of the key leaves the old one in the topic. Run ALTER TABLE ${tableSql(table.id)} REPLICA IDENTITY FULL;`,
  );
}

export function noticeDeferredKey(notices: Notices, { table }: Relation): void {
  notices.set(
    `stale ${tableText(table.id)}`,
    `A row of ${tableText(table.id)} has changed its deferrable key. If two rows had the same key for a moment, the topic has lost one of them: read the table's rows by a signal.`,
  );
}
