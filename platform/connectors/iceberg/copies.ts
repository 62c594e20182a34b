// Reads the sink's tables for `blum verify`, as any reader of the lake finds them: the newest snapshot without the rows
// that its delete files name.
import type {
  Cell,
  ComparedColumn,
  CopiesContext,
  RowsRequest,
  Schema,
  SinkCopies,
  TableCopy,
} from "@blumfeld/connect";
import { childrenOf, type Field, parametersOf, readRows, recordNameOf, Table, type Type } from "@blumfeld/iceberg";
import { kindOf as kindOfType } from "@blumfeld/iceberg/format";
import { dayNanos } from "../base/meanings.ts";
import {
  arrayCellOf,
  type CellOf,
  isTime,
  kindOf,
  mapCellOf,
  plainCellOf,
  structCellOf,
  unitOf,
} from "../compare/cells.ts";
import { type Lake, openLake } from "./lake.ts";
import { router } from "./routes.ts";
import { isKeyed, type sinkSettings, tableOption } from "./settings.ts";

type Context = CopiesContext<typeof sinkSettings>;
type View = Table["view"];

export function lakeCopies(context: Context): SinkCopies {
  const { config, connector, logger, settings } = context;
  return {
    namesOf({ topic, value }) {
      if (!isKeyed(settings))
        throw new Error(`${connector} appends every change, so its tables are histories and not copies`);
      const field = settings.get("iceberg.tables.route-field");
      const names = field && valueIn(value, field) === undefined ? [] : router(context)({ key: null, value });
      if (names.length > 0) return names;
      throw new Error(`${connector} chooses the table for a record of ${topic} by ${field}, which cannot be followed`);
    },
    open: async (name) => new LakeCopy(await openLake(config, context, logger), name, context),
  };
}

const valueIn = (value: unknown, path: string): unknown =>
  path.split(".").reduce((inner, name) => (inner as Record<string, unknown> | undefined)?.[name], value);

class LakeCopy implements TableCopy {
  readonly #lake: Lake;
  readonly #name: string;
  readonly #context: Context;
  #table: Table | null = null;

  constructor(lake: Lake, name: string, context: Context) {
    this.#lake = lake;
    this.#name = name;
    this.#context = context;
  }

  async #load(): Promise<View | null> {
    if (this.#table !== null) return this.#table.load();
    const { config, connector: writer } = this.#context;
    const branch = tableOption(config, this.#name, "commit-branch") || "main";
    this.#table = await Table.open({ name: this.#name, branch, writer, properties: {} }, this.#lake);
    return this.#table?.view ?? null;
  }

  /** The table's column for one of the source, or why there is none. */
  #match({ schema }: View, column: ComparedColumn): { readonly field: Field; readonly cellOf: CellOf } | string {
    const ignoresCase = this.#context.settings.get("iceberg.tables.schema-case-insensitive");
    const folded = (name: string): string => (ignoresCase ? name.toLowerCase() : name);
    const field = schema.fields.find((one) => folded(recordNameOf(one)) === folded(column.field));
    if (field === undefined) return "the copy has no such column";
    const cellOf = storedCellOf(field.type, column.exactSchema, column.schema);
    return cellOf === null ? `the copy's column has the type ${kindOfType(field.type)}` : { field, cellOf };
  }

  async skipped(columns: readonly ComparedColumn[]): Promise<ReadonlyMap<string, string>> {
    const view = await this.#load();
    const reasons = columns.map((column) => [column.name, view && this.#match(view, column)] as const);
    return new Map(reasons.filter((pair): pair is [string, string] => typeof pair[1] === "string"));
  }

  async read({ columns, onRow, signal }: RowsRequest): Promise<void> {
    const view = await this.#load();
    if (view === null) return;
    const matches = columns.map((column) => {
      const match = this.#match(view, column);
      if (typeof match !== "string") return match;
      throw new Error(`${this.#name} has changed in the column ${column.name}: ${match}. Compare it again.`);
    });
    const schema = { type: "struct", fields: matches.map(({ field }) => field) } as const;
    const files = await view.files();
    let row: readonly unknown[] = [];
    const cell = (at: number): Cell => (row[at] === null ? null : matches[at]!.cellOf(row[at]));
    for (const file of files.data.values()) {
      if (files.mayHaveEqualityDeletes(file))
        throw new Error(`${this.#name} has equality deletes of another writer. Rewrite its data files first.`);
      const deleted = await view.deletedRows(file, files.deletes(file));
      for await (const { rows, start } of readRows(view.store, file, schema)) {
        signal.throwIfAborted();
        for (let at = 0; at < rows.length; at++) {
          row = rows[at]!;
          if (deleted[start + at] === 0) onRow(cell);
        }
      }
    }
  }

  async offsets({ id, name }: { readonly name: string; readonly id: string }): Promise<ReadonlyMap<number, number>> {
    const prefix = `${name}/${id}/`;
    const own = [...((await this.#load())?.progress.offsets ?? [])].filter(([input]) => input.startsWith(prefix));
    return new Map(own.map(([input, offset]) => [Number(input.slice(prefix.length)), offset]));
  }

  async close(): Promise<void> {
    this.#lake.close();
  }
}

/** `exact` says what the values mean, and `sent` how records had them. Null if the type cannot hold such values. */
function storedCellOf(type: Type, exact: Schema, sent: Schema): CellOf | null {
  const [kind, own] = [kindOf(exact), kindOfType(type)];
  if (typeof type === "string") {
    if (/^(array|map|struct)$/.test(kind)) return null;
    const isTimeType = /^(date|time)/.test(own);
    if (isTimeType && !isTime(kind)) return null;
    const unitNanos = !isTimeType ? unitOf(sent) : own === "date" ? dayNanos : 1000n;
    return plainCellOf(kind, { unitNanos, scale: own === "decimal" ? parametersOf(type)[1]! : 0 });
  }
  const children = childrenOf(type);
  if (own === "struct" && kind === "number") {
    // A decimal without a fixed scale, as the records have it.
    const [scale, bytes] = ["scale", "value"].map((name) => children.findIndex((child) => child.name === name));
    const cellOf = plainCellOf(kind, {});
    return (value) => cellOf({ scale: (value as unknown[])[scale!], value: (value as unknown[])[bytes!] });
  }
  if (kind !== (own === "list" ? "array" : own)) return null;
  if (kind === "struct") {
    const members = exact.fields!.flatMap(({ name, schema }) => {
      const at = children.findIndex((child) => child.name === name);
      const cellOf = at < 0 ? null : storedCellOf(children[at]!.type, schema, schema);
      return cellOf === null ? [] : [[at, cellOf] as const];
    });
    return members.length === exact.fields!.length ? structCellOf(members) : null;
  }
  const item = storedCellOf(children.at(-1)!.type, exact.valueSchema!, sent.valueSchema!);
  if (item === null || kind === "array") return item && arrayCellOf(item);
  const key = storedCellOf(children[0]!.type, exact.keySchema!, sent.keySchema!);
  return key && mapCellOf(key, item);
}
