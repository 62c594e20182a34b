// Which row changes a message of Debezium stands for, in any of its encodings.
import { rowKinds } from "../../operators/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { FormatTable, RowTaker } from "../format.ts";
import { newRow, oldRow, unknownChange } from "./change-format.ts";
import { BadValue } from "./read-values.ts";

export interface DebeziumMessage {
  readonly op: Value | undefined;
  readonly before: Value | undefined;
  readonly after: Value | undefined;
}

const advice =
  "a table of PostgreSQL needs REPLICA IDENTITY FULL for it, unless the SQL table has a PRIMARY KEY and 'table.exec.source.cdc-events-duplicate' is not false";

export const truncateRefusal =
  "the table was truncated or read again, which a query follows only if it reads one topic from its beginning, with a PRIMARY KEY, if no row can have expired by 'table.exec.state.ttl', and if the record has its position in the database's log; otherwise empty the results, and start a new job whose 'scan.startup.mode' begins after this record";

/** Calls `take` for each row change that a message of Debezium stands for. */
export function debeziumChanges(
  { after, before, op }: DebeziumMessage,
  take: RowTaker,
  { appliedKey, onTruncate }: Pick<FormatTable, "appliedKey" | "onTruncate">,
): void {
  if (op === "c" || op === "r") take(rowKinds.insert, newRow(after));
  else if (op === "u") {
    const old = appliedKey === undefined ? oldRow(before, advice) : ((before ?? null) as Row | null);
    const changed = newRow(after);
    if (old !== null) take(rowKinds.updateBefore, old);
    take(rowKinds.updateAfter, changed);
  } else if (op === "d") take(rowKinds.delete, oldRow(before, advice));
  else if (op === "t" && onTruncate !== undefined) onTruncate();
  else if (op === "t") throw new BadValue(truncateRefusal);
  else throw unknownChange("op", op);
}
