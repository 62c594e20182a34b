// A task of the JDBC sink. It keeps one connection, and opens a new one when that is lost.

import { RecordFailure, RetriableError, type SinkRecord, type SinkTask, type SinkTaskContext } from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { DatabaseError, type Session } from "../dialect/dialect.ts";
import { KnownTables, type TableOptions } from "./tables.ts";
import { type Refused, Writer, type WriterOptions } from "./writer.ts";

type Context = Pick<SinkTaskContext, "logger" | "report" | "signal">;

/** What the settings of a sink ask for. Confluent's and Debezium's settings are both translated to this. */
export interface SinkPlan extends Omit<TableOptions, "logger">, Omit<WriterOptions, "tables" | "report"> {
  readonly retriesMax: number;
  readonly retryWaitMs: number;
  /** `trim.sensitive.log`: whether the reason for a refusal is left out, because it may quote values. */
  readonly hidesReasons: boolean;
}

export class JdbcSinkTask implements SinkTask {
  readonly #context: Context;
  readonly #plan: SinkPlan;
  readonly #tables: KnownTables;
  readonly #writer: Writer;
  #session: Session | null = null;
  #failures = 0;

  constructor(context: Context, plan: SinkPlan) {
    this.#context = context;
    this.#plan = plan;
    this.#tables = new KnownTables({ ...plan, logger: context.logger });
    this.#writer = new Writer({ ...plan, tables: this.#tables, report: (refused) => this.#report(refused) });
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    if (records.length === 0) return;
    try {
      this.#session ??= await this.#plan.dialect.connect("sink");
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
    const { retriesMax, retryWaitMs, words } = this.#plan;
    this.#failures++;
    if (this.#failures > retriesMax)
      throw new Error(`the database is still unavailable after ${words.retries}=${retriesMax}: ${error.message}`, {
        cause: error,
      });
    await sleep(systemTimers, retryWaitMs, this.#context.signal);
    throw new RetriableError(`cannot write now (${this.#failures} of ${retriesMax} retries): ${error.message}`, {
      cause: error,
    });
  }

  async #report(refused: readonly Refused[]): Promise<void> {
    for (const { error: reason, record } of refused) {
      const error = this.#plan.hidesReasons
        ? new Error("the record is refused; trim.sensitive.log hides the reason")
        : reason;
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
