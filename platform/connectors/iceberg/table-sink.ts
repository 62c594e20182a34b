// Applies records to one Iceberg table: creates it, changes its schema, and writes or deletes rows. `hooks` lets it
// commit the earlier records, and see the values of the records around the present one, which help to infer types. To
// evolve the schema is to add or widen columns. To retype or reshape is to rewrite all rows for other columns.
import { isDeepStrictEqual } from "node:util";
import { DataError, type SinkRecord, type SinkTaskContext } from "@blumfeld/connect";
import { assert, RecentMap } from "@blumfeld/core/base";
import {
  areFilled,
  type Column,
  columnsOf,
  currentSchema,
  expiryProperty,
  type Field,
  followRollback,
  isOwnTable,
  KeyIndex,
  Maintenance,
  mayExpire,
  nextSchemaId,
  partitionSpec,
  type Reshaping,
  type Row,
  reshape,
  type Schema,
  selected,
  Table,
  type TableMetadata,
  TableWriter,
  type Type,
  unchanged,
} from "@blumfeld/iceberg";
import { unlessFullHarms } from "../base/full-identity.ts";
import { resyncIdOf } from "../base/log-position.ts";
import { ColumnRetyper, type RetypedTable } from "./column-retyper.ts";
import { FallbackNotice } from "./fallback-notice.ts";
import { ResentRows } from "./follow/resent-rows.ts";
import type { IndexStore } from "./index-store.ts";
import { type Lake, propertiesOfNewTable } from "./lake.ts";
import type { Change } from "./records/change.ts";
import type { DecodedJson } from "./records/decoded-json.ts";
import { JsonRows } from "./records/json-rows.ts";
import { firstSchema, renewedSchema, withIdentifiers } from "./records/new-schemas.ts";
import { rowConverter } from "./records/row-converter.ts";
import { TableRows, type TableRules } from "./records/table-rows.ts";
import { isKeyed, optionsBelow, type sinkSettings, tableOption } from "./settings.ts";
import { TableDamage } from "./table-damage.ts";
import { TableKey } from "./table-key.ts";
import { tableRules } from "./table-rules.ts";

export type Context = SinkTaskContext<typeof sinkSettings>;

/** What the task offers while one record is applied. */
export interface TaskHooks {
  /** The values of the records around it. */
  samples(): readonly unknown[];
  /** Commits the records before it to the table. */
  commit(): Promise<void>;
}

export interface Handling {
  /** Whether later changes were applied already, which may have given columns other types. */
  readonly isLate?: boolean;
  readonly onGuess?: RetypedTable["onGuess"] | undefined;
}

/** A lenient conversion lets a column take values of another kind, such as a number as a string. */
type ConversionMode = "strict" | "lenient";

const headerOf = ({ headers }: SinkRecord, wanted: string) => headers.find(({ name }) => name === wanted);

export class TableSink {
  readonly name: string;
  /** Null while the table does not exist. */
  writer: TableWriter | null = null;
  maintenance: Maintenance | null = null;
  readonly rules: TableRules;
  readonly damage: TableDamage;
  readonly #context: Context;
  readonly #lake: Lake;
  readonly #isKeyed: boolean;
  readonly #key: TableKey;
  readonly #retyper: ColumnRetyper;
  readonly #fallbackNotice: FallbackNotice;
  /**
   * The values of the rows that were deleted for a change of their key. Such a change is a deletion and an insertion,
   * and the insertion lacks the large values.
   */
  readonly #rowsDeletedForKeyChange = new RecentMap<string, ReadonlyMap<number, unknown>>(100);
  #resentRows = new ResentRows();
  #index: IndexStore | null = null;
  /** Null until a record needs them, and again when they may have changed. */
  #keyIds: readonly number[] | null = null;
  #converting: { readonly metadata: TableMetadata; readonly strict: TableRows; lenient?: TableRows } | null = null;
  /** Null until the worker offers JSON. */
  #decoding: { readonly metadata: TableMetadata; readonly rows: JsonRows } | null = null;

  constructor(name: string, context: Context, lake: Lake) {
    this.name = name;
    this.rules = tableRules(name, context);
    this.damage = new TableDamage(name, context);
    this.#context = context;
    this.#lake = lake;
    this.#isKeyed = isKeyed(context.settings);
    this.#key = new TableKey(name, this.#option("id-columns"), this.rules.nameKey);
    this.#retyper = new ColumnRetyper(this.rules);
    this.#fallbackNotice = new FallbackNotice(name, this.rules, context.notices);
  }

