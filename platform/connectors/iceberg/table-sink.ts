// Applies records to one table: creates it, changes its schema, and writes or deletes rows.
import { DataError, type SchemaAndValue, type SinkRecord, type SinkTaskContext } from "@blumfeld/connect";
import { isFields } from "@blumfeld/connect/data";
import { assert, RecentMap } from "@blumfeld/core/base";
import {
  columnNamed,
  columnsOf,
  currentSchema,
  KeyIndex,
  Maintenance,
  partitionSpec,
  type Row,
  renumbered,
  type Schema,
  Table,
  type TableMetadata,
  TableProblem,
  TableWriter,
  unchanged,
} from "@blumfeld/iceberg";
import { placeholderTest } from "../cdc/types/placeholder.ts";
import type { IndexStore } from "./index-store.ts";
import { type Lake, newTableProperties } from "./lake.ts";
import type { Change } from "./records/change.ts";
import { rowConverter } from "./records/row-converter.ts";
import { TableRows, type TableRules, wantedType } from "./records/table-rows.ts";
import { isKeyed, optionsBelow, type sinkSettings, tableOption } from "./settings.ts";

export type Context = SinkTaskContext<typeof sinkSettings>;

const warnedFieldsMax = 100;
const keyIn = ({ key: value, keySchema: schema }: SinkRecord): SchemaAndValue => ({ schema, value });
const headerOf = ({ headers }: SinkRecord, wanted: string) => headers.find(({ name }) => name === wanted);

export class TableSink {
  readonly name: string;
  /** Null while the table does not exist. */
  writer: TableWriter | null = null;
  maintenance: Maintenance | null = null;
  readonly #context: Context;
  readonly #lake: Lake;
  readonly #rules: TableRules;
  readonly #isKeyed: boolean;
  /** A change of a key is a deletion and an insertion, which lacks the large values. These rows still have them. */
  readonly #moved = new RecentMap<string, ReadonlyMap<number, unknown>>(100);
  #index: IndexStore | null = null;
  #keyIds: readonly number[] = [];
  #converting: { readonly metadata: TableMetadata; readonly rows: TableRows } | null = null;

