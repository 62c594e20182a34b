// Runs a connector for MySQL or MariaDB on one database of a server, without a worker, and rebuilds the database's tables
// from the records as a consumer would: the last record of each key counts.
import {
  type Config,
  type Position,
  RetriableError,
  type SourceConnector,
  type SourceRecord,
  type SourceTask,
} from "@blumfeld/connect";
import { startConnector } from "@blumfeld/connect/embedded";
import type { Connection } from "mysql2/promise";
import { expect } from "vitest";
import { silentLogger } from "../../../support/connect/connector-lab.ts";

export type Fields = Readonly<Record<string, unknown>>;
export interface Change {
  readonly op: string;
  readonly before: Fields | null;
  readonly after: Fields | null;
  readonly source: Fields;
}

export interface CaptureOptions {
  readonly connector: SourceConnector;
  readonly config: Config;
  readonly database: string;
  /** Opens a session in the database. */
  readonly connect: () => Promise<Connection>;
}

export class Capture {
  records: SourceRecord[] = [];
  /** The offset at which the next task begins. */
  offset: Position | null = null;
  readonly #options: CaptureOptions;
  #running: { readonly task: SourceTask; readonly stop: AbortController } | null = null;
  #marks = 0;

  constructor(options: CaptureOptions) {
    this.#options = options;
  }

  /** Runs statements in a session of their own, and returns the rows of the last one. */
  async sql(...statements: readonly string[]): Promise<Fields[]> {
    const connection = await this.#options.connect();
    try {
      let rows: unknown = [];
      for (const statement of statements) [rows] = await connection.query(statement);
      return rows as Fields[];
    } finally {
      await connection.end();
    }
  }

  /** Starts a new task at the last record's offset. */
  async restart(settings: Config = {}): Promise<void> {
    await this.stop();
    const { config, connector } = this.#options;
    const started = await startConnector(connector, { ...config, ...settings }, silentLogger);
    const stop = new AbortController();
    const task = await connector.startTask({
      connector: "test",
      task: 0,
      ...started.taskSettings({}),
      logger: silentLogger,
      signal: stop.signal,
      offsets: async () => [this.offset],
    });
    this.#running = { task, stop };
  }

  async stop(): Promise<void> {
    this.#running?.stop.abort();
    await this.#running?.task.close?.();
    this.#running = null;
  }

  get notice(): string | null {
    return this.#running!.task.report!().notice;
  }

  /** Polls until a new record is the wanted one. Rejects if the task fails. */
  async until(isWanted: (record: SourceRecord) => boolean): Promise<void> {
    if (this.#running === null) await this.restart();
    for (let isFound = false; !isFound;)
      try {
        const polled = await this.#running!.task.poll();
        this.records.push(...polled);
        this.offset = polled.at(-1)?.sourceOffset ?? this.offset;
        isFound = polled.some(isWanted);
      } catch (error) {
        if (!(error instanceof RetriableError)) throw error;
      }
  }

  /** Polls until the connector has read everything that has happened so far, and its snapshot has ended. */
  async catchUp(): Promise<void> {
    const id = ++this.#marks;
    await this.sql(`INSERT INTO zz_marks VALUES (${id})`);
    await this.until(({ topic, value }) => topic.endsWith(".zz_marks") && (value as Change | null)?.after?.id === id);
  }

  of(table: string): SourceRecord[] {
    return this.records.filter(({ topic }) => topic.endsWith(`.${this.#options.database}.${table}`));
  }

  /** The operation and the id of each record of a table, such as `d 1`. A tombstone has a hyphen. */
  shown(table: string): string[] {
    return this.of(table).map(({ key, value }) => `${(value as Change | null)?.op ?? "-"} ${(key as Fields).id}`);
  }

  rebuilt(table: string): Fields[] {
    const rows = new Map<string, Fields>();
    for (const { key, value } of this.of(table)) {
      const after = (value as Change | null)?.after ?? null;
      if (after === null) rows.delete(JSON.stringify(key));
      else rows.set(JSON.stringify(key), after);
    }
    return [...rows.values()].sort((one, other) => Number(one.id) - Number(other.id));
  }

  /** Catches up, and compares tables that have the column `id` with what the server has. */
  async expectEqual(...tables: readonly string[]): Promise<void> {
    await this.catchUp();
    for (const table of tables)
      expect(this.rebuilt(table), table).toEqual(await this.sql(`SELECT * FROM ${table} ORDER BY id LIMIT 100000`));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
