// The connector's connections to the database server. They are closed together when the connector stops, or when it begins again after an error.
import type { Config } from "@blumfeld/connect";
import type { ServerConnection } from "../protocol/connection.ts";
import { type Login, logIn } from "../protocol/login.ts";

/**
 * How long the server waits for the connector, in seconds. The connector stops reading while Kafka is slow, and by default the server would close the
 * connection after a minute.
 */
export const patienceSeconds = 86_400;

/** How long a connection that holds no lock waits for one. The default of MySQL is a year. */
const lockWaitSecondsMax = 60;

const sessionValues =
  "time_zone='+00:00', sql_mode='', autocommit=1, sql_select_limit=18446744073709551615, sql_big_selects=1, sql_quote_show_create=1, sql_auto_is_null=0";

export class Sessions {
  readonly #login: Login;
  readonly #statements: readonly string[];
  readonly #signal: AbortSignal;
  readonly #open = new Set<ServerConnection>();
  /** The server's numbers of the connections. */
  readonly #ids = new WeakMap<ServerConnection, string>();
  #isClosed = false;

  constructor(login: Login, config: Config, signal: AbortSignal) {
    this.#login = login;
    this.#statements = initialStatements(config["database.initial.statements"]);
    this.#signal = signal;
    signal.addEventListener("abort", this.close);
  }

  /**
   * Opens a connection and sets it up, whatever the server's defaults for sessions are: results are complete, with times
   * in UTC and strings in UTF-8, each statement commits, and `sql_mode` is empty.
   */
  async connect(): Promise<ServerConnection> {
    const connection = await logIn(this.#login);
    this.#open.add(connection);
    // If reading was stopped during the login, close this connection too.
    if (this.#isClosed || this.#signal.aborted) this.close();
    const timeouts = `net_write_timeout=${patienceSeconds}, net_read_timeout=${patienceSeconds}, wait_timeout=${patienceSeconds}, lock_wait_timeout=${lockWaitSecondsMax}`;
    await connection.query(`SET NAMES utf8mb4, SESSION ${sessionValues}, ${timeouts}`);
    const [[version, id]] = (await connection.query("SELECT VERSION(), CONNECTION_ID()")) as [[string, string]];
    this.#ids.set(connection, id);
    // A limit that is meant for the queries of applications would end each snapshot of a large table.
    await connection.query(
      /mariadb/i.test(version) ? "SET max_statement_time=0" : "SET /*!50708 max_execution_time=0, */ autocommit=1",
    );
    for (const statement of this.#statements) await connection.query(statement);
    return connection;
  }

  /** Runs one statement on a connection of its own. */
  async query(sql: string): Promise<(string | null)[][]> {
    const connection = await this.connect();
    try {
      return await connection.query(sql);
    } finally {
      this.end(connection);
    }
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  idOf(connection: ServerConnection): string {
    return this.#ids.get(connection)!;
  }

  end(connection: ServerConnection): void {
    this.#open.delete(connection);
    connection.close();
  }

  readonly close = (): void => {
    this.#isClosed = true;
    this.#signal.removeEventListener("abort", this.close);
    for (const connection of this.#open) connection.close();
    this.#open.clear();
  };
}

/** Splits `database.initial.statements` at its semicolons. Two semicolons stand for one within a statement. */
function initialStatements(text: string | undefined): string[] {
  return (text ?? "")
    .split(/(?<!;);(?!;)/)
    .map((statement) => statement.replaceAll(";;", ";").trim())
    .filter((statement) => statement !== "");
}