  get metadata(): TableMetadata {
    return this.#writer.metadata;
  }

  /** Whether the table has data files or uncommitted changes. So it may also be true if all rows were deleted. */
  get hasRows(): boolean {
    const { hasChanges = false, table } = this.writer ?? {};
    const head = table?.view.head;
    return hasChanges || (head !== undefined && head.summary?.["total-data-files"] !== "0");
  }

  /**
   * Whether a sink has created the table, and so has chosen its key and its types. A table without rows counts too if
   * it has the expiry property that the sink gives to new tables.
   */
  get isOwn(): boolean {
    const { properties } = this.metadata;
    return isOwnTable(properties) || (properties[expiryProperty] === "true" && !this.hasRows);
  }

  /** Whether the table lacks a file, and no truncate has begun to rebuild it. */
  get isHalted(): boolean {
    return this.damage.location !== null && !this.#writer.isTruncating;
  }

  /** Resolves with whether the table is newly found to lack a manifest, or the file `suspect`. */
  async findDamage(suspect: string): Promise<boolean> {
    return this.writer !== null && this.damage.location === null && this.damage.check(this.writer.table, suspect);
  }

  /** Checks a halted table again. Resolves with whether it is whole, and otherwise raises its notice. */
  async recover(): Promise<boolean> {
    const isDamaged = await this.damage.check(this.#writer.table);
    await (isDamaged ? this.damage.announce() : this.damage.end());
    return !isDamaged;
  }

  get hasNamedKey(): boolean {
    return this.#key.isNamed;
  }

  /** The names of the key columns. The list is empty until `useKeys` has found them. */
  get keyNames(): string[] {
    return columnsOf(currentSchema(this.metadata)).flatMap(({ id, name }) => (this.#keyIds?.includes(id) ? name : []));
  }

  /** The identity of the key that was written or deleted last. */
  get lastKey(): string {
    return this.#writer.lastKey;
  }

  /**
   * Reads the table again after all that was not committed was dropped. If somebody has rolled the table back to before
   * a reshape, `followRollback` restores the schema of that time.
   */
  async reset(): Promise<void> {
    this.#resentRows = new ResentRows();
    this.#dropKeys();
    await this.load();
    if (this.writer === null) return;
    await followRollback(this.writer.table);
    this.writer.renew();
  }

  /**
   * Reads the table from the catalog, if it exists. The first time, it creates the table's writer and its maintenance,
   * which merges files and expires snapshots. Later it only gives the writer the newest metadata.
   */
  async load(): Promise<void> {
    if (this.writer !== null) {
      await this.writer.table.load();
      return this.writer.renew();
    }
    const { config, connector, settings } = this.#context;
    const properties = {
      ...optionsBelow(config, "iceberg.table.write-props."),
      ...optionsBelow(config, "iceberg.tables.write-props."),
    };
    const table = await Table.open(
      { name: this.name, branch: this.#option("commit-branch") || "main", writer: connector, properties },
      this.#lake,
    );
    if (table === null) return;
    this.writer = new TableWriter(table);
    if (!settings.get("iceberg.tables.maintenance-enabled")) return;
    // Maintenance is on by default. Setting it explicitly also allows expiry in tables that the sink has not created.
    const isAsked = config["iceberg.tables.maintenance-enabled"] !== undefined;
    this.maintenance = new Maintenance(table, (view) => mayExpire(view, isAsked));
  }

  /**
   * Creates the table with the columns that its first record needs. `samples` are the values of the records around that.
   */
  async create(record: SinkRecord, change: Change, samples: readonly unknown[]): Promise<void> {
    const partitionBy = this.#option("partition-by");
    const struct = firstSchema(change, this.rules, samples, partitionBy);
    // This conversion throws for a record that would be refused, because such a record must not decide the columns.
    const convert = rowConverter(struct, change.schema, { ...this.rules, keepsEmptyLists: false, onUnknown() {} });
    convert(change.value);
    const schema = withIdentifiers(struct, this.#isKeyed ? this.#key.idsIn(struct, change) : []);
    await this.#fallbackNotice.announce(schema, change, null);
    await this.#lake.catalog.create(this.name, {
      schema,
      "partition-spec": partitionSpec(partitionBy, schema),
      properties: propertiesOfNewTable(optionsBelow(this.#context.config, "iceberg.tables.auto-create-props.")),
    });
    const { offset, partition, topic } = record.original;
    this.#context.logger.info({ table: this.name, topic, partition, offset }, "the table begins with this record");
  }

  /** Decodes a JSON value straight into the table's columns. Null if it has to be parsed. */
  decode(bytes: Buffer): DecodedJson | null {
    return this.writer === null ? null : this.#jsonRows.decode(bytes);
  }

  /**
   * Writes or deletes the record's row, and changes the table's schema if it has to. Returns a promise only if there is
   * something to wait for. A DataError means that the record changed no row.
   */
  apply(record: SinkRecord, change: Change, hooks: TaskHooks, handling: Handling = {}): Promise<void> | null {
    const { notices } = this.#context;
    const resent =
      this.#isKeyed || record.headers.length === 0 ? null : this.#resentRows.noticeOf(record, change, this);
    if (resent !== null && notices !== undefined)
      return notices.raise(resent).then(() => this.apply(record, change, hooks, handling) ?? undefined);
    try {
      const work = this.#applyWithoutRetyping(record, change, hooks, "strict");
      return work?.catch((error: unknown) => this.#retypeAndApply(error, record, change, hooks, handling)) ?? null;
    } catch (error) {
      return this.#retypeAndApply(error, record, change, hooks, handling);
    }
  }

  /** Deletes all rows except those of the keys with these identities. */
  truncate(kept: readonly string[]): Promise<void> {
    this.#retyper.forgetFailures();
    return this.#writer.truncate(kept);
  }

  /** Finds the key columns, unless they are known. `former`: the fields that the records' key has had until now. */
  useKeys(change: Change, former?: readonly string[]): void {
    if (this.#keyIds === null) this.#setKeys(this.#key.idsIn(currentSchema(this.metadata), change, former));
  }

  /** Returns the change's key as a string, which is equal for equal keys. */
  identityOf(change: Change): string {
    return this.#writer.identityOf(this.#keyOf(change));
  }

  /** Whether the table's key has these columns, and maybe others. */
  coversKey(names: readonly string[]): boolean {
    const schema = currentSchema(this.metadata);
    return names.every((name) => this.#keyIds?.includes(this.#key.columnOf(schema, name)?.id ?? -1));
  }

  /** Whether the table's key has exactly these columns. */
  hasKey(names: readonly string[]): boolean {
    return names.length === this.#keyIds?.length && this.coversKey(names);
  }

  /**
   * Makes these columns the table's key, after committing the records so far. Resolves with null, or with the reason
   * why that is impossible: a column is missing, or a row has a null in one. `refused` remembers the second case, so
   * that the table is not scanned again.
   */
  async changeKey(names: readonly string[], hooks: TaskHooks): Promise<string | null> {
    const schema = currentSchema(this.metadata);
    const columns: Column[] = [];
    for (const name of names) {
      const column = this.#key.columnOf(schema, name);
      if (column === undefined) return `the table's rows lack the column ${name}`;
      columns.push(column);
    }
    const ids = columns.map(({ id }) => id);
    const optional = columns.filter(({ required }) => !required);
    const obstacle = `some rows have no value in ${optional.map(({ name }) => name).join(" or ")}`;
    if (this.#key.refused.has(String(ids))) return obstacle;
    await hooks.commit();
    const { table } = this.#writer;
    if (optional.length > 0 && !(await areFilled(table.view, selected(schema, ids)))) {
      this.#key.refused.add(String(ids));
      return obstacle;
    }
    // Iceberg's identifier fields must be required, but an optional column has to stay optional, because older
    // snapshots may have nulls in it. Such a key is not declared in the schema, and is stored only with the topic's
    // offsets.
    await this.#writer.evolve((metadata) => {
      const { "identifier-field-ids": _, ...current } = currentSchema(metadata);
      const next = optional.length === 0 ? withIdentifiers(current, ids) : current;
      return { ...next, "schema-id": nextSchemaId(metadata) };
    });
    this.#setKeys(ids);
    return null;
  }

  /**
   * Gives an empty table the columns of this row, unless its schema may not evolve or is right already. The key columns
   * are those that the settings name, or else `keyNames`, or else the table's present identifier fields.
   */
  async renew(change: Change, keyNames: readonly string[] | null, hooks: TaskHooks): Promise<void> {
    if (!this.rules.isEvolving) return;
    this.#key.refused.clear();
    const schemaFor = (metadata: TableMetadata): Schema => {
      const struct = renewedSchema(metadata, change, this.rules, hooks.samples());
      const names = this.#key.isNamed ? this.#key.named : (keyNames ?? this.#key.identifiers(currentSchema(metadata)));
      const ids = names.map((name) => this.#key.columnOf(struct, name)?.id);
      const missing = names[ids.indexOf(undefined)];
      if (missing !== undefined) throw new DataError(`the rows lack the key column ${missing}; name other key columns`);
      return withIdentifiers(struct, ids as number[]);
    };
    const columnsAndKey = (schema: Schema) => [schema.fields, schema["identifier-field-ids"] ?? []];
    if (isDeepStrictEqual(columnsAndKey(schemaFor(this.metadata)), columnsAndKey(currentSchema(this.metadata)))) return;
    // `convert` is never called, because the table has no rows.
    await this.#reshape(
      change,
      hooks,
      (metadata) => ({ schema: schemaFor(metadata), convert: () => undefined }),
      keyNames,
    );
  }

  /**
   * Gives a column another type, and converts its stored values. Resolves with whether that has succeeded. `onGuess` is
   * called if the database may have converted its own values differently.
   */
  retype(column: Field, type: Type, change: Change, hooks: TaskHooks, onGuess: () => void): Promise<boolean> {
    return this.#retyper.retype(this.#viewForRetyper(change, hooks, onGuess), column, type);
  }

  async close(isIndexTrusted: boolean): Promise<void> {
    await this.maintenance?.stop();
    await this.#index?.close(isIndexTrusted);
  }

  get #writer(): TableWriter {
    assert(this.writer !== null, "only a table that exists gets records");
    return this.writer;
  }

  /** The converter of values to rows for the table's present metadata. It is made again when that changes. */
  get #rows(): TableRows {
    const { metadata } = this.#writer;
    if (this.#converting?.metadata !== metadata)
      this.#converting = { metadata, strict: new TableRows(metadata, this.rules, this.#keyIds ?? []) };
    return this.#converting.strict;
  }

  /**
   * The JSON decoder for the writer's present schema. Each commit brings other metadata, but only another schema is
   * worth compiling a decoder.
   */
  get #jsonRows(): JsonRows {
    const { metadata } = this.#writer;
    if (this.#decoding?.metadata === metadata) return this.#decoding.rows;
    const schema = currentSchema(metadata);
    const former = this.#decoding?.rows;
    const isSame = former !== undefined && isDeepStrictEqual(former.schema.fields, schema.fields);
    this.#decoding = { metadata, rows: isSame ? former : new JsonRows(schema, this.rules, this.#isKeyed) };
    return this.#decoding.rows;
  }

  /** Like `#rows`, the converter of values to rows, but it also takes values of another kind, such as 7 as a string. */
  get #lenientRows(): TableRows {
    const rows = this.#rows;
    assert(this.#converting !== null, "the strict converter was just made");
    this.#converting.lenient ??= rows.lenient();
    return this.#converting.lenient;
  }

  #option(name: string): string {
    return tableOption(this.#context.config, this.name, name);
  }

  /** Switches the writer to upserts by these columns, with the index on disk that finds each key's present row. */
  #setKeys(keyIds: readonly number[]): void {
    const writer = this.#writer;
    this.#keyIds = keyIds;
    this.#converting = null;
    this.#index ??= this.#lake.openIndex(writer.table.view.filePrefix);
    writer.useKeys(new KeyIndex(this.#index.store, keyIds));
  }

  #dropKeys(): void {
    this.#keyIds = null;
    this.writer?.dropKeys();
  }

  /** The key of a change: from its row or, if it has none, from the record's key. */
  #keyOf(change: Change): Row {
    return this.#rows.keyOf(change.value === null ? change.key : change);
  }

  /**
   * Applies a change, and evolves the schema if it needs new or wider columns. Throws a DataError if the change does
   * not fit even so. If `mode` is "lenient", columns also take values of another kind, such as a number as a string.
   * Returns a promise only if there is something to wait for.
   */
  #applyWithoutRetyping(
    record: SinkRecord,
    change: Change,
    hooks: TaskHooks,
    mode: ConversionMode,
  ): Promise<void> | null {
    const isLenient = mode === "lenient";
    const writer = this.#writer;
    // JSON that was decoded straight into the table's columns takes a fast path, if that decoding is still valid.
    const json = change.json === undefined || isLenient ? null : this.#jsonRows.renewed(change.json);
    if (json !== null) {
      if (this.#isKeyed) writer.add(this.#rows.withKey(json.toRow()));
      else writer.addDecoded(json);
    } else if (change.operation === "delete") {
      const key = this.#keyOf(change);
      // Debezium sends a change of a row's key as a deletion with this header, followed by an insertion.
      if (headerOf(record, "__debezium.newkey") !== undefined) return this.#deleteForKeyChange(key);
      writer.delete(key);
    } else {
      const row = (isLenient ? this.#lenientRows : this.#rows).rowOf(change);
      if (row === null) return this.#evolveFor(record, change, hooks, mode);
      // The source omits large values that an update has not changed, so they must come from the former row.
      if (this.#isKeyed && row.includes(unchanged)) return this.#addPartial(record, row);
      writer.add(row);
      // The decoder learns the fields that have no column, so that the next such record can take the fast path.
      if (this.#decoding !== null && change.kind === "plain") this.#jsonRows.learn(change.value);
    }
    return writer.isFull ? writer.write() : null;
  }

  /**
   * Tries a change again that did not fit, after giving columns other types where the settings allow that. Otherwise it
   * throws `error` again. There are four reasons to try:
   *
   * - A column of numbers or times may be fitted to its values.
   * - A column may be widened, or as a last resort become a string.
   * - A list column that has had only empty lists, and was taken for strings, may get the type of its first element.
   * - A late change, from before others that were applied already, may have the columns' former types.
   */
  async #retypeAndApply(error: unknown, record: SinkRecord, change: Change, hooks: TaskHooks, handling: Handling) {
    if (!(error instanceof DataError) || change.operation !== "write" || !this.rules.isEvolving) throw error;
    const { settings } = this.#context;
    const { kind, schema } = change;
    const mayUseStrings = this.#mayFallBackToStrings(change);
    const mayWiden = mayUseStrings || (kind === "plain" && settings.get("iceberg.tables.json-types-enabled"));
    const mayTypeEmptyLists = this.rules.keepsEmptyLists === true && schema === null;
    const mayFit = this.rules.isFitting === true;
    if (!mayFit && !mayWiden && !mayTypeEmptyLists && !handling.isLate) throw error;
    if (mayFit) await this.#retyper.fitTo(() => this.#viewForRetyper(change, hooks), change);
    // A list of strings is a guess only in a table that the sink has created. In any other, a person has chosen that
    // type.
    if (mayTypeEmptyLists && this.isOwn)
      await this.#retyper.typeEmptyLists(this.#viewForRetyper(change, hooks), change, hooks.samples());
    if (mayWiden) {
      const table = this.#viewForRetyper(change, hooks, handling.onGuess);
      await this.#retyper.widenFor(table, change, hooks.samples(), mayUseStrings);
    }
    const isLenient = mayUseStrings || mayTypeEmptyLists || handling.isLate === true;
    await this.#applyWithoutRetyping(record, change, hooks, isLenient ? "lenient" : "strict");
  }

  /**
   * Whether a column that cannot hold this change's value may become a column of strings. A change's `kind` is "row" if
   * it comes from a database's table, "document" if it comes from MongoDB, and otherwise "plain".
   */
  #mayFallBackToStrings({ kind, schema }: Change): boolean {
    if (!this.#isKeyed || !this.#context.settings.get("iceberg.tables.follow-source-enabled")) return false;
    if (kind === "document") return true;
    // A database's row with a schema says exactly which type the column needs.
    if (kind === "row") return schema === null;
    // In plain JSON without a schema, one stray value must not turn a whole column into strings.
    return schema !== null;
  }

  /**
   * The view of this table that `ColumnRetyper` needs to change a column's type while this change is applied. Only a
   * database's row may retype a key column. `onGuess` is told if stored values are converted in a way that the database
   * may have done differently.
   */
  #viewForRetyper(change: Change, hooks: TaskHooks, onGuess: RetypedTable["onGuess"] = () => {}): RetypedTable {
    const keyIds = this.#keyIds ?? [];
    const reshape = (plan: (metadata: TableMetadata) => Reshaping | null) =>
      this.#reshape(change, hooks, plan, this.keyNames);
    return { metadata: this.metadata, keyIds, mayChangeKey: change.kind === "row", reshape, onGuess };
  }

  /**
   * Commits the waiting records, rewrites the table as `plan` says, and finds the key columns again, whose ids may have
   * changed. Resolves with whether the table was rewritten.
   */
  async #reshape(
    change: Change,
    hooks: TaskHooks,
    plan: (metadata: TableMetadata) => Reshaping | null,
    keyNames: readonly string[] | null,
  ): Promise<boolean> {
    await hooks.commit();
    const writer = this.#writer;
    const planned = plan(writer.metadata);
    if (planned !== null) await this.#fallbackNotice.announce(planned.schema, change, currentSchema(writer.metadata));
    const isDone = await reshape(writer.table, plan);
    if (isDone) this.#context.logger.info({ table: this.name }, "the table was written again with other columns");
    this.#dropKeys();
    writer.renew();
    if (this.#isKeyed) this.useKeys(change, keyNames ?? undefined);
    await this.#fallbackNotice.settle(currentSchema(writer.metadata), change);
    return isDone;
  }

  /** Evolves the table's schema for a change, and then applies it. */
  async #evolveFor(record: SinkRecord, change: Change, hooks: TaskHooks, mode: ConversionMode): Promise<void> {
    const rows = mode === "lenient" ? this.#lenientRows : this.#rows;
    const plan = (metadata: TableMetadata) => rows.evolved(metadata, change, hooks.samples());
    const planned = plan(this.#writer.metadata);
    if (planned === null)
      throw new DataError("the value has fields for which no column can be made; give them one type");
    // A new column is hidden from readers only after the first commit of its resync.
    if (this.#writer.isTruncating && resyncIdOf(record) !== null) await hooks.commit();
    await this.#fallbackNotice.announce(planned, change, currentSchema(this.metadata));
    await this.#writer.evolve(plan);
    await this.#applyWithoutRetyping(record, change, hooks, mode);
  }

  /** The values of a key's present row, by column id. Undefined if it has none. */
  async #valuesOf(key: Row): Promise<ReadonlyMap<number, unknown> | undefined> {
    const row = await this.#writer.rowOf(key);
    return row === null
      ? undefined
      : new Map(currentSchema(this.#writer.metadata).fields.map(({ id }, at) => [id, row[at]]));
  }

  /** Deletes a row whose key changes, and keeps its values for the insertion that follows. */
  async #deleteForKeyChange(key: Row): Promise<void> {
    const values = await this.#valuesOf(key);
    if (values !== undefined) this.#rowsDeletedForKeyChange.set(this.#writer.identityOf(key), values);
    this.#writer.delete(key);
  }

  /**
   * Writes a row in which the source has omitted large values that did not change, marked as `unchanged`. If the row's
   * key has changed, they come from the old key's row, which is remembered if it was deleted already. Otherwise the
   * writer takes them from this key's former row. Throws a DataError if there is none.
   */
  async #addPartial(record: SinkRecord, row: Row): Promise<void> {
    const writer = this.#writer;
    const { fields } = currentSchema(writer.metadata);
    const oldKeyHeader = headerOf(record, "__debezium.oldkey");
    const oldKey = oldKeyHeader && this.#rows.keyOf(oldKeyHeader);
    const oldKeyValues =
      oldKey && ((await this.#valuesOf(oldKey)) ?? this.#rowsDeletedForKeyChange.get(writer.identityOf(oldKey)));
    if (oldKeyValues !== undefined)
      writer.add(row.map((value, at) => (value === unchanged ? (oldKeyValues.get(fields[at]!.id) ?? null) : value)));
    else {
      const hasFormer = await writer.hasFormer(row);
      if (!hasFormer)
        throw new DataError(
          `the field ${fields[row.indexOf(unchanged)]!.name} stands for an unchanged value, and the table has no former row; take a snapshot, or set REPLICA IDENTITY FULL on the source's table, ${unlessFullHarms}`,
        );
      writer.add(row);
    }
    if (writer.isFull) await writer.write();
  }
}
