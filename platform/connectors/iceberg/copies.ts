// Reads the sink's tables for `blum verify`, as any reader of the lake finds them: the newest snapshot without the rows
// that its delete files name.
//
// `blum verify` compares a table with the source table of which it is a copy. It turns the values of both into cells, a
// common form in which they can be compared.
import {
  type ComparedColumn,
  type CopiesContext,
  RetriableError,
  type RowsRequest,
  type SinkCopies,
  type TableCopy,
} from "@blumfeld/connect";
import type { LogIdentity } from "@blumfeld/core/model";
import { confirmedMissingFile, type FileColumn, FileMissing, recordNameOf, Table } from "@blumfeld/iceberg";
import { kindOf as kindOfType } from "@blumfeld/iceberg/format";
import { storedCellOf } from "./copy-cells.ts";
import { type Match, readFile } from "./copy-file.ts";
import { inputName, knownPartitions, positionsIn } from "./input.ts";
import { type Lake, openLake } from "./lake.ts";
import { router } from "./routes.ts";
import { isKeyed, type sinkSettings, tableOption } from "./settings.ts";

type Context = CopiesContext<typeof sinkSettings>;
type View = Table["view"];

/**
 * Tells `blum verify` which tables a record goes to, and opens them. Only tables with upserts are copies of their
 * source.
 */
export function lakeCopies(context: Context): SinkCopies {
  const { config, connector, logger, settings } = context;
  return {
    namesOf({ topic, value }) {
      if (!isKeyed(settings))
        throw new Error(`${connector} appends every change, so its tables are histories and not copies`);
      const field = settings.get("iceberg.tables.route-field");
      const lacksRouteField = field && valueIn(value, field) === undefined;
      const names = lacksRouteField ? [] : router(context)({ key: null, value });
      if (names.length > 0) return names;
      throw new Error(`${connector} chooses the table for a record of ${topic} by ${field}, which cannot be followed`);
    },
    open: async (name) => new LakeCopy(await openLake(config, context, logger), name, context),
  };
}

const valueIn = (value: unknown, path: string): unknown =>
  path.split(".").reduce((inner, name) => (inner as Record<string, unknown> | undefined)?.[name], value);

export class LakeCopy implements TableCopy {
  readonly #lake: Lake;
  readonly #name: string;
  readonly #context: Context;
  #table: Table | null = null;

  constructor(lake: Lake, name: string, context: Context) {
    this.#lake = lake;
    this.#name = name;
    this.#context = context;
  }

  /** Returns the table as it is now, or null if it does not exist. */
  async #load(): Promise<View | null> {
    if (this.#table !== null) return this.#table.load();
    const { config, connector: writer } = this.#context;
    const branch = tableOption(config, this.#name, "commit-branch") || "main";
    this.#table = await Table.open({ name: this.#name, branch, writer, properties: {} }, this.#lake);
    return this.#table?.view ?? null;
  }

  /** Returns the name in lower case if the sink matches fields to columns without regard to case. */
  #normalizedName(name: string): string {
    return this.#context.settings.get("iceberg.tables.schema-case-insensitive") ? name.toLowerCase() : name;
  }

  /**
   * The table's column for a column of the source, or a string that says why there is none. The match includes the
   * function that turns the column's stored values into cells.
   */
  #match({ schema }: View, column: ComparedColumn): Match | string {
    const field = schema.fields.find(
      (one) => this.#normalizedName(recordNameOf(one)) === this.#normalizedName(column.field),
    );
    if (field === undefined) return "the copy has no such column";
    const cellOf = storedCellOf(field.type, column.exactSchema, column.schema);
    return cellOf === null ? `the copy's column has the type ${kindOfType(field.type)}` : { field, cellOf };
  }

  /** The columns of the source that cannot be compared, each with the reason. */
  async skipped(columns: readonly ComparedColumn[]): Promise<ReadonlyMap<string, string>> {
    const view = await this.#load();
    const reasons = columns.map((column) => [column.name, view && this.#match(view, column)] as const);
    return new Map(reasons.filter((pair): pair is [string, string] => typeof pair[1] === "string"));
  }

  /** The table's columns that are not among these fields. */
  async otherFields(fields: readonly string[]): Promise<readonly string[]> {
    const sourceNames = new Set(fields.map((name) => this.#normalizedName(name)));
    const columnNames = (await this.#load())?.schema.fields.map(recordNameOf) ?? [];
    return columnNames.filter((name) => !sourceNames.has(this.#normalizedName(name)));
  }

  /**
   * Hands every row that is not deleted to the request, one data file after another. Throws if a column has changed
   * since the comparison began, or if another writer has deleted rows by value (equality deletes), which this reader
   * does not apply.
   */
  read(request: RowsRequest): Promise<void> {
    return this.#read(request).catch(async (cause: unknown) => {
      if (!(cause instanceof FileMissing)) throw cause;
      if (this.#table !== null && (await confirmedMissingFile(this.#table, cause.location)) !== cause.location)
        throw new RetriableError(`A snapshot of ${this.#name} expired while it was read. Compare it again.`, { cause });
      throw new RetriableError(`${cause.message}. Restore the file, or rebuild the table with blum resync.`, { cause });
    });
  }

  async #read(request: RowsRequest): Promise<void> {
    const view = await this.#load();
    if (view === null) return;
    const matches = request.columns.map((column) => {
      const match = this.#match(view, column);
      if (typeof match !== "string") return match;
      throw new Error(`${this.#name} has changed in the column ${column.name}: ${match}. Compare it again.`);
    });
    const files = await view.files();
    let columns: readonly FileColumn[] = [];
    for await (const { deleted, file, source } of view.filesAhead(files, files.data.values())) {
      if (files.mayHaveEqualityDeletes(file))
        throw new Error(`${this.#name} has equality deletes of another writer. Rewrite its data files first.`);
      columns = await readFile({ store: source, file, deleted, matches }, request, columns);
    }
  }

  /**
   * The offsets that the table has for a topic, by partition. The table stores them under the names
   * `TOPIC/TOPIC_ID/PARTITION`.
   */
  async offsets({
    ancestors,
    id,
    name,
  }: LogIdentity & { readonly name: string }): Promise<ReadonlyMap<number, number>> {
    const offsets = (await this.#load())?.progress.offsets ?? new Map<string, number>();
    const inputOf = (partition: number) => ({ name: inputName(name, id, partition), ancestors });
    const partitions = knownPartitions(inputOf(0), offsets.keys());
    return new Map(
      partitions.map((partition) => [partition, positionsIn(offsets, inputOf(partition))[0]?.nextOffset ?? 0]),
    );
  }

  async close(): Promise<void> {
    this.#lake.close();
  }
}
