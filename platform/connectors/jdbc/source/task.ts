// A task of the JDBC source. Reads its tables in turn over one connection. Each table is queried again `poll.interval.ms` after its last row.

import {
  type Position,
  RetriableError,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
} from "@blumfeld/connect";
import { isUnavailable, sleep } from "@blumfeld/core/base";
import { utc } from "@blumfeld/core/java";
import { systemTimers } from "@blumfeld/host/process";
import { earliestMs } from "../../base/earliest.ts";
import { zoneOf } from "../base/instant.ts";
import { parseTables, type TableName } from "../base/table-name.ts";
import { DatabaseError, type Dialect, type Session } from "../dialect/dialect.ts";
import { dialectFor } from "../dialect/dialects.ts";
import { quoteNamesOf } from "../settings.ts";
import { queryPartition, readOffset, tablePartitions } from "./offsets.ts";
import { queryOf, type sourceSettings } from "./settings.ts";
import { readDelayMs, TableReader } from "./table-reader.ts";
import { tablesSetting } from "./tables.ts";

type Context = SourceTaskContext<typeof sourceSettings>;

const waitMsMax = 1000;

interface Turn {
  readonly reader: TableReader;
  /** When the table must be read next, on the clock of `performance.now()`. */
  dueMs: number;
}

export async function startSourceTask(context: Context): Promise<SourceTask> {
  const { config, settings } = context;
  const dialect = dialectFor(config, context.logger);
  const tables = queryOf(settings) === "" ? parseTables(config[tablesSetting] ?? "", dialect) : [null];
  const readers = await Promise.all(tables.map((table) => makeReader(context, dialect, table)));
  return new JdbcSourceTask(context, dialect, readers);
}

async function makeReader(context: Context, dialect: Dialect, table: TableName | null): Promise<TableReader> {
  const { logger, settings } = context;
  const partitions: readonly Position[] = table === null ? [queryPartition] : tablePartitions(table);
  const stored = (await context.offsets(partitions)).find(
    (offset) => offset !== null && Object.keys(offset).length > 0,
  );
  return new TableReader({
    dialect,
    settings,
    zone: zoneOf(settings.get("db.timezone")) ?? utc,
    quoteNames: quoteNamesOf(settings.get("quote.sql.identifiers")),
    table,
    partition: partitions[0]!,
    progress: stored === undefined ? null : readOffset(stored),
    logger,
  });
}

class JdbcSourceTask implements SourceTask {
  readonly peer: string;
  readonly #context: Context;
  readonly #dialect: Dialect;
  readonly #turns: Turn[];
  #session: Session | null = null;

  constructor(context: Context, dialect: Dialect, readers: readonly TableReader[]) {
    this.#context = context;
    this.#dialect = dialect;
    this.peer = dialect.address;
    this.#turns = readers.map((reader) => ({ reader, dueMs: 0 }));
  }

  async poll(): Promise<readonly SourceRecord[]> {
    const { settings, signal } = this.#context;
    // A connection can have only one open query result. So read the open result to its end before another table is queried.
    const next = this.#turns.find(({ reader }) => reader.isReading) ?? this.#turns[0];
    const waitMs = next === undefined ? waitMsMax : next.reader.isReading ? 0 : next.dueMs - performance.now();
    if (waitMs > 0) {
      await sleep(systemTimers, Math.min(waitMs, waitMsMax), signal);
      return [];
    }
    const { reader } = next!;
    const records = await this.#read(reader);
    if (!reader.isReading) {
      next!.dueMs = performance.now() + settings.get("poll.interval.ms");
      this.#turns.push(...this.#turns.splice(this.#turns.indexOf(next!), 1));
    }
    return records;
  }

  get pollIntervalMs(): number {
    const { settings } = this.#context;
    return settings.get("poll.interval.ms") + readDelayMs(settings);
  }

  completeUpToMs(): number | null {
    return earliestMs(this.#turns.map(({ reader }) => reader.completeUpToMs));
  }

  async #read(reader: TableReader): Promise<SourceRecord[]> {
    try {
      if (this.#session === null) {
        this.#session = await this.#dialect.connect("source");
        // The user's query may delete what it returns, or call a function that writes.
        if (this.#context.isDryRun === true) await this.#session.run(this.#dialect.readOnly);
      }
      return await reader.read(this.#session);
    } catch (error) {
      reader.forget();
      await this.#disconnect();
      if (error instanceof DatabaseError && isUnavailable(error))
        throw new RetriableError(`cannot read ${reader.name} now: ${error.message}`, { cause: error });
      throw error;
    }
  }

  async #disconnect(): Promise<void> {
    const session = this.#session;
    this.#session = null;
    await session?.close();
  }

  async close(): Promise<void> {
    await this.#disconnect();
  }
}
