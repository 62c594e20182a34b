// A task of the JDBC sink. It keeps one connection, and opens a new one when that is lost.
import { RecordFailure, RetriableError, type SinkRecord, type SinkTask, type SinkTaskContext } from "@blumfeld/connect";
import { pause } from "../../base/pause.ts";
import { utc, zoneOf } from "../base/instant.ts";
import { DatabaseError, type Dialect, type Session } from "../dialect/dialect.ts";
import { dialectFor } from "../dialect/dialects.ts";
import { quoteNamesOf } from "../settings.ts";
import type { InsertMode, KeyMode, sinkSettings } from "./settings.ts";
import { KnownTables } from "./tables.ts";
import { type Refused, Writer } from "./writer.ts";

type Context = SinkTaskContext<typeof sinkSettings>;

export class JdbcSinkTask implements SinkTask {
  readonly #context: Context;
  readonly #dialect: Dialect;
  readonly #tables: KnownTables;
  readonly #writer: Writer;
  #session: Session | null = null;
  #failures = 0;

  constructor(context: Context) {
    const { config, logger, settings } = context;
    const dialect = dialectFor(config);
    const quoteNames = quoteNamesOf(settings.get("quote.sql.identifiers"));
    this.#context = context;
    this.#dialect = dialect;
    this.#tables = new KnownTables({
      dialect,
      quoteNames,
      logger,
      canCreate: settings.get("auto.create"),
      canEvolve: settings.get("auto.evolve"),
    });
    this.#writer = new Writer({
      dialect,
      tables: this.#tables,
      zone: zoneOf(settings.get("db.timezone")) ?? utc,
      hasDefaults: settings.get("replace.null.with.default"),
      mode: settings.get("insert.mode").toLowerCase() as InsertMode,
      rules: {
        tableFormat: settings.get("table.name.format"),
        keyMode: settings.get("pk.mode").toLowerCase() as KeyMode,
        keyFields: settings.get("pk.fields"),
        fields: settings.get("fields.whitelist"),
        canDelete: settings.get("delete.enabled"),
        names: dialect,
      },
      batchSize: settings.get("batch.size") || Number.POSITIVE_INFINITY,
      report: (refused) => this.#report(refused),
    });
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    if (records.length === 0) return;
    try {
      this.#session ??= await this.#dialect.connect();
      // All records are in one transaction. If the transaction fails, the database has none of them, and the worker can hand them over again without inserting
      // any twice.
      await this.#writer.write(this.#session, records);
      this.#failures = 0;
    } catch (error) {
      await this.#disconnect();
      if (!(error instanceof DatabaseError) || error.refusal !== "away") throw error;
      await this.#waitFor(error);
    }
  }

  /**
   * Called when the database cannot be reached. Waits, then throws a RetriableError, so that the worker tries again. After `max.retries` attempts it throws an
   * error that fails the task.
   */
  async #waitFor(error: DatabaseError): Promise<never> {
    const { settings, signal } = this.#context;
    const retriesMax = settings.get("max.retries");
    this.#failures++;
    if (this.#failures > retriesMax)
      throw new Error(`the database is still away after max.retries=${retriesMax}: ${error.message}`, { cause: error });
    await pause(settings.get("retry.backoff.ms"), signal);
    throw new RetriableError(`cannot write now (${this.#failures} of ${retriesMax} retries): ${error.message}`, {
      cause: error,
    });
  }

  async #report(refused: readonly Refused[]): Promise<void> {
    for (const { error, record } of refused) {
      const { offset, partition, topic } = record.original;
      const message = `${topic}-${partition}@${offset}: ${(error as Error).message}`;
      if (this.#context.report === null) throw new RecordFailure(message, { cause: error });
      await this.#context.report(record, new Error(message, { cause: error }));
    }
  }

  async #disconnect(): Promise<void> {
    const session = this.#session;
    this.#session = null;
    this.#tables.forget();
    await session?.close();
  }

  async stop(): Promise<void> {
    await this.#disconnect();
  }
}
