// A topic of the changes of a PostgreSQL table, whose columns and key a test alters, with a sink that follows it.
import { type Config, type Schema, schemaOf, struct } from "@blumfeld/connect";
import { resyncHeader } from "../../base/log-position.ts";
import { pendingRows, resyncRowsHeader } from "../../base/resync-end.ts";
import { SinkLab, upserts, type Worker } from "./sink-lab.ts";

export const int = schemaOf("int32");
export const text = schemaOf("string", { isOptional: true });
export const evolving = { ...upserts, "iceberg.tables.evolve-schema-enabled": "true", "errors.tolerance": "all" };
export const following = { ...evolving, "iceberg.tables.follow-source-enabled": "true" };

type Values = Readonly<Record<string, unknown>>;

export interface Where {
  readonly partition?: number;
  /** Default: one more than that of the last change. */
  readonly lsn?: number;
  readonly reading?: string;
  /** The value of the header that marks both ends of a resync. */
  readonly rows?: string | undefined;
}

export class ChangeLab extends SinkLab {
  hasSchemas = true;
  #lsn = 0;
  #schema: Schema | null = null;
  #keySchema: Schema | null = null;

  constructor(partitionCount = 1) {
    super();
    this.partitionCount = partitionCount;
    this.alter({ id: int, note: text });
  }

  alter(columns: Readonly<Record<string, Schema>>, key: readonly string[] = ["id"]): void {
    this.#schema = struct({ after: struct(columns, { isOptional: true }) });
    this.#keySchema = struct(Object.fromEntries(key.map((name) => [name, columns[name]!])), { name: "orders.Key" });
  }

  /** A deletion is followed by its tombstone. */
  change(op: string, row: Values | null, { lsn = ++this.#lsn, partition = 0, reading, rows }: Where = {}): void {
    const source = { connector: "postgresql", name: "shop", db: "db", schema: "public", table: "orders", lsn };
    const names = this.#keySchema!.fields!.map(({ name }) => name);
    const key = row === null || names.length === 0 ? null : Object.fromEntries(names.map((name) => [name, row[name]]));
    const headers = reading === undefined ? [] : [{ name: resyncHeader, schema: null, value: reading }];
    if (rows !== undefined) headers.push({ name: resyncRowsHeader, schema: null, value: rows });
    const common = { partition, key, keySchema: key && this.hasSchemas ? this.#keySchema : null, headers };
    const value = { op, source, before: op === "d" ? row : null, after: op === "d" ? null : row };
    this.produce(value, { ...common, valueSchema: this.hasSchemas ? this.#schema : null });
    if (op === "d") this.produce(null, common);
  }

  /** Sends a truncate to every partition. */
  truncate(reading?: string, rows?: string): number {
    const lsn = ++this.#lsn;
    for (let partition = 0; partition < this.partitionCount; partition++)
      this.change("t", null, { lsn, partition, rows, ...(reading && { reading }) });
    return lsn;
  }

  /** Sends a resync without its last row, and returns the function that sends that to the first partition. */
  beginResync(reading: string, rows: readonly Values[]): (last: Values) => void {
    const lsn = this.truncate(reading, pendingRows);
    for (const [at, row] of rows.entries())
      this.change("r", row, { lsn, partition: (at + 1) % this.partitionCount, reading });
    return (last) => this.change("r", last, { lsn, reading, rows: String(rows.length + 1) });
  }

  /** Sends a resync whose end is not marked, as release 0.4 does. */
  resync(reading: string, rows: readonly Values[]): void {
    const lsn = this.truncate(reading);
    for (const [at, row] of rows.entries())
      this.change("r", row, { lsn, partition: at % this.partitionCount, reading });
  }

  follow(config: Config = following): Promise<Worker> {
    return this.start(config, [...Array(this.partitionCount).keys()]);
  }

  /** Lets a new task, which has no index, take all records. Returns the rows then, such as `1,a 2,b`. */
  async table(config: Config = following): Promise<string> {
    const worker = await this.follow(config);
    await worker.catchUp();
    await worker.stop();
    return this.shown();
  }

  async shown(): Promise<string> {
    return (await this.rows()).map(String).sort().join(" ");
  }
}
