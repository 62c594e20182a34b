// Carries out ALTER TABLE: returns the changed definition of a table, or throws an error that says why the change is wrong.
import type { ColumnNode, ObjectName, TableChange } from "../syntax/statements.ts";
import { expressionText } from "../syntax/text.ts";
import type { ExpressionNode } from "../syntax/tree.ts";
import {
  addColumns,
  checkWatermark,
  distributionOf,
  type Functions,
  invalid,
  primaryKeyOf,
  retyped,
  watermarkOf,
  withKey,
} from "./check-table.ts";
import { distributionText } from "./show-create.ts";
import type { CatalogTable, Column } from "./table.ts";

export type ColumnChange = Exclude<TableChange, { readonly change: "rename" | "addPartitions" | "dropPartitions" }>;

export function alterTable(table: CatalogTable, change: ColumnChange, functions: Functions): CatalogTable {
  switch (change.change) {
    case "add":
    case "modify":
      return changeSchema(table, change, functions);
    case "renameColumn":
      return renameColumn(table, change.from, change.to);
    case "dropColumns":
      return dropColumns(table, change.columns);
    case "dropPrimaryKey":
      if (table.primaryKey === null) throw invalid("The table has no primary key.");
      return { ...table, primaryKey: null };
    case "dropConstraint":
      if (table.primaryKey === null) throw invalid("The table has no primary key.", change.name.at);
      if (table.primaryKey.name !== change.name.path[0])
        throw invalid(
          `The table has no constraint ${change.name.path[0]}. Its primary key is ${table.primaryKey.name}.`,
          change.name.at,
        );
      return { ...table, primaryKey: null };
    case "dropWatermark":
      if (table.watermark === null) throw invalid("The table has no watermark.");
      return { ...table, watermark: null };
    case "dropDistribution":
      if (table.distribution === null) throw invalid("The table has no distribution.");
      return { ...table, distribution: null };
    case "addDistribution":
      if (table.distribution !== null)
        throw invalid(
          `The table is distributed already: ${distributionText(table.distribution)}. Write MODIFY instead of ADD.`,
        );
      return { ...table, distribution: distributionOf(change.distribution, table.columns) };
    case "modifyDistribution":
      if (table.distribution === null) throw invalid("The table has no distribution. Write ADD instead of MODIFY.");
      return { ...table, distribution: distributionOf(change.distribution, table.columns) };
    case "set":
      return { ...table, options: new Map([...table.options, ...change.options]) };
    case "reset": {
      if (change.keys.length === 0) throw invalid("RESET needs the keys of options: RESET ('key').");
      if (change.keys.includes("connector"))
        throw invalid("The option 'connector' cannot be reset, since a table needs one.");
      return { ...table, options: new Map([...table.options].filter(([key]) => !change.keys.includes(key))) };
    }
  }
}

const simpleName = ({ path, at }: ObjectName): string => {
  if (path.length > 1)
    throw invalid(
      `${path.join(".")} is a field. Only whole columns can be changed: MODIFY ${path[0]} with its new type.`,
      at,
    );
  return path[0]!;
};

function changeSchema(
  table: CatalogTable,
  { change, schema }: ColumnChange & { readonly change: "add" | "modify" },
  functions: Functions,
): CatalogTable {
  for (const node of schema.columns) simpleName(node);
  const isAdded = change === "add";
  const changed = isAdded
    ? addColumns(table.columns, schema.columns, functions)
    : modified(table.columns, schema.columns, functions);
  const columns = retyped(arranged(changed, schema.columns), functions);
  const [watermarkNode] = schema.watermarks;
  if (watermarkNode !== undefined && isAdded && table.watermark !== null)
    throw invalid("The table has a watermark already. Write MODIFY instead of ADD.", watermarkNode.at);
  if (watermarkNode !== undefined && !isAdded && table.watermark === null)
    throw invalid("The table has no watermark. Write ADD instead of MODIFY.", watermarkNode.at);
  const watermark = watermarkNode === undefined ? table.watermark : watermarkOf(watermarkNode);
  const [keyNode] = schema.constraints;
  const given = primaryKeyOf(
    schema.constraints,
    keyNode?.kind === "UNIQUE" || !isAdded || table.primaryKey === null ? columns : [],
  );
  if (keyNode !== undefined && isAdded && table.primaryKey !== null)
    throw invalid(
      `The table has the primary key (${table.primaryKey.columns.join(", ")}) already. Write MODIFY instead of ADD.`,
      keyNode.at,
    );
  if (keyNode !== undefined && !isAdded && table.primaryKey === null)
    throw invalid("The table has no primary key. Write ADD instead of MODIFY.", keyNode.at);
  const primaryKey = given ?? table.primaryKey;
  if (watermark !== null) checkWatermark(watermark, watermarkNode?.column.at ?? null, columns, functions);
  return { ...table, columns: withKey(columns, primaryKey), watermark, primaryKey };
}

