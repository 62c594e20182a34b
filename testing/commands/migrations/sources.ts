// A seed's own database in PostgreSQL, MariaDB, MySQL or MongoDB: carries out its changes, and reads its tables.
import { type ClientSession, type Db, type Document, Double, Long } from "mongodb";
import { databasePassword } from "../compat/connect/databases.ts";
import { type Change, isString, type SqlEngine, type Value, type Values } from "./changes.ts";
import { ForkingServer } from "./forking-server.ts";
import type { Row } from "./judge.ts";
import type { Setup } from "./plan.ts";
import { type Servers, startDatabase } from "./servers.ts";
import type { SharedWorker } from "./shared-worker.ts";
import { connectTo, firstDatabaseOf, noRowsIfMissing, users } from "./sql-client.ts";
import { Statements } from "./statements.ts";
import { applicationName, blockedSql, LockWatch, type Waits } from "./waits.ts";

export interface Source extends AsyncDisposable {
  /** As `blum lake add --database` takes it. */
  readonly url: URL;
  /** What stands before a table's name in the connector's settings. */
  readonly namespace: string;
  readonly watch: LockWatch;
  apply(changes: readonly Change[], isTransaction: boolean): Promise<void>;
  /** Like `apply`, on a second connection and without a trace. */
  write(change: Change): Promise<void>;
  /** Deletes no row of the table, if that exists. */
  touch(table: string): Promise<void>;
  /** Only for a seed that has its own server. No statement may run meanwhile. */
  outage(work: (server: ForkingServer) => Promise<void>): Promise<void>;
  /** Adds a row to the table `marks`. When its topic has that row, the connector has read all earlier changes. */
  mark(text: string): Promise<void>;
  rowsOf(table: string): Promise<readonly Row[]>;
}

export type Trace = (line: string) => void;

export const marksTable = "marks";

/** The limit only ends a statement that would hang. */
const lockWaitSecondsMax = 60;

export interface SourceParts {
  readonly servers: Servers;
  readonly worker: SharedWorker;
  readonly setup: Pick<Setup, "engine" | "isNewest" | "forks">;
  readonly name: string;
  readonly waits: Waits;
  readonly trace: Trace;
}

export function openSource(parts: SourceParts): Promise<Source> {
  const { engine } = parts.setup;
  return engine === "mongodb" ? openMongodb(parts) : openSql(parts, engine);
}

/** The application's two connections, and one that looks at their locks. */
async function openSessions(engine: SqlEngine, port: number, name: string) {
  const connect = () => connectTo(engine, port, name);
  const [migrator, writer, watcher] = await Promise.all([connect(), connect(), connect()]);
  const ids: unknown[] = [];
  for (const client of [migrator, writer]) {
    if (engine === "postgresql") {
      await client.query(`SET application_name = '${applicationName}'; SET lock_timeout = '${lockWaitSecondsMax}s'`);
    } else {
      await client.query(`SET lock_wait_timeout = ${lockWaitSecondsMax}`);
      ids.push((await client.query("SELECT connection_id() AS id"))[0]!.id);
    }
  }
  return {
    migrator,
    writer,
    blocked: async () => (await watcher.query(blockedSql(engine, ids))).map(({ statement }) => String(statement)),
    close: () => Promise.all([migrator, writer, watcher].map((client) => client[Symbol.asyncDispose]())),
  };
}

async function openSql(
  { name, servers, setup, trace, waits, worker }: SourceParts,
  engine: SqlEngine,
): Promise<Source> {
  const isPostgres = engine === "postgresql";
  const ownServer = setup.forks ? await startDatabase(engine, setup.isNewest) : null;
  const server = ownServer ?? (await servers.sql(engine, setup.isNewest));
  await using first = await connectTo(engine, server.port, firstDatabaseOf(engine));
  // PostgreSQL would otherwise write the new database to its log, which every other seed's connector has to decode.
  await first.query(`CREATE DATABASE ${name}${isPostgres ? " STRATEGY FILE_COPY" : ""}`);
  let sessions = await openSessions(engine, server.port, name);
  await sessions.migrator.query(`CREATE TABLE ${marksTable} (id varchar(40) PRIMARY KEY)`);
  const watch = new LockWatch(waits, async () => {
    const blocked = await sessions.blocked();
    if (blocked.length > 0) await worker.untilResponsive();
    return blocked;
  });
  const statements = new Statements(engine);
  const login = `${users[engine]}:${encodeURIComponent(databasePassword)}`;
  return {
    url: new URL(
      `${engine}://${login}@127.0.0.1:${server.port}/${name}${engine === "mysql" ? "?allowPublicKeyRetrieval=true" : ""}`,
    ),
    watch,
    namespace: isPostgres ? "public" : name,
    async apply(changes, isTransaction) {
      const all = changes.flatMap((change) => statements.of(change));
      for (const sql of isTransaction ? ["BEGIN", ...all, "COMMIT"] : all) {
        trace(sql);
        await watch.timed(() => sessions.migrator.query(sql));
      }
    },
    async write(change) {
      for (const sql of statements.of(change)) await watch.timed(() => sessions.writer.query(sql));
    },
    touch: (table) =>
      watch.timed(() => sessions.writer.query(`DELETE FROM ${table} WHERE 1 = 0`).catch(noRowsIfMissing)),
    async outage(work) {
      await sessions.close();
      await work(new ForkingServer(engine, ownServer!));
      sessions = await openSessions(engine, server.port, name);
    },
    mark: (text) => watch.timed(() => sessions.migrator.query(`INSERT INTO ${marksTable} VALUES ('${text}')`)),
    rowsOf: (table) => sessions.migrator.rowsOf(table),
    async [Symbol.asyncDispose]() {
      await using _ = ownServer;
      if (isPostgres && ownServer === null)
        await sessions.migrator.query(
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database() AND NOT active",
        );
      await sessions.close();
    },
  };
}

