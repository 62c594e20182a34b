// A task of the JDBC sink. It keeps one connection, and opens a new one when that is lost.

import {
  RecordFailure,
  RetriableError,
  type SinkRecord,
  type SinkTask,
  type SinkTaskContext,
  type TopicPartition,
} from "@blumfeld/connect";
import { counted, isUnavailable, sideBySide, sleep, withFailureClass } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { CopyContext } from "../../base/copy-watch.ts";
import { DatabaseError, type Session } from "../dialect/dialect.ts";
import { Follower, type FollowOptions } from "./follower.ts";
import { KnownTables, type TableOptions } from "./tables.ts";
import { type Refused, Writer, type WriterOptions } from "./writer.ts";

type Context = Pick<SinkTaskContext, "config" | "connector" | "logger" | "report" | "signal"> & CopyContext;

/** What the settings of a sink ask for. Confluent's and Debezium's settings are both translated to this. */
export interface SinkPlan
  extends Omit<TableOptions, "logger" | "onFilling">,
    Omit<WriterOptions, "tables" | "report" | "checkKey" | "clearedColumns">,
    FollowOptions {
  readonly retriesMax: number;
  readonly retryWaitMs: number;
  /** `trim.sensitive.log`: whether the reason for a refusal is left out, because it may quote values. */
  readonly hidesReasons: boolean;
}

export class JdbcSinkTask implements SinkTask {
  readonly peer: string;
  readonly #context: Context;
  readonly #plan: SinkPlan;
  readonly #tables: KnownTables;
  readonly #follower: Follower;
  #session: Session | null = null;
  #failures = 0;
  /** A sink that has never connected must not look current, so it tries its login even without records. */
  #isLoginDue: boolean;

  constructor(context: Context, plan: SinkPlan) {
    this.#context = context;
    this.#plan = plan;
    this.peer = plan.dialect.address;
    // SQLite has no login, and connecting would create its file.
    this.#isLoginDue = !/sqlite:/i.test(context.config["connection.url"] ?? "");
    this.#tables = new KnownTables({
      ...plan,
      logger: context.logger,
      onFilling: (session, quoted, rows, names) => this.#follower.onFilling(session, quoted, rows, names),
    });
    const writer = new Writer({
      ...plan,
      tables: this.#tables,
      rowOf: (record) => this.#follower.rowOf(record),
      checkKey: (row, table, keys) => this.#follower.checkKey(row, table, keys),
      clearedColumns: (row, table, written) => this.#follower.clearedColumns(row, table, written),
      report: (refused) => this.#report(refused),
    });
    this.#follower = new Follower(context, plan, this.#tables, writer);
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    if (records.length === 0 && !this.#isLoginDue && !(this.#session !== null && this.#follower.isLookDue))
      return this.#follower.storeNotices();
    try {
      this.#session ??= await this.#plan.dialect.connect("sink");
      const isOnlyLogin = this.#isLoginDue && records.length === 0;
      this.#isLoginDue = false;
      if (isOnlyLogin) {
        this.#failures = 0;
        // The server may drop an idle connection, which would cost the first records a retry.
        await this.#disconnect();
        return await this.#follower.storeNotices();
      }
      // All records up to a truncate are in one transaction. If it fails, the database has none of them, and the worker
      // can hand them over again without inserting any twice.
      await this.#follower.write(this.#session, records);
      this.#failures = 0;
    } catch (error) {
      await this.#disconnect();
      if (!(error instanceof DatabaseError) || !isUnavailable(error)) throw error;
      if (error.isInDoubt) await this.#noteDoubt(records.length, error);
      await this.#waitFor(error);
    }
  }

  /** The records are written again, because losing them would be worse. */
  async #noteDoubt(count: number, { message }: DatabaseError): Promise<void> {
    const { config, notices } = this.#context;
    if (this.#plan.mode !== "insert" || config["blumfeld.exactly.once"]?.trim().toLowerCase() === "false") return;
    await notices?.raise({
      subject: "repeats",
      kind: "doubtful",
      text: `Records may be repeated: the connection was lost during the commit of ${counted(count, "record")}, which the sink writes again (${message}). Let the sink upsert by a key if it can, or set blumfeld.exactly.once=false to accept repeats.`,
    });
  }

  /**
   * Called when the database cannot be reached. Waits, then throws a RetriableError, so that the worker tries again. If the user has set
   * `max.retries`, it throws after these an error that fails the task.
   */
  async #waitFor(error: DatabaseError): Promise<never> {
    const { retriesMax, retryWaitMs, words } = this.#plan;
    const hasLimit = error.mayRecur || Object.hasOwn(this.#context.config, words.retries);
    if (hasLimit) this.#failures++;
    if (hasLimit && this.#failures > retriesMax) {
      const message = `the database is still unavailable after ${words.retries}=${retriesMax}: ${error.message}`;
      throw withFailureClass(new Error(message, { cause: error }), "configuration");
    }
    const count = hasLimit ? ` (${this.#failures} of ${retriesMax} retries)` : "";
    await sleep(systemTimers, retryWaitMs, this.#context.signal);
    throw new RetriableError(`cannot write now${count}: ${error.message}`, {
      cause: error,
    });
  }

  async #report(refused: readonly Refused[]): Promise<void> {
    const { logger, report } = this.#context;
    if (report !== null || refused.every(({ record }) => this.#follower.skips(record)))
      await this.#follower.onRefused(refused.map(({ record }) => record));
    await sideBySide(refused, async ({ error: reason, record }) => {
      const error = this.#plan.hidesReasons
        ? new Error("the record is refused; trim.sensitive.log hides the reason")
        : reason;
      const { offset, partition, topic } = record.original;
      const message = `${topic}-${partition}@${offset}: ${(error as Error).message}`;
      if (report !== null) await report(record, new Error(message, { cause: error }));
      else if (this.#follower.skips(record)) logger.warn({ error: message }, "a change was skipped");
      else throw new RecordFailure(message, { cause: error });
    });
  }

  async #disconnect(): Promise<void> {
    const session = this.#session;
    this.#session = null;
    this.#tables.forget();
    await session?.close();
  }

  skipped(message: SinkRecord["original"]): void {
    this.#follower.onSkipped(message);
  }

  /** The task that had these partitions may have added columns. */
  open(): void {
    this.#tables.forget();
  }

  close(partitions: readonly TopicPartition[]): void {
    this.#follower.forget(partitions);
  }

  async stop(): Promise<void> {
    await this.#disconnect();
  }
}
