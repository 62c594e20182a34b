// Runs the transactions of `run`, so that neither a vanished database nor a vanished worker makes anybody wait for long.
import { type Clock, isSessionLost, silenceMs, type Timers, timedOut, within } from "@blumfeld/core/base";
import { type Database, type PoolAccess, poolAccesses } from "./database.ts";

/** The database has stopped answering. The transaction may or may not have been committed. */
export class DatabaseSilent extends Error {}

export interface TransactionWatch {
  /** The database ends the transaction after this long without a statement, unless the user has set another limit. */
  readonly idleMsMax: number;
  /** Is called once, when the database is silent and does not say that it is working on the transaction. */
  onSilent(error: DatabaseSilent): void;
}

// SHOW and SET take no snapshot, so the program can still choose its isolation level after them.
const idleSetting = "idle_in_transaction_session_timeout";
const showLimit = `SHOW ${idleSetting}`;

/** A login that has a default role would not see what its own sessions do. */
const asLogin = "SET LOCAL ROLE NONE";

/** No id names the session, because asking for it would cost every transaction a round trip. Its age has to do. */
const oldestWorkQuery = (states: string): string =>
  `SELECT max(CASE state WHEN 'disabled' THEN 1e9 ELSE extract(epoch FROM clock_timestamp() - xact_start) END)::text AS age
  FROM pg_stat_activity WHERE usename = session_user AND backend_type = 'client backend' AND pid <> pg_backend_pid()
  AND state IN (${states})`;
const workingStates = "'active', 'disabled'";
const openStates = `${workingStates}, 'idle in transaction', 'idle in transaction (aborted)'`;

interface Ports {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after">;
}

/** What is known of one transaction while it is open. */
interface Progress {
  /** When BEGIN was answered. */
  begunMs: number | null;
  /** Set while the program's work runs, during which a ping may be sent. */
  ping: (() => Promise<unknown>) | null;
  pinging: Promise<void> | null;
  /** Grows with each sign of life. */
  signCount: number;
  isAbandoned: boolean;
  close: (() => void) | null;
}

export class WatchedTransactions {
  readonly #database: Database<unknown>;
  readonly #access: PoolAccess | undefined;
  readonly #ports: Ports;
  /** All transactions share a question, since one through the pool may keep a connection for minutes. */
  #question: Promise<number | null> | null = null;
  /** Whether the user has set a limit for idle transactions. Pings would defeat it. Null until the first transaction. */
  #hasOwnLimit: boolean | null = null;

  constructor(database: Database<unknown>, ports: Ports) {
    this.#database = database;
    this.#access = poolAccesses.get(database);
    this.#ports = ports;
  }

