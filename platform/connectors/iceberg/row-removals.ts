// Finds the changes that take a row out of tables which the route field does not name.
//
// If a field of the row chooses among tables with keys, such as `after.region`, a record names only the table in which
// the row belongs now. An update may have moved the row out of another table, a deletion often has only the row's key,
// and a truncate has no row. So these go to every table that has had records of the topic.
import type { SinkRecord } from "@blumfeld/connect";
import { resyncRowCountOf } from "../base/resync-end.ts";
import { isEnvelope, namesRemoval, valueAt } from "./records/change.ts";
import { isKeyed } from "./settings.ts";
import type { Context } from "./table-sink.ts";

/** Returns the function that gives a record's deletion or truncate for those other tables, or null if they need none. */
export function rowRemovals({ settings }: Pick<Context, "settings">): (record: SinkRecord) => SinkRecord | null {
  const field = settings.get("iceberg.tables.route-field");
  const cdcField = settings.get("iceberg.tables.cdc-field");
  // With dynamic routing, the router refuses the records whose table it cannot tell.
  if (!field || !isKeyed(settings) || settings.get("iceberg.tables.dynamic-enabled")) return () => null;
  return (record) => {
    const { value } = record;
    if (!isEnvelope(value)) {
      const isUnroutedRemoval = cdcField && namesRemoval(value, cdcField) && valueAt(value, field) === null;
      return isUnroutedRemoval ? record : null;
    }
    // Debezium's envelope has the row in `after`. Only a route field in it lets a row move between tables.
    if (!field.startsWith("after.")) return null;
    // For the other tables, an update ("u") becomes the deletion ("d") of the updated row. So does the last row of a
    // resync, for which they all wait.
    if (value.op === "u" || (value.op === "r" && resyncRowCountOf(record) !== null))
      return { ...record, value: { ...value, op: "d", before: value.after, after: null } };
    return namesRemoval(value, "op") ? record : null;
  };
}
