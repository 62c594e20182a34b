// Changes rows at random while connector, worker, broker and database are killed by turns. Afterwards the tables that are rebuilt from the topics must equal
// the database's, and the topics must have every change, in order. `npm run check -- compat cdc-postgres` runs this.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { describe, expect, test } from "vitest";
import { databasePassword, startPostgresql } from "../connect/databases.ts";
import { startKilledBroker, startKilledWorker } from "../connect/killed-servers.ts";
import { readTopics } from "./workload.ts";

const statementCount = Number(process.env.BLUMFELD_CDC_STATEMENTS ?? 200_000);
const seed = Number(process.env.BLUMFELD_CDC_SEED ?? 1);
const keyCount = 500;
/** How long changes are made and read between two kills. */
const workMs = 4000;
const catchUpMsMax = 300_000;

/** Each change of a row gets a number, which rises with each change. The same transaction writes the change to the table `history`. */
const schema = `
CREATE SEQUENCE changes;
CREATE TABLE history (tab text, id int, n bigint, op text);
CREATE TABLE short (id int PRIMARY KEY, n bigint, name text, note text);
CREATE TABLE whole (id int PRIMARY KEY, n bigint, name text, note text);
ALTER TABLE short ALTER note SET STORAGE EXTERNAL;
ALTER TABLE whole ALTER note SET STORAGE EXTERNAL;
ALTER TABLE whole REPLICA IDENTITY FULL;
CREATE FUNCTION count_change() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n = nextval(''changes''); RETURN NEW; END';
CREATE FUNCTION note_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF TG_OP = 'DELETE' THEN
    INSERT INTO history VALUES (TG_TABLE_NAME, OLD.id, OLD.n, 'd');
  ELSE
    INSERT INTO history VALUES (TG_TABLE_NAME, NEW.id, NEW.n, 'w');
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER a BEFORE INSERT OR UPDATE ON short FOR EACH ROW EXECUTE FUNCTION count_change();
CREATE TRIGGER a BEFORE INSERT OR UPDATE ON whole FOR EACH ROW EXECUTE FUNCTION count_change();
CREATE TRIGGER b AFTER INSERT OR UPDATE OR DELETE ON short FOR EACH ROW EXECUTE FUNCTION note_change();
CREATE TRIGGER b AFTER INSERT OR UPDATE OR DELETE ON whole FOR EACH ROW EXECUTE FUNCTION note_change();`;

