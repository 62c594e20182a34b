// What the outbox and `run` need of a PostgreSQL library, and adapters for three of them. The libraries are described
// by their shapes, so the client does not depend on them.
import { createHash } from "node:crypto";
import { clientError } from "../base/errors.ts";

/** A PostgreSQL database. `Transaction` is the object on which its library runs the statements of a transaction. */
export interface Database<Transaction> {
  /** Commits when `work` resolves, and rolls back when it rejects. */
  transaction<Result>(work: (transaction: Transaction) => Promise<Result>): Promise<Result>;
  /** Runs a statement with the parameters $1, $2 and so on, and resolves with its rows. */
  query(transaction: Transaction, text: string, values: readonly (string | null)[]): Promise<readonly unknown[]>;
}

/** What an adapter can do beyond the interface, because it knows a pool of `pg`. */
export interface PoolAccess {
  /** The server's host and port, for messages. */
  address(): string;
  /** Whether somebody waits for a connection of the pool. */
  hasWaiters(): boolean;
  /** Runs statements on a new connection, since those of the pool may all be dead or busy. Returns the rows of the last. */
  ask(text: string, timeoutMs: number): Promise<readonly unknown[]>;
  /** Like `Database.transaction`. It sends the statement `first` with BEGIN, and passes on how to close the connection. */
  transaction?<Result>(work: (transaction: unknown) => Promise<Result>, opening: Opening): Promise<Result>;
}

export interface Opening {
  readonly first: string;
  onConnected(close: () => void): void;
}

export const poolAccesses = new WeakMap<Database<unknown>, PoolAccess>();

interface PgStatement {
  readonly name: string;
  readonly text: string;
}

interface PgClient {
  query(
    statement: string | PgStatement,
    values?: unknown[],
  ): Promise<{ readonly command: string; readonly rows: unknown[] }>;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
  release(isBroken?: boolean): void;
}

interface PgPool<Client> {
  readonly totalCount: number;
  connect(): Promise<Client>;
  /** The compiler infers `Client` only if both overloads of `pg` are here. */
  connect(callback: never): void;
}

type SqlTag<Statement> = (strings: TemplateStringsArray, ...values: unknown[]) => Statement;

/** The client has only a few statements, but a program may pass its own to `query`. */
const statementNamesMax = 100;

/** A pooler may give a connection to programs of different versions, so the name follows from the text. */
function named(text: string, names: Map<string, string>): PgStatement {
  const name = names.get(text) ?? `blumfeld_${createHash("sha256").update(text).digest("base64url")}`;
  if (names.size < statementNamesMax) names.set(text, name);
  return { name, text };
}

/**
 * The database of a `Pool` of the package `pg`. The statements for the outbox and the positions are prepared once on
 * each connection. Set `prepare` to false behind a pooler that does not support prepared statements.
 */
export function pgDatabase<Client extends PgClient>(
  pool: PgPool<Client>,
  { prepare = true }: { readonly prepare?: boolean } = {},
): Database<Client> {
  if (typeof pool?.totalCount !== "number") throw clientError("CLIENT_INVALID_ARGUMENT", "pgDatabase needs a pg.Pool");
  const names = new Map<string, string>();
  async function transaction<Result>(work: (client: Client) => Promise<Result>, opening?: Opening): Promise<Result> {
    const client = await pool.connect();
    let isBroken = false;
    let isReleased = false;
    // Without a listener, a lost connection would end the process. The next statement reports the loss.
    const onBroken = (): void => {
      isBroken = true;
    };
    const release = (): void => {
      if (isReleased) return;
      isReleased = true;
      client.release(isBroken);
      if (!isBroken) client.off("error", onBroken);
    };
    client.on("error", onBroken);
    try {
      opening?.onConnected(() => {
        onBroken();
        release();
      });
      await client.query(opening?.first ? `BEGIN; ${opening.first}` : "BEGIN");
      const result = await work(client);
      const { command } = await client.query("COMMIT");
      if (command === "COMMIT") return result;
      throw new Error("the transaction was rolled back, because one of its statements had failed");
    } catch (error) {
      if (!isReleased) await client.query("ROLLBACK").catch(onBroken);
      throw error;
    } finally {
      release();
    }
  }
  const database: Database<Client> = {
    transaction: (work) => transaction(work),
    async query(client, text, values) {
      refuseOutside(client, pool);
      return (await client.query(prepare ? named(text, names) : text, [...values])).rows;
    },
  };
  return withPool(database, pool, transaction);
}

