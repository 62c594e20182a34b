// A seed's own database in PostgreSQL, MariaDB or MongoDB: carries out its changes, and reads its tables.
import { type ClientSession, type Db, type Document, Double, Long } from "mongodb";
import { databasePassword } from "../compat/connect/databases.ts";
import { type Change, type Engine, isString, type Value, type Values } from "./changes.ts";
import type { Row } from "./judge.ts";
import type { Servers } from "./servers.ts";
import { connectTo, type SqlEngine, users } from "./sql-client.ts";
import { Statements } from "./statements.ts";

export interface Source extends AsyncDisposable {
  /** As `blum lake add --database` takes it. */
  readonly url: URL;
  /** What stands before a table's name in the connector's settings. */
  readonly namespace: string;
  apply(changes: readonly Change[], isTransaction: boolean): Promise<void>;
  /** Adds a row to the table `marks`. When its topic has that row, the connector has read all earlier changes. */
  mark(text: string): Promise<void>;
  rowsOf(table: string): Promise<readonly Row[]>;
}

export type Trace = (line: string) => void;

export const marksTable = "marks";

export function openSource(servers: Servers, engine: Engine, name: string, trace: Trace): Promise<Source> {
  return engine === "mongodb" ? openMongodb(servers, name, trace) : openSql(servers, engine, name, trace);
}

async function openSql(servers: Servers, engine: SqlEngine, name: string, trace: Trace): Promise<Source> {
  const isPostgres = engine === "postgresql";
  const server = await servers.sql(engine);
  // PostgreSQL would otherwise write the new database to its log, which every other seed's connector has to decode.
  await server.client.query(`CREATE DATABASE ${name}${isPostgres ? " STRATEGY FILE_COPY" : ""}`);
  const client = await connectTo(engine, server.port, name);
  await client.query(`CREATE TABLE ${marksTable} (id varchar(40) PRIMARY KEY)`);
  const statements = new Statements(engine);
  const login = `${users[engine]}:${encodeURIComponent(databasePassword)}`;
  return {
    url: new URL(`${engine}://${login}@127.0.0.1:${server.port}/${name}`),
    namespace: isPostgres ? "public" : name,
    async apply(changes, isTransaction) {
      const all = changes.flatMap((change) => statements.of(change));
      for (const sql of isTransaction ? ["BEGIN", ...all, "COMMIT"] : all) {
        trace(sql);
        await client.query(sql);
      }
    },
    mark: async (text) => void (await client.query(`INSERT INTO ${marksTable} VALUES ('${text}')`)),
    rowsOf: client.rowsOf,
    async [Symbol.asyncDispose]() {
      if (isPostgres)
        await client.query(
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database() AND NOT active",
        );
      await client[Symbol.asyncDispose]();
    },
  };
}

async function openMongodb(servers: Servers, name: string, trace: Trace): Promise<Source> {
  const { client, uri } = await servers.mongodb();
  const db = client.db(name);
  const url = new URL(uri);
  url.pathname = name;
  return {
    url,
    namespace: name,
    async apply(changes, isTransaction) {
      const applyAll = async (session?: ClientSession): Promise<void> => {
        for (const change of changes) {
          trace(`${session ? "in a transaction: " : ""}${JSON.stringify(change, shownValues)}`);
          await applyToCollection(db, change, session);
        }
      };
      if (isTransaction && changes.every(({ kind }) => /^(insert|update|delete)$/.test(kind)))
        await client.withSession((session) => session.withTransaction(applyAll));
      else await applyAll();
    },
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