/** A small generator of numbers (mulberry32), so that a seed gives the same statements again. */
function randomOf(start: number): (below: number) => number {
  let state = start;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

/** Returns a random SQL statement for one of the two writers. Each writer changes only its own half of the keys, so that they do not wait for each other. */
function statement(random: (below: number) => number, writer: number): string {
  const table = random(2) === 0 ? "short" : "whole";
  const id = 2 * random(keyCount / 2) + writer;
  switch (random(10)) {
    case 0:
      return `DELETE FROM ${table} WHERE id = ${id}`;
    case 1:
      return `UPDATE ${table} SET id = ${id + keyCount} WHERE id = ${id} AND NOT EXISTS (SELECT FROM ${table} WHERE id = ${id + keyCount})`;
    case 2:
      return `DELETE FROM ${table} WHERE id = ${id + keyCount}`;
    case 3:
      return `UPDATE ${table} SET note = repeat('note ${random(100)} ', ${random(2000)}) WHERE id = ${id}`;
    default:
      return `INSERT INTO ${table} VALUES (${id}, 0, 'name ${random(1000)}', 'short') ON CONFLICT (id) DO UPDATE SET name = EXCLUDED.name`;
  }
}

interface Row {
  readonly id: number;
  readonly n: number;
  readonly name: string;
  readonly note: string;
}

describe("kills by turns under change data capture", () => {
  test("the topics have every change in order, and the tables come out", { timeout: 3_000_000 }, async () => {
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-cdc-kills-"));
    await using broker = await startKilledBroker(folder);
    await using database = await startPostgresql(["wal_level=logical"]);
    const login = {
      host: "127.0.0.1",
      port: database.port,
      user: "postgres",
      password: databasePassword,
      database: "postgres",
    };
    const connect = async (): Promise<pg.Client> => {
      for (;;) {
        const client = new pg.Client(login);
        client.on("error", () => {});
        try {
          await client.connect();
          return client;
        } catch {
          // The database was killed and is starting again. Wait before the next attempt.
          await delay(100);
        }
      }
    };
    const query = async <Result extends object>(text: string): Promise<Result[]> => {
      const client = await connect();
      try {
        return (await client.query<Result>(text)).rows;
      } finally {
        await client.end();
      }
    };
    await query(schema);
    await using worker = await startKilledWorker(broker.bootstrap, folder, {
      "blumfeld.task.restart.delay.max.ms": 2000,
    });
    const config = {
      "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
      "plugin.name": "pgoutput",
      "topic.prefix": "kills",
      "slot.name": "kills",
      "publication.name": "kills",
      "table.include.list": "public.short,public.whole",
      "database.hostname": "127.0.0.1",
      "database.port": String(database.port),
      "database.user": "postgres",
      "database.password": databasePassword,
      "database.dbname": "postgres",
    };
    const read = async (table: string) => readTopics(broker.bootstrap, [`kills.public.${table}`]);
    const untilRead = async (name: string): Promise<void> => {
      const endMs = performance.now() + catchUpMsMax;
      while (!(await read("whole")).some(({ value }) => value?.includes(`"${name}"`))) {
        if (performance.now() > endMs)
          throw new Error(`not caught up: ${JSON.stringify(await worker.ask("GET", "/connectors/kills/status"))}`);
        await delay(500);
      }
    };
    // The connector first takes a snapshot, which shows only the result of earlier changes. Every change after the row that is inserted here must arrive as a
    // record of its own.
    await query("INSERT INTO whole VALUES (-2, 0, 'the beginning', '')");
    await worker.put("kills", config);
    await untilRead("the beginning");

    let isOver = false;
    const write = async (writer: number): Promise<void> => {
      const random = randomOf(seed + writer);
      let client = await connect();
      for (let done = 0; done < statementCount / 2;) {
        const size = 1 + random(20);
        const end = random(10) === 0 ? "ROLLBACK" : "COMMIT";
        const statements = Array.from({ length: size }, () => statement(random, writer));
        done += size;
        try {
          await client.query(`BEGIN; ${statements.join("; ")}; ${end}`);
        } catch {
          // The database was killed. Whether it has committed this transaction does not matter here: the table `history` tells that.
          await client.end().catch(() => {});
          client = await connect();
        }
      }
      await client.end();
    };
    const writing = Promise.all([write(0), write(1)]).then(() => {
      isOver = true;
    });
    const kills = [
      async () => void (await worker.ask("POST", "/connectors/kills/restart?includeTasks=true")),
      async () => {
        await worker.kill();
        await worker.start();
      },
      async () => {
        await broker.kill();
        await broker.start();
      },
      async () => {
        await database.kill();
        await database.start();
      },
    ];
    for (let turn = 0; !isOver || turn < kills.length; turn++) {
      await delay(workMs);
      await kills[turn % kills.length]!();
    }
    await writing;

    await query("INSERT INTO whole VALUES (-1, 0, 'the end', '')");
    await untilRead("the end");

    for (const table of ["short", "whole"]) {
      const records = await read(table);
      const rebuilt = new Map<number, Row>();
      const seen = new Set<string>();
      const last = new Map<number, number>();
      const disorder: string[] = [];
      for (const { value } of records) {
        const envelope =
          value === null ? null : (JSON.parse(value) as { op: string; before: Row | null; after: Row | null });
        if (envelope === null) continue;
        const { after, before, op } = envelope;
        const { id } = (after ?? before)!;
        if (after === null) {
          seen.add(`d ${id} ${before!.n}`);
          rebuilt.delete(id);
          continue;
        }
        const mark = `w ${id} ${after.n}`;
        // After a kill, the connector sends some changes a second time, after newer ones. That is no error. So only the first record of each change must be in
        // the right order.
        if (!seen.has(mark) && (last.get(id) ?? 0) > after.n) disorder.push(`${op} ${mark} after ${last.get(id)}`);
        if (!seen.has(mark)) last.set(id, after.n);
        seen.add(mark);
        const note = after.note === "__debezium_unavailable_value" ? (rebuilt.get(id)?.note ?? after.note) : after.note;
        rebuilt.set(id, { ...after, note });
      }
      expect(disorder).toEqual([]);
      const history = await query<{ id: number; n: string; op: string }>(
        `SELECT id, n, op FROM history WHERE tab = '${table}' AND (op = 'w' OR tab = 'whole')`,
      );
      const missing = history.filter(({ id, n, op }) => !seen.has(`${op} ${id} ${n}`));
      expect({ table, changes: history.length > 0, missing: missing.slice(0, 10) }).toEqual({
        table,
        changes: true,
        missing: [],
      });
      const rows = await query<Row>(`SELECT id, n::int AS n, name, note FROM ${table} ORDER BY id`);
      const differing = rows.filter((row) => {
        const own = rebuilt.get(row.id);
        // If a change of a row's key leaves a long text as it was, the database's log does not contain the text. The record then has a placeholder instead of
        // it.
        const isSameNote =
          own?.note === row.note || (table === "short" && own?.note === "__debezium_unavailable_value");
        return own?.n !== row.n || own.name !== row.name || !isSameNote;
      });
      expect({ table, rows: rebuilt.size, differing: differing.slice(0, 3) }).toEqual({
        table,
        rows: rows.length,
        differing: [],
      });
      process.stderr.write(`${table}: ${records.length} records, ${history.length} changes, ${rows.length} rows\n`);
    }
    rmSync(folder, { recursive: true, force: true });
  });
});
