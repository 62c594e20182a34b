// Knows which transactions are committed in the log, although queries may not see them yet. PostgreSQL writes a commit to its log first, from which the
// connector reads it, and shows the changes to queries afterwards: usually at once, but much later if the commit waits for a synchronous standby. If a chunk of
// an incremental snapshot were read in between, it would bring rows back that are older than their last change.

import { backoffMs, type Logger, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { Session } from "../base/database.ts";
import { VisibleTransactions } from "../base/visible-transactions.ts";

/**
 * The connector keeps a list of the committed transactions that queries may not see yet. When the list has this many, the connector asks the database which of
 * them queries see by now, and removes those from the list.
 */
const countChecked = 10_000;
/**
 * When there are this many committed transactions that queries may not see yet, the connector stops reading the write-ahead log. It continues when the database
 * has said which of these transactions are visible to queries by now.
 */
const countMax = 250_000;
const pauseMsMin = 5;
const pauseMsMax = 1000;
/** If an incremental snapshot waits longer than this for transactions, the worker's log says so. */
const waitMsNoticed = 10_000;

export interface UnseenCommitsOptions {
  readonly session: Pick<Session, "query">;
  readonly logger: Logger;
  /** Aborts when the connector stops reading from the database. */
  readonly signal: AbortSignal;
}

export class UnseenCommits {
  readonly #options: UnseenCommitsOptions;
  /** The committed transactions that queries may not see yet, by the lower 32 bits of their ids. */
  readonly #ids = new Set<number>();
  #check: Promise<void> | null = null;
  #awaited: { readonly mark: string; readonly onMark: (ids: readonly number[]) => void } | null = null;

  constructor(options: UnseenCommitsOptions) {
    this.#options = options;
  }

  /**
   * Call this before the connector reads the write-ahead log. PostgreSQL writes a commit to the log first, and may show the transaction as running for a while
   * after that. So an earlier run of the connector may have read the commit of a transaction that still seems to be running. To be safe, this method treats
   * every running transaction as committed but not yet visible to queries.
   */
  async begin(): Promise<void> {
    const running = await this.#options.session.query<{ id: string }>(
      "SELECT transactionid::text AS id FROM pg_catalog.pg_locks WHERE locktype = 'transactionid' AND mode = 'ExclusiveLock' AND granted",
    );
    for (const { id } of running) this.#ids.add(Number(id));
  }

  /** Call this for each transaction when its commit is read from the write-ahead log. If it returns a promise, wait for that before you read on. */
  add(id: number): Promise<void> | null {
    this.#ids.add(id);
    if (this.#ids.size < countChecked) return null;
    this.#check ??= this.#forgetSeen().finally(() => {
      this.#check = null;
    });
    // Usually nobody waits for this check. If it fails, ignore the error here: the next call of `add` starts a new check.
    this.#check.catch(() => {});
    return this.#ids.size < countMax ? null : this.#check;
  }

  /** An incremental snapshot writes a mark to the write-ahead log before it reads a chunk of rows. Call this when the connector finds this mark in the log. */
  onMark(mark: string): void {
    if (this.#awaited?.mark !== mark) return;
    this.#awaited.onMark([...this.#ids]);
    this.#awaited = null;
  }

  /**
   * Waits until the connector has found `mark` in the write-ahead log. Then resolves when queries see all transactions that were committed before the mark.
   * Call this first, and write the mark after that.
   */
  async untilSeen(mark: string): Promise<void> {
    const ids = await new Promise<readonly number[]>((resolve) => {
      this.#awaited = { mark, onMark: resolve };
    });
    await this.#untilVisible(ids);
  }

  /** Resolves when queries see every transaction for which `add` was called until now. */
  untilAllSeen(): Promise<void> {
    return this.#untilVisible([...this.#ids]);
  }

  async #untilVisible(ids: readonly number[]): Promise<void> {
    const { logger, signal } = this.#options;
    const beganMs = performance.now();
    let isNoticed = false;
    for (let attempt = 0; !signal.aborted; attempt++) {
      await this.#forgetSeen();
      const left = ids.filter((id) => this.#ids.has(id));
      if (left.length === 0) return;
      if (!isNoticed && performance.now() - beganMs > waitMsNoticed) {
        isNoticed = true;
        logger.warn(
          { transactions: left.slice(0, 10) },
          "a snapshot waits for transactions that were open when the connector started, or that wait for a synchronous standby; pg_stat_activity shows them in backend_xid",
        );
      }
      await sleep(systemTimers, backoffMs(pauseMsMin, pauseMsMax, attempt), signal);
    }
  }

  async #forgetSeen(): Promise<void> {
    const [row] = await this.#options.session.query<{ seen: string }>("SELECT txid_current_snapshot()::text AS seen");
    const visible = VisibleTransactions.parse(`${row!.seen}/0`);
    for (const id of this.#ids) if (visible?.sees(id) === true) this.#ids.delete(id);
  }
}
