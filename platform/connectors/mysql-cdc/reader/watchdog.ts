// Makes the server release the locks of a worker that is frozen or cut off. A timeout on the reading's own connection
// would also end a reading that waits for Kafka. So another connection, the pulse, shows that the worker runs. When the
// server closes it for its silence, a KILL that has been waiting for its named lock ends the reading.
import { type Logger, OneAtATime, sleep, type Timers } from "@blumfeld/core/base";
import type { ServerConnection } from "../protocol/connection.ts";
import type { Sessions } from "./sessions.ts";

export type Queries = Pick<ServerConnection, "query">;

const silentSecondsMax = 10;
const pulseMs = 1000;
const yearSeconds = 31_536_000;

/** The whole limit for a connection that has no transaction, and whose rows are taken as they come. */
export const unreadRowsTimeout = `net_write_timeout=${silentSecondsMax}`;

export interface WatchdogOptions {
  readonly sessions: Pick<Sessions, "connect" | "end" | "idOf" | "isClosed">;
  readonly timers: Pick<Timers, "after">;
  readonly logger: Pick<Logger, "warn">;
}

export class Watchdog {
  readonly #options: WatchdogOptions;
  readonly #closed = new AbortController();
  readonly #opened: ServerConnection[] = [];

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  /** Lets the server close the connection when the worker falls silent. Further queries must go through the result. */
  async pulseOn(connection: Queries): Promise<Queries> {
    await connection.query(`SET SESSION wait_timeout=${silentSecondsMax}, ${unreadRowsTimeout}`);
    const turns = new OneAtATime();
    const pulse = { query: (sql: string) => turns.run(() => connection.query(sql)) };
    this.#beat(pulse).catch((error) => this.#warn(error, "the reading has lost the connection that keeps its locks"));
    return pulse;
  }

  /** Lets the server end `reader` when the pulse ends. If that cannot be had, the worker's own watch remains. */
  async watch(reader: ServerConnection, given?: Queries): Promise<void> {
    const warn = (error: unknown) => this.#warn(error, "the reading cannot give way if this worker freezes");
    const id = this.#options.sessions.idOf(reader);
    const readerLock = `'blumfeld-reader-${id}'`;
    const pulseLock = `'blumfeld-pulse-${id}'`;
    try {
      const pulse = given ?? (await this.pulseOn(await this.#connect()));
      await pulse.query(`SELECT GET_LOCK(${pulseLock}, 0)`);
      // The KILL finds the reader by this lock. After a failover, its number could be that of another connection.
      await reader.query(`SELECT GET_LOCK(${readerLock}, 0)`);
      const killer = await this.#connect();
      killer.query(`KILL IF(GET_LOCK(${pulseLock}, ${yearSeconds}), IS_USED_LOCK(${readerLock}), 0)`).catch(warn);
    } catch (error) {
      warn(error);
    }
  }

  /** Call this only when the reader is no longer needed. */
  close(): void {
    this.#closed.abort();
    for (const connection of this.#opened.splice(0)) this.#options.sessions.end(connection);
  }

  async #connect(): Promise<ServerConnection> {
    const connection = await this.#options.sessions.connect();
    this.#opened.push(connection);
    // The reading may have ended during the login.
    if (this.#closed.signal.aborted) this.close();
    return connection;
  }

  async #beat(pulse: Queries): Promise<void> {
    const { signal } = this.#closed;
    for (;;) {
      await sleep(this.#options.timers, pulseMs, signal);
      if (signal.aborted) return;
      await pulse.query("SELECT 1");
    }
  }

  #warn(error: unknown, message: string): void {
    const { logger, sessions } = this.#options;
    if (!this.#closed.signal.aborted && !sessions.isClosed) logger.warn({ error: String(error) }, message);
  }
}
