// Connects to the database that the configuration names, and turns errors of PostgreSQL into errors that say what to do.
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { type Config, RetriableError } from "@blumfeld/connect";
import { type FailureClass, OneAtATime } from "@blumfeld/core/base";
import type { Client } from "pg";
import type { DatabaseUrl } from "../../jdbc/base/url.ts";
import { DatabaseError } from "../../jdbc/dialect/dialect.ts";
import { openClient, refused } from "../../jdbc/dialect/postgresql-client.ts";

/** How long closing a connection may take. A server whose machine has failed never answers. */
const endMsMax = 5000;

/** Ends a connection, and cuts it off if the server does not answer. */
export async function endClient(client: Client): Promise<void> {
  const { stream } = (client as unknown as { readonly connection: { readonly stream: Socket } }).connection;
  const timer = setTimeout(() => stream.destroy(), endMsMax);
  await client.end().catch(() => {});
  clearTimeout(timer);
}

type SessionSettings = Readonly<Record<string, string>>;

/** Settings that make PostgreSQL write values in the form that `values/texts.ts` reads, and read our SQL as it is meant. */
const formats: SessionSettings = {
  client_encoding: "UTF8",
  datestyle: "ISO,YMD",
  intervalstyle: "iso_8601",
  timezone: "UTC",
  bytea_output: "hex",
  extra_float_digits: "3",
  lc_monetary: "C",
  standard_conforming_strings: "on",
  row_security: "on",
};

/** A snapshot may take hours, and the other connection is idle meanwhile. Older servers lack the last two. */
const timeouts: SessionSettings = {
  statement_timeout: "0",
  lock_timeout: "0",
  idle_in_transaction_session_timeout: "0",
  idle_session_timeout: "0",
  transaction_timeout: "0",
};

/** Makes a query that sends no rows release its locks when its connection is closed. Not every system has this. */
const closeDetection: SessionSettings = { client_connection_check_interval: "100" };

/** Sets those of the settings that the server has. */
async function apply(client: Client, settings: SessionSettings): Promise<void> {
  const rows = Object.entries(settings).map(([name, value]) => `('${name}', '${value}')`);
  await client.query(
    `SELECT pg_catalog.set_config(name, value, false) FROM (VALUES ${rows.join(", ")}) AS wanted (name, value)
     WHERE pg_catalog.current_setting(name, true) IS NOT NULL`,
  );
}

export class Database {
  readonly address: string;
  readonly #url: DatabaseUrl;
  readonly #config: Config;

  constructor(config: Config) {
    const host = config["database.hostname"] ?? "localhost";
    const port = Number(config["database.port"] ?? 5432);
    const database = config["database.dbname"] ?? "postgres";
    this.address = `${host}:${port}/${database}`;
    this.#config = config;
    const parameters = new Map([
      ["user", config["database.user"] ?? "postgres"],
      ["password", config["database.password"] ?? ""],
      ["sslmode", (config["database.sslmode"] ?? "prefer").trim().toLowerCase().replace("allow", "prefer")],
      ["options", "-c statement_timeout=0"],
    ]);
    const rootCertificate = config["database.sslrootcert"];
    if (rootCertificate !== undefined) parameters.set("sslrootcert", rootCertificate);
    this.#url = {
      kind: "postgresql",
      hosts: [{ host, port }],
      database,
      parameters,
      address: `postgresql://${this.address}`,
    };
  }

  /** Opens a connection for commands of the replication protocol. If that fails, throws an error that says what the user should do. */
  async connectForReplication(): Promise<Client> {
    let client: Client | null = null;
    try {
      client = await openClient(this.#url, { options: { replication: "database" }, tls: this.#tls() });
      await apply(client, { ...timeouts, ...formats });
      return client;
    } catch (error) {
      await client?.end().catch(() => {});
      throw this.explain(error);
    }
  }

  /** Opens a connection for queries. If that fails, throws an error that says what the user should do. */
  async connect(): Promise<Session> {
    let client: Client | null = null;
    try {
      client = await openClient(this.#url, { tls: this.#tls() });
      await apply(client, timeouts);
      const statements = (this.#config["database.initial.statements"] ?? "").split(/(?<!;);(?!;)/);
      for (const statement of statements)
        if (statement.trim() !== "") await client.query(statement.replaceAll(";;", ";"));
      const { rows } = await client.query<{ version: string; digits: string; pid: string; build: string }>(
        "SELECT current_setting('server_version_num') AS version, scale('0'::money::numeric) AS digits, pg_backend_pid() AS pid, version() AS build",
      );
      const { build, digits, pid, version } = rows[0]!;
      // Compiling a query of the catalog takes far longer than running it.
      await apply(client, { ...formats, jit: "off", ...(build.includes("linux") && closeDetection) });
      await client.query(`SET statement_timeout = ${Number(this.#config["database.query.timeout.ms"] ?? 600_000)}`);
      return new Session(client, Number(version), (error) => this.explain(error), Number(digits), pid);
    } catch (error) {
      await client?.end().catch(() => {});
      throw this.explain(error);
    }
  }

  #tls(): ConnectionOptions {
    const file = (name: string): Buffer | undefined => {
      const path = this.#config[name];
      return path === undefined || path === "" ? undefined : readFileSync(path);
    };
    const cert = file("database.sslcert");
    const key = file("database.sslkey");
    const passphrase = this.#config["database.sslpassword"];
    return { ...(cert && { cert }), ...(key && { key }), ...(passphrase && { passphrase }) };
  }

  /** Makes an error that says what to do. It is a RetriableError if another attempt may succeed without anybody's help. */
  explain(error: unknown): Error {
    if (error instanceof RetriableError || (error instanceof Error && !isOfDatabase(error))) return error;
    const known = refused(error, this.#url);
    const state = sqlState(error);
    const nextStep = nextSteps.find(({ states, text }) => states.test(state) && text.test(known.message));
    const message = nextStep === undefined ? known.message : `${known.message}. ${nextStep.nextStep}`;
    const isAway = (nextStep?.failureClass ?? known.failureClass) === "unavailable";
    return isAway
      ? new RetriableError(`the database does not respond as it should: ${message}`, { cause: error })
      : new Error(message, { cause: error });
  }
}

/** A connection for queries. All parts of the connector can use it at any time: their queries run one after another. */
export class Session {
  readonly client: Client;
  /** The server's version as a number, such as 150004 for 15.4. */
  readonly version: number;
  /** How many digits the currency of the database has after the point. The session prints money as if it had two. */
  readonly moneyDigits: number;
  /** The id of the server's process for this connection. */
  readonly pid: string;
  readonly #explain: (error: unknown) => Error;
  readonly #queries = new OneAtATime();

  constructor(client: Client, version: number, explain: (error: unknown) => Error, moneyDigits = 2, pid = "0") {
    this.pid = pid;
    this.client = client;
    this.moneyDigits = moneyDigits;
    this.version = version;
    this.#explain = explain;
  }

  /** Runs a query and returns its rows. All values are texts. Rejects with an error that says what to do. */
  query<Row extends object = Record<string, string | null>>(
    sql: string,
    values?: readonly (string | null)[],
  ): Promise<Row[]> {
    return this.alone(async () => (await this.client.query<Row>(sql, values as string[] | undefined)).rows);
  }

  /** Runs `work` alone: other queries on this connection wait until it has ended. */
  alone<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#queries.run(async () => {
      try {
        return await work();
      } catch (error) {
        throw this.#explain(error);
      }
    });
  }

  async close(): Promise<void> {
    await endClient(this.client);
  }
}