interface PoolParts {
  readonly options?: object;
  readonly waitingCount?: number;
  readonly Client?: new (
    options: object,
  ) => Omit<PgClient, "release"> & { host: string; port: number; connect(): Promise<unknown>; end(): Promise<void> };
}

/** Notes the access to the pool, if that is one of `pg`. */
function withPool<Transaction>(
  database: Database<Transaction>,
  pool: unknown,
  transaction?: PoolAccess["transaction"],
) {
  const { Client, options } = Object(pool) as PoolParts;
  if (Client === undefined || options === undefined) return database;
  poolAccesses.set(database, {
    ...(transaction && { transaction }),
    address() {
      const { host, port } = new Client(options);
      return `${host}:${port}`;
    },
    hasWaiters: () => ((pool as PoolParts).waitingCount ?? 0) > 0,
    async ask(text, timeoutMs) {
      // The pool's password is not enumerable.
      const login = { ...options, ...("password" in options && { password: options.password }) };
      const client = new Client({ ...login, connectionTimeoutMillis: timeoutMs, query_timeout: timeoutMs });
      // The calls report a lost connection.
      client.on("error", () => {});
      try {
        await client.connect();
        return [await client.query(text)].flat().at(-1)!.rows;
      } finally {
        client.end().catch(() => {});
      }
    },
  });
  return database;
}

/** The database of Drizzle. `sql` is the function of that name in `drizzle-orm`. */
export function drizzleDatabase<Statement, Transaction extends { execute(statement: Statement): PromiseLike<unknown> }>(
  db: { transaction<Result>(work: (transaction: Transaction) => Promise<Result>): Promise<Result> },
  sql: SqlTag<Statement>,
): Database<Transaction> {
  const database: Database<Transaction> = {
    transaction: (work) => db.transaction(work),
    async query(transaction, text, values) {
      refuseOutside(transaction, db);
      const result = await transaction.execute(tagged(sql, text, values));
      // Drizzle returns the result of its driver.
      return Array.isArray(result) ? result : (result as { readonly rows: unknown[] }).rows;
    },
  };
  return withPool(database, (db as { readonly $client?: unknown }).$client);
}

/** The database of Kysely. `sql` is the function of that name in `kysely`. */
export function kyselyDatabase<Transaction>(
  db: { transaction(): { execute<Result>(work: (transaction: Transaction) => Promise<Result>): Promise<Result> } },
  sql: SqlTag<{ execute(transaction: NoInfer<Transaction>): Promise<{ readonly rows: readonly unknown[] }> }>,
): Database<Transaction> {
  return {
    transaction: (work) => db.transaction().execute(work),
    async query(transaction, text, values) {
      refuseOutside(transaction, db);
      return (await tagged(sql, text, values).execute(transaction)).rows;
    },
  };
}

/** The whole database has the same methods as a transaction, but would commit the statement on its own. */
function refuseOutside(transaction: unknown, whole: unknown): void {
  if (transaction === whole)
    throw clientError("CLIENT_INVALID_ARGUMENT", "pass the open transaction instead of the pool or the database");
}

function tagged<Statement>(sql: SqlTag<Statement>, text: string, values: readonly unknown[]): Statement {
  const strings = text.split(/\$\d+/);
  const inOrder = [...text.matchAll(/\$(\d+)/g)].map(([, number]) => values[Number(number) - 1]);
  return sql(Object.assign(strings, { raw: [...strings] }), ...inOrder);
}

const causesMax = 8;

/** PostgreSQL's code for the error or for one of its causes. Null if the error is not from the server. */
export function sqlStateOf(error: unknown): string | null {
  let cause = error;
  for (let count = 0; count < causesMax && cause instanceof Error; count++) {
    if ("severity" in cause && "code" in cause) return String(cause.code);
    cause = cause.cause;
  }
  return null;
}