  /** Like `Database.transaction`, but rejects with DatabaseSilent once it is known that no answer will come. */
  run<Result>(work: (transaction: unknown) => Promise<Result>, watch: TransactionWatch): Promise<Result> {
    const progress: Progress = {
      begunMs: null,
      ping: null,
      pinging: null,
      signCount: 0,
      isAbandoned: false,
      close: null,
    };
    return new Promise((resolve, reject) => {
      let ended: AbortController | undefined;
      const timer = this.#ports.timers.after(silenceMs, () => {
        ended = new AbortController();
        this.#watch(progress, watch, ended.signal).catch(reject);
      });
      this.#transaction(work, progress, watch.idleMsMax)
        .then(resolve, reject)
        .finally(() => {
          timer.cancel();
          ended?.abort();
        });
    });
  }

  async #transaction<Result>(work: (transaction: unknown) => Promise<Result>, progress: Progress, idleMsMax: number) {
    const database = this.#database;
    const own = this.#access?.transaction;
    const limitIdling = `SET LOCAL ${idleSetting} = ${idleMsMax}`;
    const first = own !== undefined && this.#hasOwnLimit === false ? limitIdling : "";
    const refuseIfAbandoned = (): void => {
      if (progress.isAbandoned) throw this.#silent();
    };
    const watched = async (transaction: unknown): Promise<Result> => {
      refuseIfAbandoned();
      progress.begunMs = this.#ports.clock.monotonicMs();
      progress.signCount++;
      this.#hasOwnLimit ??= isLimited(await database.query(transaction, showLimit, []));
      if (!this.#hasOwnLimit) {
        if (first === "") await database.query(transaction, limitIdling, []);
        progress.ping = () => database.query(transaction, showLimit, []);
      }
      try {
        const result = await work(transaction);
        refuseIfAbandoned();
        return result;
      } finally {
        progress.ping = null;
        if (progress.pinging !== null) await progress.pinging;
      }
    };
    const onConnected = (close: () => void): void => {
      refuseIfAbandoned();
      progress.close = close;
    };
    return own === undefined ? database.transaction(watched) : own(watched, { first, onConnected });
  }

  /** Rejects when the session is lost. A ping tells a slow handler from a silent database, and keeps the transaction open. */
  async #watch(progress: Progress, { onSilent }: TransactionWatch, signal: AbortSignal): Promise<void> {
    const { clock, timers } = this.#ports;
    let isReported = false;
    const isAtWork = async (): Promise<boolean | null> => {
      const { begunMs, signCount } = progress;
      const ageMs = begunMs === null ? Number.POSITIVE_INFINITY : clock.monotonicMs() - begunMs;
      const pinging = this.#ping(progress);
      if (pinging !== null) await within(timers, silenceMs / 2, pinging);
      if (progress.signCount !== signCount || signal.aborted) return true;
      const oldestMs = await this.#oldestWorkMs();
      // The database is there, and all connections of the pool are in use.
      const isQueued = progress.begunMs === null && progress.close === null && this.#access?.hasWaiters() === true;
      if (oldestMs !== null && isQueued) return true;
      // The clocks of the two machines may run at slightly different speeds.
      if (oldestMs !== null && oldestMs >= 0.9 * ageMs) return true;
      if (!isReported && !signal.aborted) onSilent(this.#silent());
      isReported = true;
      return oldestMs === null ? null : false;
    };
    if (!(await isSessionLost(timers, { isSilent: () => true, isAtWork }, signal))) return;
    progress.isAbandoned = true;
    progress.close?.();
    throw this.#silent();
  }

  #ping(progress: Progress): Promise<void> | null {
    // A refusal is an answer too, and the transaction's own statements report a lost connection.
    const onAnswer = (): void => {
      progress.signCount++;
      progress.pinging = null;
    };
    progress.pinging ??= progress.ping?.().then(onAnswer, onAnswer) ?? null;
    return progress.pinging;
  }

  /** The age of the oldest transaction of this user in which a statement runs. Null if the database cannot be asked. */
  #oldestWorkMs(): Promise<number | null> {
    const database = this.#database;
    // Without pings, a slow handler's session is idle. If it is a lost one, the user's limit ends it.
    const query = oldestWorkQuery(this.#hasOwnLimit === true ? openStates : workingStates);
    const ask = async () =>
      this.#access?.ask(`${asLogin}; ${query}`, silenceMs) ??
      database.transaction(async (transaction) => {
        await database.query(transaction, asLogin, []);
        return database.query(transaction, query, []);
      });
    this.#question ??= within(this.#ports.timers, silenceMs, ask())
      .then(
        (rows) => (rows === timedOut ? null : 1000 * Number((rows[0] as { readonly age: string | null }).age ?? 0)),
        () => null,
      )
      .finally(() => {
        this.#question = null;
      });
    return this.#question;
  }

  #silent(): DatabaseSilent {
    return new DatabaseSilent(`the database${this.#access ? ` at ${this.#access.address()}` : ""} does not answer`);
  }
}

const isLimited = ([row]: readonly unknown[]): boolean => (Object.values(row ?? {})[0] ?? "0") !== "0";
