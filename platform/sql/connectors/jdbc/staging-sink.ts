// The sink of a table in PostgreSQL that is computed again. Until its first checkpoint it writes into a staging table.
// Then one transaction makes the table equal to that, so its readers, grants, indexes and views are not disturbed.
import { createHash } from "node:crypto";
import { parseTable, quoteName, quoteTable, type Session } from "@blumfeld/connectors/jdbc";
import { columnDefinition } from "../../catalog/remote/postgres-table.ts";
import type { RowKind } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import type { ConnectedTable, Sink, SinkHost } from "../connector.ts";
import type { JdbcTable } from "./jdbc-options.ts";

/** The first byte of a checkpoint whose rows are in a staging table. The name of that table follows. */
const mark = 1;

export interface StagingSinkOptions {
  readonly table: ConnectedTable;
  readonly options: JdbcTable;
  readonly host: SinkHost;
  /** Writes the table itself. */
  readonly sink: Sink;
  /** Makes a sink that writes the table with this name at once. */
  readonly sinkInto: (tableName: string) => Sink;
}

export class StagingSink implements Sink {
  readonly transaction = null;
  readonly #options: StagingSinkOptions;
  readonly #target: NonNullable<ReturnType<typeof parseTable>>;
  #staging: { readonly name: string; readonly sink: Sink } | null = null;
  #isPrepared = false;

  constructor(options: StagingSinkOptions) {
    this.#options = options;
    this.#target = parseTable(options.options.tableName, options.options.dialect)!;
  }

  get isStaging(): boolean {
    return this.#staging !== null;
  }

  get #current(): Sink {
    return this.#staging?.sink ?? this.#options.sink;
  }

  async open(prepared: Uint8Array | null): Promise<void> {
    if (prepared === null) await this.#beginStaging();
    else if (prepared[0] === mark) await this.#publish(Buffer.from(prepared.subarray(1)).toString());
    await this.#options.sink.open(prepared?.[0] === mark ? null : prepared);
  }

  onRow(kind: RowKind, row: Row): void {
    this.#current.onRow(kind, row);
  }

  onWatermark(): void {}

  onIdle(): void {}

  room(): Promise<void> | null {
    return this.#current.room();
  }

  async prepare(): Promise<Uint8Array | null> {
    const prepared = await this.#current.prepare();
    if (this.#staging === null) return prepared;
    this.#isPrepared = true;
    return Buffer.concat([Buffer.of(mark), Buffer.from(this.#staging.name)]);
  }

  async commit(): Promise<void> {
    const staging = this.#staging;
    if (staging === null) return this.#options.sink.commit();
    await this.#publish(staging.name);
    this.#staging = null;
    await staging.sink.close();
  }

  async close(): Promise<void> {
    const staging = this.#staging;
    await Promise.all([staging?.sink.close(), this.#options.sink.close()]);
    if (staging !== null && !this.#isPrepared)
      await this.#inSession((session) => session.run(`DROP TABLE IF EXISTS ${this.#quoted(staging.name)}`));
  }

  /** Each run has its own staging table, so a process that has lost its job cannot write into that of its successor. */
  async #beginStaging(): Promise<void> {
    const { host, options, sinkInto, table } = this.#options;
    const target = this.#quoted();
    const prefix = `blumfeld_staging_${createHash("sha256").update(target).digest("hex").slice(0, 16)}_`;
    const name = `${prefix}${Math.floor(host.random() * 2 ** 48).toString(16)}`;
    const { key, names } = this.#columns();
    await this.#inSession(async (session) => {
      const existing = (await session.columns(this.#target, target))?.map((column) => column.name);
      for (const column of table.columns.filter((each) => existing?.includes(each.name) === false))
        await session.run(`ALTER TABLE ${target} ADD COLUMN ${columnDefinition(column)}`);
      const tables = await session.tables({ catalogPattern: null, schemaPattern: null, types: ["TABLE"] });
      for (const left of tables.filter((each) => each.name.startsWith(prefix)))
        await session.run(`DROP TABLE IF EXISTS ${quoteTable({ ...left, catalog: null }, options.dialect)}`);
      await session.run(`CREATE TABLE ${this.#quoted(name)} AS SELECT ${names} FROM ${target} WITH NO DATA`);
      if (key.length > 0) await session.run(`ALTER TABLE ${this.#quoted(name)} ADD PRIMARY KEY (${key})`);
    });
    this.#staging = { name, sink: sinkInto(this.#quoted(name)) };
    await this.#staging.sink.open(null);
  }

  /** The same transaction drops the staging table. So if that is missing, its rows were published already. */
  #publish(name: string): Promise<void> {
    const staging = this.#quoted(name);
    return this.#inSession(async (session) => {
      if ((await session.columns({ ...this.#target, name }, staging)) === null) return;
      for (const statement of ["BEGIN", ...this.#copying(staging), `DROP TABLE ${staging}`, "COMMIT"])
        await session.run(statement);
    });
  }

  /** A row whose key stays is not deleted, because other tables may refer to it, and it may have further columns. */
  #copying(staging: string): string[] {
    const target = this.#quoted();
    const { key, names } = this.#columns();
    const insert = `INSERT INTO ${target} AS former (${names}) SELECT ${names} FROM ${staging}`;
    if (key.length === 0) return [`DELETE FROM ${target}`, insert];
    const of = (table: string, columns: readonly string[]) => `ROW(${columns.map((name) => `${table}.${name}`)})`;
    const sameKey = key.map((name) => `staged.${name} = former.${name}`).join(" AND ");
    const assignments = names.map((name) => `${name} = excluded.${name}`);
    return [
      `ANALYZE ${staging}`,
      `DELETE FROM ${target} AS former WHERE NOT EXISTS (SELECT 1 FROM ${staging} AS staged WHERE ${sameKey})`,
      // Texts are compared, because some types have no equality.
      `${insert} ON CONFLICT (${key}) DO UPDATE SET ${assignments} WHERE ${of("former", names)}::text <> ${of("excluded", names)}::text`,
    ];
  }

  #columns(): { readonly names: readonly string[]; readonly key: readonly string[] } {
    const { options, table } = this.#options;
    const names = table.columns.map(({ name }) => quoteName(name, options.dialect, "always"));
    return { names, key: table.primaryKey.map((at) => names[at]!) };
  }

  /** The table itself, or another one in its schema. */
  #quoted(name = this.#target.name): string {
    return quoteTable({ ...this.#target, name }, this.#options.options.dialect);
  }

  async #inSession(use: (session: Session) => Promise<unknown>): Promise<void> {
    const session = await this.#options.options.dialect.connect();
    try {
      await use(session);
    } finally {
      await session.close();
    }
  }
}
