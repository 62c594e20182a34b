// Plans INSERT INTO: converts the columns of the query to those of the table, and decides which changes the sink gets.

import type { CatalogTable, ObjectPath } from "../../catalog/table.ts";
import { type Place, SqlError } from "../../errors.ts";
import { emptyScope, foldConstants, type TypedExpression, typeExpression } from "../../expressions/index.ts";
import { converted } from "../../functions/cast/convert.ts";
import { KeepFirstOfKey, KeepLastOfKey, type RowOperator, rowKinds } from "../../operators/index.ts";
import type { InsertNode } from "../../syntax/statements.ts";
import { isImplicitCast, isSameType, orNull, type SqlType, typeText } from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import { type PlanColumn, plainColumn } from "../base/column.ts";
import { connectedTable } from "../base/connected-table.ts";
import type { PlanContext } from "../base/context.ts";
import { columnAt, nullOf } from "../base/expression.ts";
import { checkMetadata } from "../base/metadata.ts";
import { makeProject } from "../logical/make.ts";
import type { LogicalNode } from "../logical/node.ts";
import { inputsOf } from "../logical/walk.ts";
import { byRow, type Division, undivided } from "../physical/division.ts";
import { insertsOnly, isInsertOnly, namesOf, type PhysicalNode, physicalNode } from "../physical/node.ts";
import { withHintedOptions } from "../resolve/hints.ts";
import { resolveStatementQuery } from "../resolve/query.ts";
import { enforcerOf } from "./enforce.ts";
import { checkOverwrite, fixedPartition } from "./overwrite.ts";

export interface Insert {
  readonly path: ObjectPath;
  readonly table: CatalogTable;
  /** The columns that the sink writes, as indexes of the table's columns. Computed and VIRTUAL columns are not among them. */
  readonly stored: readonly number[];
  readonly query: LogicalNode;
  readonly node: InsertNode;
  /** Set for INSERT OVERWRITE: the constants of the PARTITION clause, by column. */
  readonly overwrites: ReadonlyMap<string, Value> | undefined;
}

export function resolveInsert(node: InsertNode, context: PlanContext): Insert {
  const { target } = node;
  const found = context.tables.find(target.path);
  if (found === null) throw new SqlError("validate", `there is no table ${target.path.join(".")}`, target.at);
  const { path } = found;
  if (found.table.kind !== "table")
    throw new SqlError("validate", `${target.path.join(".")} is a view: rows go into tables`, target.at);
  const table = withHintedOptions(found.table, node.hints);
  checkWriting(node, table);
  const stored = [...table.columns.keys()].filter((index) => {
    const { computed, metadata } = table.columns[index]!;
    return computed === undefined && metadata?.virtual !== true;
  });
  const query = resolveStatementQuery(node.query, context, { takesBareNull: true });
  const values = valuesOf(node, table, stored, query, context);
  const columns = stored.map((index) => table.columns[index]!);
  const fitted = values.map((value, index) =>
    fit(value, plainColumn(columns[index]!.name, columns[index]!.type), node.at),
  );
  const isSame =
    fitted.length === query.columns.length &&
    fitted.every((value, at) => value.kind === "column" && value.index === at);
  return {
    path,
    table,
    stored,
    node,
    overwrites: node.isOverwrite ? fixedPartition(node, columns, fitted, context) : undefined,
    query: isSame
      ? query
      : makeProject(
          query,
          fitted,
          columns.map(({ name }) => name),
        ),
  };
}

/** Refuses a PARTITION clause with columns that are not in the table's PARTITIONED BY. */
function checkWriting({ at, partition, target }: InsertNode, { partitionKeys }: CatalogTable): void {
  const name = target.path.join(".");
  const other = partition.find(({ column }) => !partitionKeys.includes(column));
  if (other !== undefined)
    throw new SqlError("plan", `PARTITION (${other.column}): ${name} is not PARTITIONED BY this column`, at);
}