  constructor(name: string, context: Context, lake: Lake) {
    const { logger, settings } = context;
    const warned = new Set<string>();
    this.name = name;
    this.#context = context;
    this.#lake = lake;
    this.#isKeyed = isKeyed(settings);
    this.#rules = {
      nameKey: settings.get("iceberg.tables.schema-case-insensitive") ? (one) => one.toLowerCase() : (one) => one,
      isEvolving: settings.get("iceberg.tables.evolve-schema-enabled"),
      isAllOptional: settings.get("iceberg.tables.schema-force-optional"),
      hasDatabaseTypes: settings.get("iceberg.tables.database-types-enabled"),
      isPlaceholder: this.#isKeyed ? placeholderTest(settings.get("unavailable.value.placeholder")) : undefined,
      onUnknown(field) {
        if (warned.size >= warnedFieldsMax || warned.has(field)) return;
        warned.add(field);
        logger.warn(
          { table: name, field },
          "a field has no column and is not stored; iceberg.tables.evolve-schema-enabled=true adds it",
        );
      },
    };
  }

  /** Reads the table from the catalog, if it exists. */
  async load(): Promise<void> {
    if (this.writer !== null) {
      await this.writer.table.load();
      return this.writer.renew();
    }
    const { config, connector: writer, settings } = this.#context;
    const properties = {
      ...optionsBelow(config, "iceberg.table.write-props."),
      ...optionsBelow(config, "iceberg.tables.write-props."),
    };
    const table = await Table.open(
      { name: this.name, branch: this.#option("commit-branch") || "main", writer, properties },
      this.#lake,
    );
    this.writer = table && new TableWriter(table);
    this.maintenance =
      table !== null && settings.get("iceberg.tables.maintenance-enabled") ? new Maintenance(table) : null;
  }

  async create(record: SinkRecord, change: Change, others: readonly unknown[]): Promise<void> {
    let lastId = 0;
    const struct = renumbered(wantedType(change, this.#rules, others), () => ++lastId) as Schema;
    // A record that will be refused must not decide the columns.
    rowConverter(struct, change.schema, { ...this.#rules, onUnknown() {} })(change.value);
    const keyIds = this.#isKeyed ? this.#keysFor(struct, record) : [];
    const keys = struct.fields.filter(({ id, type }) => keyIds.includes(id) && type !== "float" && type !== "double");
    const fields = struct.fields.map((field) => (keys.includes(field) ? { ...field, required: true } : field));
    const schema = {
      ...struct,
      "schema-id": 0,
      ...(keys.length === keyIds.length && { fields, "identifier-field-ids": keyIds }),
    };
    const properties = {
      ...newTableProperties,
      ...optionsBelow(this.#context.config, "iceberg.tables.auto-create-props."),
    };
    await this.#lake.catalog.create(this.name, {
      schema,
      "partition-spec": partitionSpec(this.#option("partition-by"), schema),
      properties,
    });
    const { offset, partition, topic } = record.original;
    this.#context.logger.info({ table: this.name, topic, partition, offset }, "the table begins with this record");
  }

  /** Returns a promise only if there is something to wait for. A DataError means that the record changed nothing. */
  apply(record: SinkRecord, change: Change, others: () => readonly unknown[]): Promise<void> | null {
    const writer = this.#writer;
    if (this.#isKeyed && this.#index === null) this.#useKeys(record);
    if (change.operation === "truncate") return writer.truncate();
    if (change.operation === "delete") {
      const key = this.#rows.keyOf(change.value === null ? keyIn(record) : change);
      if (headerOf(record, "__debezium.newkey") !== undefined) return this.#moveAway(key);
      writer.delete(key);
    } else {
      const row = this.#rows.rowOf(change);
      if (row === null) return this.#evolveFor(record, change, others);
      if (this.#isKeyed && row.includes(unchanged)) return this.#addPartial(record, row);
      writer.add(row);
    }
    return writer.isFull ? writer.write() : null;
  }

  async close(isIndexTrusted: boolean): Promise<void> {
    await this.maintenance?.stop();
    await this.#index?.close(isIndexTrusted);
  }

  get #writer(): TableWriter {
    assert(this.writer !== null, "only a table that exists gets records");
    return this.writer;
  }

  get #rows(): TableRows {
    const { metadata } = this.#writer;
    if (this.#converting?.metadata !== metadata)
      this.#converting = { metadata, rows: new TableRows(metadata, this.#rules, this.#keyIds) };
    return this.#converting.rows;
  }

  #option(name: string): string {
    return tableOption(this.#context.config, this.name, name);
  }

  #keysFor(schema: Schema, { key }: SinkRecord): readonly number[] {
    const { nameKey } = this.#rules;
    const named = this.#option("id-columns")
      .split(",")
      .map((name) => name.trim())
      .filter(Boolean);
    if (named.length === 0 && schema["identifier-field-ids"]?.length) return schema["identifier-field-ids"];
    const names = named.length === 0 && isFields(key) ? Object.keys(key) : named;
    const columnOf = (name: string) =>
      columnsOf(schema).find((one) => nameKey(one.name) === nameKey(name)) ?? columnNamed(schema, name, "key");
    if (names.length > 0) return names.map((name) => columnOf(name).id);
    throw new TableProblem(
      `upserts into ${this.name} need key columns, but the table has no identifier fields and the record's key has no fields; set iceberg.tables.default-id-columns`,
    );
  }

  #useKeys(record: SinkRecord): void {
    const writer = this.#writer;
    this.#keyIds = this.#keysFor(currentSchema(writer.metadata), record);
    this.#index = this.#lake.openIndex(writer.table.view.filePrefix);
    writer.useKeys(new KeyIndex(this.#index.store, this.#keyIds));
  }

  async #evolveFor(record: SinkRecord, change: Change, others: () => readonly unknown[]): Promise<void> {
    const plan = (metadata: TableMetadata) => this.#rows.evolved(metadata, change, others());
    if (plan(this.#writer.metadata) === null)
      throw new DataError("the value has fields for which no column can be made; give them one type");
    await this.#writer.evolve(plan);
    await this.apply(record, change, others);
  }

  async #valuesOf(key: Row): Promise<ReadonlyMap<number, unknown> | undefined> {
    const row = await this.#writer.rowOf(key);
    return row === null
      ? undefined
      : new Map(currentSchema(this.#writer.metadata).fields.map(({ id }, at) => [id, row[at]]));
  }

  async #moveAway(key: Row): Promise<void> {
    const values = await this.#valuesOf(key);
    if (values !== undefined) this.#moved.set(this.#writer.identityOf(key), values);
    this.#writer.delete(key);
  }

  async #addPartial(record: SinkRecord, row: Row): Promise<void> {
    const writer = this.#writer;
    const { fields } = currentSchema(writer.metadata);
    const header = headerOf(record, "__debezium.oldkey");
    const oldKey = header && this.#rows.keyOf(header);
    const former = oldKey && ((await this.#valuesOf(oldKey)) ?? this.#moved.get(writer.identityOf(oldKey)));
    if (former !== undefined)
      writer.add(row.map((value, at) => (value === unchanged ? (former.get(fields[at]!.id) ?? null) : value)));
    else if (await writer.hasFormer(row)) writer.add(row);
    else
      throw new DataError(
        `the field ${fields[row.indexOf(unchanged)]!.name} stands for an unchanged value, and the table has no former row; take a snapshot, or set REPLICA IDENTITY FULL`,
      );
    if (writer.isFull) await writer.write();
  }
}