async function openMongodb({ name, servers, trace, waits }: SourceParts): Promise<Source> {
  // Change streams and queries hold no lock for which a write could wait.
  const watch = new LockWatch(waits, async () => []);
  const { client, uri } = await servers.mongodb();
  const db = client.db(name);
  const url = new URL(uri);
  url.pathname = name;
  return {
    url,
    watch,
    namespace: name,
    async apply(changes, isTransaction) {
      const applyAll = async (session?: ClientSession): Promise<void> => {
        for (const change of changes) {
          trace(`${session ? "in a transaction: " : ""}${JSON.stringify(change, shownValues)}`);
          await watch.timed(async () => applyToCollection(db, change, session));
        }
      };
      if (isTransaction && changes.every(({ kind }) => /^(insert|update|delete)$/.test(kind)))
        await client.withSession((session) => session.withTransaction(applyAll));
      else await applyAll();
    },
    write: (change) => watch.timed(async () => applyToCollection(db, change, undefined)),
    touch: (table) => watch.timed(() => db.collection<{ _id: number }>(table).deleteOne({ _id: -1 })),
    outage: () => Promise.reject(new Error("all seeds share MongoDB's server, so none may stop it")),
    mark: async (text) => void (await db.collection(marksTable).insertOne({ text })),
    rowsOf: (table) => db.collection(table).find().toArray(),
    [Symbol.asyncDispose]: async () => {},
  };
}

const shownValues = (_: string, value: Partial<Value> | null): unknown =>
  value?.text === undefined ? value : value.text;

function bsonOf({ text, type }: Value): unknown {
  if (text === null || isString(type)) return text;
  if (type === "boolean") return text === "true";
  if (type === "bigint") return Long.fromString(text);
  return type === "double" ? new Double(Number(text)) : Number(text);
}

const fieldsOf = (values: Values): Document =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, bsonOf(value)]));

/** A collection has no columns, so a migration is an update of all its documents. */
function applyToCollection(db: Db, change: Change, session: ClientSession | undefined): Promise<unknown> | null {
  const collection = db.collection(change.table);
  const options = session === undefined ? {} : { session };
  switch (change.kind) {
    case "create":
      return db.createCollection(change.table);
    case "insert":
      return collection.insertMany(
        change.rows.map(fieldsOf).map((fields) => ({ _id: fields.id, ...fields })),
        options,
      );
    case "update":
      return collection.updateMany({ id: { $in: change.ids } }, { $set: fieldsOf(change.values) }, options);
    case "delete":
      return collection.deleteMany({ id: { $in: change.ids } }, options);
    case "add column": {
      const { default: given, name } = change.column;
      return given === null || given === "now" ? null : collection.updateMany({}, { $set: { [name]: bsonOf(given) } });
    }
    case "drop column":
      return collection.updateMany({}, { $unset: { [change.name]: "" } });
    case "rename column":
      return collection.updateMany({}, { $rename: { [change.name]: change.newName } });
    case "retype": {
      const { name, type } = change.column;
      const operator = isString(type) ? "$toString" : type === "double" ? "$toDouble" : "$strLenCP";
      return collection.updateMany({ [name]: { $ne: null } }, [{ $set: { [name]: { [operator]: `$${name}` } } }]);
    }
    case "truncate":
      return collection.deleteMany({});
    case "drop":
      return collection.drop();
    case "rename":
      return collection.rename(change.newName, { dropTarget: change.replaces });
    default:
      throw new Error(`MongoDB has no change of the kind "${change.kind}"`);
  }
}
