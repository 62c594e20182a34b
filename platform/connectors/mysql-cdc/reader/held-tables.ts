// The tables on which a snapshot holds metadata locks, and whether a statement such as ALTER TABLE waits for one.
import { systemTimers } from "@blumfeld/host/process";
import { watchingLocks } from "../../cdc/index.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import type { TableName } from "../tables/definitions.ts";
import type { Sessions } from "./sessions.ts";
import { quoteTable } from "./sql-text.ts";

const lockTimeoutNumber = 1205;

/** Runs a query on `table`. If a migration waits for it meanwhile, ends `connection` and rejects with a GaveWay. */
export function yielding<Result>(
  sessions: Pick<Sessions, "connect" | "end" | "idOf">,
  connection: ServerConnection,
  table: TableName,
  query: () => Promise<Result>,
): Promise<Result> {
  const held = new HeldTables(sessions);
  held.tables.push(table);
  const holder = {
    timers: systemTimers,
    // The caller learns the reason from the rejection.
    logger: { warn() {} },
    isBlocking: held.isBlocking,
    isRepeatable: () => true,
    rowCount: () => connection.receivedBytes,
    giveWay(): void {
      held.evict(sessions.idOf(connection));
      sessions.end(connection);
    },
  };
  return watchingLocks(holder, query).finally(() => held.close());
}

export class HeldTables {
  tables: TableName[] = [];
  readonly #sessions: Pick<Sessions, "connect" | "end">;
  #connection: ServerConnection | null = null;
  #isClosed = false;

  constructor(sessions: Pick<Sessions, "connect" | "end">) {
    this.#sessions = sessions;
  }

  /** A new query queues behind a waiting migration. Unlike the server's lists of locks, that needs no privilege. */
  readonly isBlocking = async (): Promise<boolean> => {
    let table: TableName | undefined;
    try {
      for (table of this.tables) {
        const connection = this.#connection ?? (await this.#connect());
        await connection.query(`SELECT 1 FROM ${quoteTable(table)} LIMIT 0`);
      }
      return false;
    } catch (error) {
      // The snapshot has released the table meanwhile, so whoever alters or drops it does not wait.
      if (error instanceof ServerError && !this.tables.includes(table!)) return false;
      if (error instanceof ServerError && error.number === lockTimeoutNumber) return true;
      // The connection may be lost, so the next check opens another.
      if (this.#connection !== null) this.#sessions.end(this.#connection);
      this.#connection = null;
      throw error;
    }
  };

  /**
   * Ends the connection with this number on the server. Closing it is not enough while its query sorts or waits, because
   * the server notices that only when it sends a row. Call this before `close`.
   */
  evict(id: string): void {
    const connection = this.#connection;
    if (connection === null) return;
    this.#connection = null;
    // The statement fails if the server has noticed already. The caller closes the connection in any case.
    void Promise.allSettled([connection.query(`KILL ${id}`)]).then(() => this.#sessions.end(connection));
  }

  close(): void {
    this.#isClosed = true;
    if (this.#connection !== null) this.#sessions.end(this.#connection);
  }

  async #connect(): Promise<ServerConnection> {
    this.#connection = await this.#sessions.connect();
    // The snapshot may have ended during the login.
    if (this.#isClosed) this.close();
    // MySQL takes this for its minimum of one second.
    await this.#connection.query("SET SESSION lock_wait_timeout=0");
    return this.#connection;
  }
}