function sqlState(error: unknown): string {
  const { cause, code = "" } = error as { readonly code?: string; readonly cause?: unknown };
  return error instanceof DatabaseError && cause !== undefined ? sqlState(cause) : code;
}

/**
 * Whether an error comes from the driver or the network. The connector looks for PostgreSQL's texts in the messages of such errors, to tell the user what to
 * do. It does not do so for errors that the connector itself has made: they may contain names of tables and columns that look like these texts.
 */
function isOfDatabase(error: Error): boolean {
  return (
    error instanceof DatabaseError ||
    "code" in error ||
    /^(Connection terminated|Client (was closed|has encountered)|Query read timeout|timeout expired)/.test(
      error.message,
    )
  );
}

interface NextStep {
  readonly states: RegExp;
  readonly text: RegExp;
  readonly nextStep: string;
  readonly failureClass?: FailureClass;
}

const nextSteps: readonly NextStep[] = [
  {
    states: /^28/,
    text: /replication/,
    nextStep: 'Grant the user the privilege: ALTER ROLE "USER" REPLICATION; and allow it in pg_hba.conf',
  },
  { states: /^28/, text: /./, nextStep: "Check database.user, database.password and the server's pg_hba.conf" },
  { states: /^3D000/, text: /./, nextStep: "Check database.dbname" },
  {
    states: /^55006/,
    text: /is active/,
    nextStep:
      "Another connector reads from this slot, or an earlier run has not ended yet. Each connector needs its own slot.name",
    failureClass: "unavailable",
  },
  { states: /^55000/, text: /wal_level/, nextStep: "Run ALTER SYSTEM SET wal_level = logical; and restart the server" },
  {
    states: /^53400/,
    text: /replication slots/,
    nextStep:
      "Raise max_replication_slots and restart the server, or drop a slot that nobody uses (see pg_replication_slots)",
    failureClass: "configuration",
  },
  { states: /^53300/, text: /wal_senders|max_wal_senders/, nextStep: "Raise max_wal_senders and restart the server" },
  {
    states: /^(58P01|55000)/,
    text: /has already been removed|can no longer get changes|invalidated/,
    nextStep:
      "The database has removed log that the connector had not read, so changes are lost. Delete the connector's offsets and drop the slot: the connector then reads all tables again. Raise max_slot_wal_keep_size to keep more log",
  },
  {
    states: /^42501/,
    text: /publication|superuser/,
    nextStep:
      "Set publication.autocreate.mode=filtered, or create the publication as a superuser; blum cdc check prints the SQL",
  },
  {
    states: /^(22021|22P05)/,
    text: /encoding/,
    nextStep:
      "A string in the database cannot be converted to UTF-8. Correct it; if it is in the log, also drop the slot and read the tables again",
  },
  {
    states: /^25006/,
    text: /PUBLICATION|ALTER TABLE|CREATE TABLE/,
    nextStep:
      "Let an administrator run this statement, or set database.initial.statements=SET default_transaction_read_only = off",
  },
  {
    states: /^55P03/,
    text: /lock timeout/,
    nextStep: "Another session holds a lock on a table: wait until it ends, or raise snapshot.lock.timeout.ms",
  },
  { states: /^57014/, text: /statement timeout/, nextStep: "Raise database.query.timeout.ms" },
  { states: /^42501/, text: /./, nextStep: "blum cdc check prints the SQL that grants the privileges" },
  {
    states: /^42704/,
    text: /publication .* does not exist/,
    nextStep: "Create it, or remove publication.autocreate.mode=disabled",
  },
];