/** What each column of the sink gets: a column of the query, a value of PARTITION, or null. */
function valuesOf(
  node: InsertNode,
  table: CatalogTable,
  stored: readonly number[],
  query: LogicalNode,
  context: PlanContext,
): readonly TypedExpression[] {
  const fixed = new Map(
    node.partition.flatMap(({ column, value }) =>
      value === null ? [] : [[column, foldConstants(typeExpression(value, emptyScope), context.constants)] as const],
    ),
  );
  const names = node.columns?.map(({ at, path }, index, all) => {
    const name = path.join(".");
    if (all.findIndex((each) => each.path.join(".") === name) < index)
      throw new SqlError("validate", `column ${name} is named twice`, at);
    if (stored.some((index) => table.columns[index]!.name === name)) return name;
    throw new SqlError("validate", `${node.target.path.join(".")} has no column ${name} that can be written`, at);
  });
  const filled = names ?? stored.map((index) => table.columns[index]!.name).filter((name) => !fixed.has(name));
  if (filled.length !== query.columns.length)
    throw new SqlError(
      "plan",
      `the query has ${query.columns.length} columns, and ${node.target.path.join(".")} takes ${filled.length}: ${filled.join(", ")}`,
      node.at,
    );
  return stored.map((index) => {
    const { name, type } = table.columns[index]!;
    const place = filled.indexOf(name);
    if (place >= 0) return columnAt(query.columns, place);
    const value = fixed.get(name);
    if (value !== undefined) return value;
    if (!type.nullable)
      throw new SqlError("validate", `column ${name} is NOT NULL, so the query has to fill it`, node.at);
    return nullOf(type);
  });
}

function fit(value: TypedExpression, { name, type }: PlanColumn, at: Place): TypedExpression {
  if (isSameType(value.type, type, false)) return value;
  if (value.type.kind !== "NULL" && !isImplicitCast(asWritten(orNull(value.type)), asWritten(orNull(type))))
    throw new SqlError(
      "plan",
      `column ${name} of the sink is ${typeText(type)}, and the query gives ${typeText(value.type)}: use CAST`,
      at,
    );
  return converted(value, type);
}

/** INSERT converts between TIMESTAMP and TIMESTAMP_LTZ, also in rows and collections. So this makes both a TIMESTAMP. */
function asWritten(type: SqlType): SqlType {
  switch (type.kind) {
    case "TIMESTAMP_LTZ":
      return { ...type, kind: "TIMESTAMP" };
    case "ARRAY":
    case "MULTISET":
      return { ...type, element: asWritten(type.element) };
    case "MAP":
      return { ...type, key: asWritten(type.key), value: asWritten(type.value) };
    case "ROW":
      return { ...type, fields: type.fields.map((field) => ({ ...field, type: asWritten(field.type) })) };
    default:
      return type;
  }
}

/** The last step of an INSERT. Its operator turns the changes of the query into those that the sink takes. */
export function planSink(insert: Insert, input: PhysicalNode, context: PlanContext): PhysicalNode {
  const { node, path, stored, table } = insert;
  const connected = connectedTable(path, table, "write");
  const abilities = context.abilities(connected);
  const { accepts } = abilities;
  const { changes } = input;
  const name = path.join(".");
  if (accepts === null)
    throw new SqlError(
      "plan",
      `${name}: ${abilities.whyNotWritten ?? "its connector cannot be written, only read"}`,
      node.at,
    );
  checkMetadata(connected, abilities, "write", node.at);
  if (node.isOverwrite) checkOverwrite(insert, abilities, context);
  if (node.onConflict !== null && (!accepts.includes(rowKinds.updateAfter) || accepts.includes(rowKinds.updateBefore)))
    throw new SqlError(
      "plan",
      `ON CONFLICT: ${name} keeps no single row for each key. Tables with upsert-kafka or jdbc and a PRIMARY KEY do`,
      node.at,
    );
  if (
    (changes.updates && !accepts.includes(rowKinds.updateAfter)) ||
    (changes.deletes && !accepts.includes(rowKinds.delete))
  )
    throw new SqlError(
      "plan",
      `${name} takes ${accepts.length === 1 ? "inserts only" : "not all changes"}, but the query also sends ${changes.updates ? "updates" : "deletes"} (from ${nameOfChanges(input)})`,
      node.at,
    );
  const settings = context.settings;
  if (settings.refusesRandomUpdates && input.hasRandomUpdates)
    throw new SqlError(
      "plan",
      "a function such as UUID() or NOW() gives other values when a row is withdrawn: compute it in the source, or set 'table.optimizer.non-deterministic-update.strategy' = 'IGNORE'",
      node.at,
    );
  const key = table.primaryKey?.columns.map((column) =>
    stored.findIndex((index) => table.columns[index]!.name === column),
  );
  // A sink that takes only inserts, or also the old rows of updates, does not replace rows by their key.
  const isUpsert = accepts.length > 1 && !accepts.includes(rowKinds.updateBefore);
  const conflict = key === undefined || !isUpsert ? null : conflictOf(insert, input, key, context);
  const columns = stored.map((index) => plainColumn(table.columns[index]!.name, table.columns[index]!.type));
  const checked = physicalNode({
    name: "",
    inputs: [input],
    columns,
    division: byRow,
    create: (operator) => enforcerOf(columns, settings, operator),
  });
  return physicalNode({
    name: "Sink",
    details: [
      ["table", name],
      ["fields", namesOf(columns)],
      ...(conflict === null ? [] : [["upsertMaterialize", "true"] as const]),
      ...(node.onConflict === null ? [] : [["conflictStrategy", node.onConflict] as const]),
    ],
    inputs: [checked],
    columns,
    changes: insertsOnly,
    division: conflict === null || isInsertOnly(changes) ? undivided : divisionOfUpdates(node),
    // The sink asks for the old rows of updates if its table accepts them, if it must choose between several rows with the same key, or if an update can change
    // the primary key. It also gets them if the step before it cannot leave them out.
    needsBefore: () =>
      conflict !== null ||
      accepts.includes(rowKinds.updateBefore) ||
      !input.canSkipBefore ||
      (key !== undefined && !input.keys.some((each) => hasSameColumns(each, key))),
    create: () => conflict?.() ?? null,
  });
}

