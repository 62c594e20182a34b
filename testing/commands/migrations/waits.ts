// Measures how long capture delays the application's statements. A slow statement alone proves nothing on a busy
// machine, so a wait counts only while the server's lock views show a session of the connector as its cause.
import { setTimeout as delay } from "node:timers/promises";
import type { SqlEngine } from "./changes.ts";

export const captureWaitMsMax = 2000;
const lookPauseMs = 100;
/** A look that takes longer shows that the server or the worker gets no CPU time, and so cannot give way. */
const lookMsMax = 150;

/** Each session of the application has this name in PostgreSQL. */
export const applicationName = "application";

/** Selects as `statement` a text for each statement that waits for capture. `ownIds`: the application's sessions. */
export function blockedSql(engine: SqlEngine, ownIds: readonly unknown[]): string {
  if (engine === "postgresql")
    return `SELECT DISTINCT concat_ws(' ', waiter.pid, waiter.query_start, waiter.query) AS statement
      FROM pg_stat_activity waiter JOIN pg_stat_activity holder ON holder.pid = ANY (pg_blocking_pids(waiter.pid))
      WHERE waiter.datname = current_database() AND waiter.wait_event_type = 'Lock'
        AND waiter.application_name = '${applicationName}' AND holder.application_name <> '${applicationName}'`;
  // A request for a read lock blocks writers already while it waits. Every writer has a weak lock on the whole server.
  return `SELECT DISTINCT concat_ws(' ', waiter.processlist_id, wanted.owner_event_id, waiter.processlist_info) AS statement
    FROM performance_schema.metadata_locks wanted
    JOIN performance_schema.metadata_locks held ON held.object_type = wanted.object_type
      AND held.object_schema <=> wanted.object_schema AND held.object_name <=> wanted.object_name
    JOIN performance_schema.threads waiter ON waiter.thread_id = wanted.owner_thread_id
    JOIN performance_schema.threads holder ON holder.thread_id = held.owner_thread_id
    WHERE wanted.lock_status = 'PENDING'
      AND waiter.processlist_id IN (${ownIds}) AND holder.processlist_id NOT IN (${ownIds})
      AND (held.object_type = 'TABLE' AND held.lock_status = 'GRANTED' OR held.lock_type REGEXP '^SHARED$|READ_ONLY|FTWRL')`;
}

/** What the application has met, in one seed or in a whole run. */
export class Waits {
  statementCount = 0;
  announcedFailureCount = 0;
  /** The longest statement, whatever has delayed it. */
  statementMs = 0;
  /** The longest wait for capture. */
  blockedMs = 0;
  /** The same without the time in which the machine was overloaded. */
  countedMs = 0;
  #longest = "";
  #blocked = new Map<string, { readonly blockedMs: number; readonly countedMs: number }>();

  /** `statements` wait for capture now, `elapsedMs` after the last look. */
  onLook(statements: readonly string[], elapsedMs: number): void {
    const before = this.#blocked;
    this.#blocked = new Map();
    for (const statement of statements) {
      const blockedMs = (before.get(statement)?.blockedMs ?? 0) + elapsedMs;
      const countedMs = (before.get(statement)?.countedMs ?? 0) + Math.min(elapsedMs, lookMsMax);
      this.#blocked.set(statement, { blockedMs, countedMs });
      if (countedMs > this.countedMs) this.#longest = statement;
      this.blockedMs = Math.max(this.blockedMs, blockedMs);
      this.countedMs = Math.max(this.countedMs, countedMs);
    }
  }

  get fault(): string | null {
    if (this.countedMs <= captureWaitMsMax) return null;
    return `capture has delayed a statement by ${seconds(this.countedMs)}: ${this.#longest}`;
  }

  add(other: Waits): void {
    this.statementCount += other.statementCount;
    this.announcedFailureCount += other.announcedFailureCount;
    this.statementMs = Math.max(this.statementMs, other.statementMs);
    this.blockedMs = Math.max(this.blockedMs, other.blockedMs);
    this.countedMs = Math.max(this.countedMs, other.countedMs);
  }

  get summary(): string {
    return [
      `The application ran ${this.statementCount} statements, of which ${this.announcedFailureCount} failed as announced. The slowest took ${seconds(this.statementMs)}.`,
      `Its longest wait for capture was ${seconds(this.blockedMs)}, or ${seconds(this.countedMs)} without the machine's overload.`,
    ].join("\n");
  }
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;

/** Looks at the server's locks only while a statement is slow, so that quick ones cost nothing. */
export class LockWatch {
  readonly #waits: Waits;
  readonly #look: () => Promise<readonly string[]>;
  #runningCount = 0;
  #looking: Promise<void> | null = null;

  /** `look` resolves with the statements that wait for capture. */
  constructor(waits: Waits, look: () => Promise<readonly string[]>) {
    this.#waits = waits;
    this.#look = look;
  }

  /** For one statement. */
  timed(statement: () => Promise<unknown>): Promise<void> {
    const waits = this.#waits;
    const startMs = performance.now();
    waits.statementCount++;
    return this.during(() =>
      statement().finally(() => {
        waits.statementMs = Math.max(waits.statementMs, performance.now() - startMs);
      }),
    );
  }

  /** For any work of the application, such as a program that runs its migrations. */
  async during(work: () => Promise<unknown>): Promise<void> {
    if (this.#runningCount++ === 0) this.#waits.onLook([], 0);
    const working = work();
    const ended = Promise.allSettled([working]).then(() => true);
    try {
      let isOver = await Promise.race([ended, delay(lookPauseMs, false)]);
      while (!isOver) {
        this.#looking ??= this.#lookOnce();
        await this.#looking;
        isOver = await Promise.race([ended, false]);
      }
      await working;
    } finally {
      this.#runningCount--;
    }
  }

  async #lookOnce(): Promise<void> {
    const startMs = performance.now();
    const [statements] = await Promise.all([this.#look(), delay(lookPauseMs)]);
    this.#waits.onLook(statements, performance.now() - startMs);
    this.#looking = null;
  }
}
