// Resolves a table of the catalog: reads the columns of its connector, computes the others, and adds its watermark.

import type { CatalogTable, ObjectPath } from "../../catalog/table.ts";
import { type Place, SqlError } from "../../errors.ts";
import { columnOf, type Scope, typeExpression } from "../../expressions/index.ts";
import { isTimestamp } from "../../types/index.ts";
import { type PlanColumn, plainColumn } from "../base/column.ts";
import { connectedTable } from "../base/connected-table.ts";
import type { PlanContext } from "../base/context.ts";
import { allColumns, columnAt } from "../base/expression.ts";
import { checkMetadata } from "../base/metadata.ts";
import { areUpserts, isNormalized } from "../base/upserts.ts";
import { makeProject } from "../logical/make.ts";
import type { LogicalNode } from "../logical/node.ts";

/** The scope of the expressions in CREATE TABLE, which can use the table's own columns. */
export function tableScope(columns: readonly PlanColumn[], { functions }: PlanContext): Scope {
  return {
    planned: () => null,
    column: (path, at) => columnOf(columns, path, at),
    function: (call, isBuiltIn = false) => functions.scalar(call, isBuiltIn),
  };
}

export function readTable(path: ObjectPath, table: CatalogTable, context: PlanContext, at: Place): LogicalNode {
  const declared = connectedTable(path, table);
  const abilities = context.abilities(declared);
  const { repeats, sends } = abilities;
  const { appliesChanges, stateTtlMs } = context.settings;
  const isApplied = repeats !== undefined && appliesChanges && table.primaryKey !== null;
  const connected = isApplied ? { ...declared, applied: { ...repeats, ttlMs: stateTtlMs } } : declared;
  if (sends === null) throw new SqlError("plan", `${path.join(".")}: its connector cannot be read, only written`, at);
  checkMetadata(connected, abilities, "read", at);
  if (areUpserts(sends) && table.primaryKey === null)
    throw new SqlError(
      "validate",
      `${path.join(".")} sends updates without the old rows, so it needs a PRIMARY KEY (…) NOT ENFORCED that says which row is meant`,
      at,
    );
  // Only batch mode reads the origin, because further columns would change the stored state of streaming jobs.
  const originKeys = context.settings.isStreaming ? [] : (abilities.upsertOrigin ?? []);
  const hidden = originKeys.map((metadata) => ({
    name: `$${metadata}`,
    type: abilities.metadata.get(metadata)!.type,
    metadata,
  }));
  const read = {
    ...connected,
    columns: [...connected.columns, ...hidden],
    ...(hidden.length > 0 && { readsOrigin: true as const }),
  };
  const stored = read.columns.map(({ name, type }) => plainColumn(name, type));
  const scan: LogicalNode = { kind: "scan", table: read, reads: [...stored.keys()], columns: stored, at };
  const scope = tableScope(stored.slice(0, connected.columns.length), context);
  const names = table.columns.map(({ name }) => name);
  const values = table.columns.map(({ computed, name }) =>
    computed === undefined
      ? columnAt(
          stored,
          stored.findIndex((column) => column.name === name),
        )
      : typeExpression(computed, scope),
  );
  const hiddenValues = allColumns(stored).slice(connected.columns.length);
  const node =
    connected.columns.length === table.columns.length
      ? scan
      : makeProject(scan, [...values, ...hiddenValues], [...names, ...hidden.map(({ name }) => name)]);
  const timed = table.watermark === null ? node : withWatermark(node, table, context, at);
  const { primaryKey } = table;
  if (primaryKey === null || !isNormalized(connected, context)) return timed;
  const key = primaryKey.columns.map((name) => timed.columns.findIndex((column) => column.name === name));
  const normalized = { kind: "normalize", input: timed, key, columns: timed.columns } as const;
  if (hidden.length === 0) return normalized;
  const origin = { tableName: path[2], columns: [...timed.columns.keys()].slice(names.length) };
  return makeProject({ ...normalized, origin }, allColumns(timed.columns).slice(0, names.length), names);
}

function withWatermark(node: LogicalNode, table: CatalogTable, context: PlanContext, at: Place): LogicalNode {
  const { column, expression } = table.watermark!;
  const timeColumn = node.columns.findIndex(({ name }) => name === column[0]);
  const found = node.columns[timeColumn];
  if (found === undefined || column.length > 1 || !isTimestamp(found.type))
    throw new SqlError("validate", `WATERMARK FOR ${column.join(".")}: this is not a column with a timestamp`, at);
  // In batch mode there are no watermarks, and the time column is a column like any other.
  if (!context.settings.isStreaming) return node;
  const isFromSource = expression.kind === "call" && expression.path.at(-1)?.toUpperCase() === "SOURCE_WATERMARK";
  const columns = node.columns.map(
    (each, index): PlanColumn => (index === timeColumn ? { ...each, time: "event" } : each),
  );
  return {
    kind: "watermark",
    input: node,
    timeColumn,
    watermark: isFromSource ? null : typeExpression(expression, tableScope(node.columns, context)),
    columns,
  };
}