function modified(columns: readonly Column[], nodes: readonly ColumnNode[], functions: Functions): Column[] {
  const names = new Set(nodes.map(({ path }) => path[0]!));
  for (const { path, at } of nodes) {
    if (!columns.some(({ name }) => name === path[0]))
      throw invalid(`The table has no column ${path[0]}. Write ADD instead of MODIFY.`, at);
  }
  const others = columns.filter(({ name }) => !names.has(name));
  const changed = new Map(addColumns(others, nodes, functions).map((column) => [column.name, column]));
  return columns.map(({ name }) => changed.get(name)!);
}

/** Moves the columns that have FIRST or AFTER to their places. */
function arranged(columns: readonly Column[], nodes: readonly ColumnNode[]): Column[] {
  const result = [...columns];
  for (const { path, position } of nodes) {
    if (position === null) continue;
    const [column] = result.splice(
      result.findIndex(({ name }) => name === path[0]),
      1,
    );
    if (position === "first") {
      result.unshift(column!);
      continue;
    }
    const after = simpleName(position.after);
    const index = result.findIndex(({ name }) => name === after);
    if (index < 0) throw invalid(`AFTER names ${after}, which is not a column.`, position.after.at);
    result.splice(index + 1, 0, column!);
  }
  return result;
}

function renameColumn(table: CatalogTable, from: ObjectName, to: ObjectName): CatalogTable {
  const name = simpleName(from);
  const renamed = to.path[0]!;
  checkUse(table, name, from, "renamed");
  if (!table.columns.some((column) => column.name === name)) throw invalid(`The table has no column ${name}.`, from.at);
  if (table.columns.some((column) => column.name === renamed))
    throw invalid(`The table has a column ${renamed} already.`, to.at);
  const change = (each: string) => (each === name ? renamed : each);
  return {
    ...table,
    columns: table.columns.map((column) => ({ ...column, name: change(column.name) })),
    primaryKey: table.primaryKey && { ...table.primaryKey, columns: table.primaryKey.columns.map(change) },
    partitionKeys: table.partitionKeys.map(change),
    distribution: table.distribution && { ...table.distribution, columns: table.distribution.columns.map(change) },
  };
}

function dropColumns(table: CatalogTable, names: readonly ObjectName[]): CatalogTable {
  const dropped = new Set<string>();
  for (const node of names) {
    const name = simpleName(node);
    if (dropped.has(name)) throw invalid(`The column ${name} is there twice.`, node.at);
    if (!table.columns.some((column) => column.name === name))
      throw invalid(`The table has no column ${name}.`, node.at);
    dropped.add(name);
  }
  const columns = table.columns.filter(({ name }) => !dropped.has(name));
  for (const node of names) {
    const name = node.path[0]!;
    checkUse({ ...table, columns }, name, node, "dropped");
    if (table.primaryKey?.columns.includes(name))
      throw invalid(`The column ${name} is in the primary key. Drop that first.`, node.at);
    if (table.partitionKeys.includes(name))
      throw invalid(`The table is partitioned by ${name}, which cannot be dropped.`, node.at);
    if (table.distribution?.columns.includes(name))
      throw invalid(`The table is distributed by ${name}. Drop the distribution first.`, node.at);
  }
  return { ...table, columns };
}

/** Refuses to rename or drop a column that a computed column or the watermark uses. */
function checkUse({ columns, watermark }: CatalogTable, name: string, { at }: ObjectName, done: string): void {
  const user = columns.find(({ computed }) => computed !== undefined && names(computed).has(name));
  if (user !== undefined)
    throw invalid(
      `The column ${name} cannot be ${done}: ${user.name} is computed as ${expressionText(user.computed!)}.`,
      at,
    );
  if (watermark !== null && (watermark.column[0] === name || names(watermark.expression).has(name))) {
    throw invalid(`The column ${name} cannot be ${done}: the watermark needs it. Drop that first.`, at);
  }
}

/** The names of the columns in an expression. For a field such as `address.city`, this is only the column `address`. */
function names(node: ExpressionNode): Set<string> {
  const found = new Set<string>();
  const visit = (part: unknown): void => {
    if (typeof part !== "object" || part === null) return;
    if ("kind" in part && part.kind === "name" && "path" in part && Array.isArray(part.path)) found.add(part.path[0]);
    for (const child of Object.values(part)) visit(child);
  };
  visit(node);
  return found;
}
