// The records of the schema history topic, in Debezium's format. Each has a statement and the tables as they are after it.
import type { Position } from "@blumfeld/connect";
import type { TableChange as ShownChange, ShownColumn, ShownTable } from "../../cdc/index.ts";
import type { TableChange } from "../ddl/statements.ts";
import type { ColumnDefinition, TableDefinition, TableName } from "../tables/definitions.ts";

export interface HistoryEntry {
  readonly source: Position;
  readonly position: Position;
  readonly timeMs: number;
  readonly database: string;
  readonly ddl: string;
  readonly changes: readonly TableChange[];
  /** The session's `character_set_server`, if it matters and is not the one that the history names. Debezium ignores it. */
  readonly serverCharset?: string | undefined;
}

/** The table's name as the history writes it, such as `"shop"."orders"`. */
export function tableId({ database, name }: TableName): string {
  return [database, name].map((part) => `"${part.replaceAll('"', '""')}"`).join(".");
}

function parseTableId(id: string): TableName {
  const parts = [...id.matchAll(/"((?:[^"]|"")*)"/g)].map(([, part]) => part!.replaceAll('""', '"'));
  if (parts.length !== 2) throw new Error(`the schema history has the table ${id}, which has no database and name`);
  return { database: parts[0]!, name: parts[1]! };
}

const quotedValue = (value: string): string => `'${value}'`;
const unquotedValue = (value: string): string => (/^'.*'$/s.test(value) ? value.slice(1, -1) : value);

export function historyText({ changes, database, ddl, position, serverCharset, source, timeMs }: HistoryEntry): string {
  const record = {
    source,
    position,
    ts_ms: timeMs,
    databaseName: database,
    ddl,
    serverCharset,
    tableChanges: changes.map((change) => ({
      type: change.type,
      id: tableId(change.table),
      ...(change.type === "ALTER" && change.previous !== null ? { previousId: tableId(change.previous) } : {}),
      ...(change.type === "DROP" ? {} : { table: storedTable(change.table), comment: change.table.comment }),
    })),
  };
  return JSON.stringify(record, null, 2);
}

const rowEndAttribute = "row.end.column";
const primaryKeyAttribute = "has.primary.key";

function storedTable(table: TableDefinition) {
  return {
    defaultCharsetName: table.charsetName,
    primaryKeyColumnNames: table.keyColumns,
    columns: table.columns.map((column, index) => ({
      name: column.name,
      jdbcType: column.jdbcType,
      typeName: column.typeName,
      typeExpression: column.typeName,
      charsetName: column.charsetName,
      ...(column.length === null ? {} : { length: column.length }),
      ...(column.scale === null ? {} : { scale: column.scale }),
      position: index + 1,
      optional: column.isOptional,
      autoIncremented: column.isAutoIncremented,
      generated: column.isAutoIncremented,
      comment: column.comment,
      hasDefaultValue: column.isOptional || column.defaultValue !== null,
      ...(column.defaultValue === null ? {} : { defaultValueExpression: column.defaultValue }),
      enumValues: column.values.map(quotedValue),
    })),
    attributes: [
      ...(table.rowEndColumn === undefined ? [] : [{ name: rowEndAttribute, value: table.rowEndColumn }]),
      ...(table.hasPrimaryKey === false && table.keyColumns.length > 0
        ? [{ name: primaryKeyAttribute, value: "false" }]
        : []),
    ],
  };
}

/** A column in a record of the schema history. The optional fields may be missing in records of older versions of Debezium. */
interface StoredColumn {
  readonly name: string;
  readonly jdbcType?: number;
  readonly typeName: string;
  readonly charsetName?: string | null;
  readonly length?: number | null;
  readonly scale?: number | null;
  readonly optional?: boolean;
  readonly autoIncremented?: boolean;
  readonly comment?: string | null;
  readonly defaultValueExpression?: string | null;
  readonly enumValues?: readonly string[] | null;
}

