// Changes the rows of some tables at random while a connector reads them, and reads the connector's records.
import { setTimeout as delay } from "node:timers/promises";
import { Consumer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import mysql from "mysql2/promise";
import type { CountedRow } from "./rebuilt-tables.ts";
import type { WrittenRecord } from "./shown-records.ts";

export const loadDatabase = "changing";
const loadTables: readonly string[] = ["one", "two", "three"];
const keyCount = 200;
const seed = 20_261_224;

export interface TableLoad extends AsyncDisposable {
  /** How many changes the database has accepted. */
  readonly changeCount: number;
  stop(): Promise<void>;
  /** All rows of all tables, by `table/id`. */
  rows(): Promise<ReadonlyMap<string, CountedRow>>;
}

export async function startLoad(server: mysql.ConnectionOptions): Promise<TableLoad> {
  const login = { ...server, allowPublicKeyRetrieval: true } as mysql.ConnectionOptions;
  const first = await mysql.createConnection(login);
  await first.query(`CREATE DATABASE ${loadDatabase}`);
  for (const table of loadTables)
    await first.query(
      `CREATE TABLE ${loadDatabase}.${table} (id int PRIMARY KEY, version int NOT NULL, text varchar(50))`,
    );
  await first.end();
  const random = seededRandom(seed);
  const stop = new AbortController();
  let changeCount = 0;
  const work = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      try {
        const connection = await mysql.createConnection({ ...login, database: loadDatabase });
        // While the database server is down, the driver emits an `error` in addition to the error of the running call. Ignore it.
        connection.on("error", () => {});
        try {
          while (!stop.signal.aborted) changeCount += await changeRows(connection, random);
        } finally {
          connection.destroy();
        }
      } catch {
        // The database server was killed. Wait before connecting again. It does not matter whether the last transaction was committed, because the records are
        // compared with the rows that the server has at the end.
        await delay(100);
      }
    }
  };
  const done = work();
  const end = async (): Promise<void> => {
    stop.abort();
    await done;
  };
  return {
    get changeCount() {
      return changeCount;
    },
    stop: end,
    async rows() {
      const connection = await mysql.createConnection({ ...login, database: loadDatabase });
      const rows = new Map<string, CountedRow>();
      for (const table of loadTables) {
        const [found] = await connection.query(`SELECT id, version, text FROM ${table}`);
        for (const row of found as CountedRow[]) rows.set(`${table}/${row.id}`, { ...row });
      }
      await connection.end();
      return rows;
    },
    [Symbol.asyncDispose]: end,
  };
}

/** Runs one transaction with random changes or, now and then, adds or drops a column of a table. Returns the number of changed rows. */
async function changeRows(connection: mysql.Connection, random: ReturnType<typeof seededRandom>): Promise<number> {
  const table = loadTables[random.below(loadTables.length)]!;
  if (random.below(100) === 0) {
    const column = `extra_${random.below(3)}`;
    const [found] = await connection.query(`SHOW COLUMNS FROM ${table} LIKE '${column}'`);
    const isThere = (found as unknown[]).length > 0;
    await connection.query(
      `ALTER TABLE ${table} ${isThere ? `DROP COLUMN ${column}` : `ADD COLUMN ${column} bigint DEFAULT 5 AFTER id`}`,
    );
    return 0;
  }
  let count = 0;
  await connection.beginTransaction();
  for (let left = 1 + random.below(20); left > 0; left--) {
    const id = random.below(keyCount);
    const kind = random.below(10);
    const text = `text ${random.below(1_000_000)}`;
    const statement =
      kind < 1
        ? `DELETE FROM ${table} WHERE id = ${id}`
        : kind < 3
          ? `UPDATE ${table} SET version = version + 1, text = '${text}' WHERE id BETWEEN ${id} AND ${id + 10}`
          : `INSERT INTO ${table} (id, version, text) VALUES (${id}, 1, '${text}') ON DUPLICATE KEY UPDATE version = version + 1, text = '${text}'`;
    const [{ affectedRows }] = (await connection.query(statement)) as unknown as [{ affectedRows: number }];
    count += affectedRows;
  }
  await (random.below(10) === 0 ? connection.rollback() : connection.commit());
  return count;
}

/** Reads the records of the changed tables. Leaves out those of transactions that a killed worker has left open. */
export async function readCommitted(bootstrapServers: string): Promise<Pick<WrittenRecord, "topic" | "value">[]> {
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  const topics = loadTables.map((table) => `my.${loadDatabase}.${table}`);
  await consumer.assignTopics(topics, "beginning");
  const records: { topic: string; offset: number; value: string | null }[] = [];
  for await (const message of consumer.messages({ until: "end" }))
    records.push({ topic: message.topic, offset: message.offset, value: message.valueText() });
  return records.sort((one, other) => one.offset - other.offset);
}
