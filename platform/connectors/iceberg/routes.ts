// Chooses the tables of a record.
import { DataError, javaRegExp, type SinkRecord } from "@blumfeld/connect";
import { unlessFullHarms } from "../base/full-identity.ts";
import { isEnvelope, valueAt } from "./records/change.ts";
import { isKeyed, isTableName, tableOption } from "./settings.ts";
import type { Context } from "./table-sink.ts";

/**
 * Returns the function that names a record's tables. Without a route field, these are all configured tables. With one,
 * they are those whose `route-regex` matches the field's value. With dynamic routing no tables are configured, and the
 * field's value is itself the table's name.
 */
export function router({
  config,
  settings,
}: Pick<Context, "config" | "settings">): (record: Pick<SinkRecord, "key" | "value">) => readonly string[] {
  const tables = [...new Set(settings.get("iceberg.tables"))];
  const field = settings.get("iceberg.tables.route-field");
  if (!field) return () => tables;
  const patterns = tables.map((table) => javaRegExp(tableOption(config, table, "route-regex"), { isWhole: true }));
  const isDynamic = tables.length === 0;
  // A route field in `source.` or `after.` implies Debezium's envelopes, which name their operation.
  const recordsNameOperation = Boolean(settings.get("iceberg.tables.cdc-field")) || /^(source|after)\./.test(field);
  // Where records name their operation, a deletion has come before each tombstone. Otherwise the tombstone itself must
  // delete the row, and is routed by its key.
  const needsTombstones = isKeyed(settings) && !recordsNameOperation;
  const isRoutedByRow = isKeyed(settings) && field.startsWith("after.");
  return ({ key, value }) => {
    if (value === null && !needsTombstones) return [];
    // The envelope of a deletion has its row in `before`.
    const isDeletion = isKeyed(settings) && isEnvelope(value) && value.op === "d";
    const route = valueAt(value ?? key, isDeletion ? field.replace(/^after\./, "before.") : field);
    // Dynamic routing has no other way to name a table, and skipping a tombstone would leave its row undeleted.
    const isRouteRequired = isDynamic || value === null;
    if (route === null && !isRouteRequired) return [];
    if (route === null)
      throw new DataError(
        `the ${value === null ? "key of the tombstone" : "value"} has no field ${field}, which names its table`,
      );
    if (!isDynamic) return tables.filter((_, at) => patterns[at]!.test(String(route)));
    const name = String(route).toLowerCase();
    if (!isTableName(name)) throw new DataError(`the field ${field} does not name a table; it must be NAMESPACE.TABLE`);
    if (isRoutedByRow) requireSameTable(value, field, name);
    return [name];
  };
}

/**
 * Refuses an update that moves its row to another table, or that does not show where the row was. With dynamic routing
 * a task does not know all tables, so it could not remove the row from its old one.
 */
function requireSameTable(value: unknown, field: string, table: string): void {
  if (!isEnvelope(value) || value.op !== "u") return;
  const oldField = field.replace(/^after\./, "before.");
  if (String(valueAt(value, oldField)).toLowerCase() === table) return;
  throw new DataError(
    `${oldField} does not name the table ${table}, so the row may be left in another; list the tables in iceberg.tables, or give the source's table REPLICA IDENTITY FULL if its rows never move, ${unlessFullHarms}`,
  );
}