interface StoredRecord {
  readonly source?: Position;
  readonly position?: Position;
  readonly ts_ms?: number;
  readonly databaseName?: string;
  readonly ddl?: string;
  readonly serverCharset?: string;
  readonly tableChanges?: readonly {
    readonly type: TableChange["type"];
    readonly id: string;
    readonly previousId?: string;
    readonly comment?: string | null;
    readonly table?: {
      readonly defaultCharsetName?: string | null;
      readonly primaryKeyColumnNames?: readonly string[];
      readonly columns: readonly StoredColumn[];
      readonly attributes?: readonly { readonly name: string; readonly value: string }[];
    };
  }[];
}

/** Reads the value of a record. Returns null if the record does not belong to the history. */
export function parseHistory(text: string): HistoryEntry | null {
  const record = JSON.parse(text) as StoredRecord;
  if (record.source === undefined || record.position === undefined) return null;
  return {
    source: record.source,
    position: record.position,
    timeMs: record.ts_ms ?? 0,
    database: record.databaseName ?? "",
    ddl: record.ddl ?? "",
    serverCharset: record.serverCharset,
    changes: (record.tableChanges ?? []).map(({ comment = null, id, previousId, table, type }): TableChange => {
      const name = parseTableId(id);
      if (type === "DROP" || table === undefined) return { type: "DROP", table: name };
      const attributes = new Map(table.attributes?.map(({ name, value }) => [name, value]));
      const rowEndColumn = attributes.get(rowEndAttribute);
      const definition: TableDefinition = {
        ...name,
        comment,
        charsetName: table.defaultCharsetName ?? null,
        keyColumns: table.primaryKeyColumnNames ?? [],
        columns: table.columns.map(readColumn),
        ...(rowEndColumn === undefined ? {} : { rowEndColumn }),
        ...(attributes.get(primaryKeyAttribute) === "false" ? { hasPrimaryKey: false } : {}),
      };
      if (type === "CREATE") return { type, table: definition };
      return { type, table: definition, previous: previousId === undefined ? null : parseTableId(previousId) };
    }),
  };
}

function readColumn(column: StoredColumn): ColumnDefinition {
  return {
    name: column.name,
    jdbcType: column.jdbcType ?? 0,
    typeName: column.typeName.toUpperCase(),
    charsetName: column.charsetName?.toLowerCase() ?? null,
    length: column.length ?? null,
    scale: column.scale ?? null,
    isOptional: column.optional ?? true,
    isAutoIncremented: column.autoIncremented ?? false,
    comment: column.comment ?? null,
    defaultValue: column.defaultValueExpression ?? null,
    values: (column.enumValues ?? []).map(unquotedValue),
  };
}

/** The changes in the form that the records for `include.schema.changes` have. Without `include.schema.comments`, the comments of columns are left out. */
export function shownChanges(changes: readonly TableChange[], hasComments: boolean): ShownChange[] {
  return changes.map((change) => ({
    type: change.type,
    id: tableId(change.table),
    table: change.type === "DROP" ? null : shownTable(change.table, hasComments),
  }));
}

function shownTable(table: TableDefinition, hasComments: boolean): ShownTable {
  return {
    defaultCharsetName: table.charsetName,
    primaryKeyColumnNames: table.keyColumns,
    comment: table.comment,
    columns: table.columns.map(
      (column, index): ShownColumn => ({
        name: column.name,
        jdbcType: column.jdbcType,
        nativeType: null,
        typeName: column.typeName,
        typeExpression: column.typeName,
        charsetName: column.charsetName,
        length: column.length,
        scale: column.scale,
        position: index + 1,
        optional: column.isOptional,
        autoIncremented: column.isAutoIncremented,
        generated: column.isAutoIncremented,
        comment: hasComments ? column.comment : null,
        defaultValueExpression: column.defaultValue,
        enumValues: column.values.length === 0 ? null : column.values.map(quotedValue),
      }),
    ),
  };
}