/** A sink that keeps the first row of each key would refuse a new row that overtakes the deletion of the old one. */
const divisionOfUpdates = ({ onConflict }: InsertNode): Division =>
  onConflict === "NOTHING" || onConflict === "ERROR"
    ? {
        kind: "none",
        refusesExchange: `ON CONFLICT DO ${onConflict} must get each deletion before the row that follows it`,
      }
    : undivided;

const hasSameColumns = (one: readonly number[], other: readonly number[]): boolean =>
  one.every((column) => other.includes(column)) && other.every((column) => one.includes(column));

function nameOfChanges(node: PhysicalNode): string {
  const before = node.inputs.find(({ changes }) => !isInsertOnly(changes));
  return before === undefined || (node.name !== "" && node.name !== "Calc") ? node.name : nameOfChanges(before);
}

/** Makes the operator that decides which row a sink gets if several rows of the query have the same key there. Null: none is needed. */
function conflictOf(
  { node, path }: Insert,
  input: PhysicalNode,
  key: readonly number[],
  context: PlanContext,
): (() => RowOperator) | null {
  const { requiresOnConflict, stateTtlMs, upsertMaterialize } = context.settings;
  // With FORCE, Flink also adds the step if the query has the sink's key. It would pass every row on, so it is left out.
  if (upsertMaterialize === "NONE" || input.keys.some((each) => each.every((column) => key.includes(column))))
    return null;
  const isForced = upsertMaterialize === "FORCE";
  const keyNames = namesOf(input.columns, key);
  const { onConflict } = node;
  // Whether the query has only one row for each primary key, so that no ON CONFLICT is needed. During an update there may be two for a moment: the new row can
  // come before the old one is deleted.
  const isDistinct = input.distinct.some((each) => each.every((column) => key.includes(column)));
  if (onConflict === null && requiresOnConflict && !isForced && context.settings.isStreaming && !isDistinct)
    throw new SqlError(
      "plan",
      `several rows of the query may have the same key (${keyNames}) in ${path.join(".")}: end the statement with ON CONFLICT DO DEDUPLICATE, DO NOTHING or DO ERROR, or group by the key`,
      node.at,
    );
  const options = { key, upsertKey: input.keys[0] ?? null, ttlMs: stateTtlMs };
  if (onConflict === null || onConflict === "DEDUPLICATE")
    return isInsertOnly(input.changes) && !isForced ? null : () => new KeepLastOfKey(options);
  return () =>
    new KeepFirstOfKey(
      options,
      onConflict === "NOTHING"
        ? null
        : (row) => {
            const values = key.map((column) => `${input.columns[column]!.name}=${row[column]}`).join(", ");
            throw new SqlError(
              "run",
              `two rows have the same key in ${path.join(".")}: ${values}. ON CONFLICT DO NOTHING keeps the first of them`,
            );
          },
    );
}

/**
 * ON CONFLICT DO NOTHING and DO ERROR need to know the first row of each key. Only watermarks tell when no earlier row can come any more. So every table that
 * the query reads must have a WATERMARK clause.
 */
export function checkWatermarks({ node, path, query }: Insert): void {
  if (node.onConflict !== "NOTHING" && node.onConflict !== "ERROR") return;
  if (areTimed(query)) return;
  throw new SqlError(
    "plan",
    `ON CONFLICT DO ${node.onConflict} into ${path.join(".")} needs a WATERMARK on every table that the query reads`,
    node.at,
  );
}

function areTimed(node: LogicalNode): boolean {
  return node.kind === "watermark" || (node.kind !== "scan" && inputsOf(node).every(areTimed));
}
