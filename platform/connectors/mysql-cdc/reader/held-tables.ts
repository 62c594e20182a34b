// The tables on which a snapshot holds metadata locks, and whether a statement such as ALTER TABLE waits for one.
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import type { TableName } from "../tables/definitions.ts";
import type { Sessions } from "./sessions.ts";
import { quoteTable } from "./sql-text.ts";

const lockTimeoutNumber = 1205;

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
    try {
      for (const table of this.tables) {
        const connection = this.#connection ?? (await this.#connect());
        await connection.query(`SELECT 1 FROM ${quoteTable(table)} LIMIT 0`);
      }
      return false;
    } catch (error) {
      if (error instanceof ServerError && error.number === lockTimeoutNumber) return true;
      // The connection may be lost, so the next check opens another.
      if (this.#connection !== null) this.#sessions.end(this.#connection);
      this.#connection = null;
      throw error;
    }
  };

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
