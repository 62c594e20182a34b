// What the task's status says when the changes of a table cannot keep its topic equal to it.

import { unlessFullHarms } from "../../base/full-identity.ts";
import { type Notices, staleRows, tableText } from "../../cdc/index.ts";
import { tableSql } from "../base/sql.ts";
import type { Relation } from "./relation.ts";

export function noticeUnloggedKey(notices: Notices, { table, unloggedKey }: Relation): void {
  const names = unloggedKey.map((place) => table.columns[place]!.name).join(", ");
  const text = `The database does not log the old values of ${names}, which belong to the key of ${tableText(table.id)}. So its deletes are sent without a key, and a change of the key leaves the old one in the topic. Run ALTER TABLE ${tableSql(table.id)} REPLICA IDENTITY FULL; ${unlessFullHarms}.`;
  notices.lose(staleRows(table.id, "unlogged key", text, "doubtful"));
}

export function noticeDeferredKey(notices: Notices, { table }: Relation): void {
  const name = tableText(table.id);
  const text = `A row of ${name} has changed its deferrable key. If two rows had the same key for a moment, the topic has lost one of them.`;
  notices.lose({ table: name, about: "deferrable key", needs: "rows", kind: "doubtful", text });
}
