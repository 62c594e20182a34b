import { Duplex } from "node:stream";
import { RetriableError } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import { applyStatement } from "../ddl/statements.ts";
import { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import { Catalog } from "../tables/catalog.ts";
import { RowFormats } from "../values/table-format.ts";
import { chunkSource } from "./chunk-source.ts";
import { explained } from "./problems.ts";
import type { SchemaStore } from "./schema-store.ts";
import { dialectOf, type ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import { readDefinitions } from "./snapshot-schema.ts";
import { unlessSilent } from "./stream.ts";

const facts: ServerFacts = { isMariadb: false, version: 80_036, variables: new Map(), charsets: new Map() };
const longNumber = "12345678901234567890";

function packet(payload: Buffer): Buffer {
  const header = Buffer.alloc(4);
  header.writeUIntLE(payload.length, 0, 3);
  return Buffer.concat([header, payload]);
}

/** Stands in for a database server. Answers each SELECT with one row, and sends the packet that ends the answer only a moment later. */
class SlowServer extends Duplex {
  readonly statements: string[] = [];

  override _read(): void {}

  override _write(command: Buffer, _: BufferEncoding, done: () => void): void {
    const sql = command.toString("utf8", 5);
    this.statements.push(sql);
    if (sql.startsWith("SELECT")) {
      const count = sql.split(" FROM ")[0]!.split(",").length;
      const columns = Array.from({ length: count }, () => packet(Buffer.from("column")));
      const value = Buffer.concat([Buffer.of(longNumber.length), Buffer.from(longNumber)]);
      const row = packet(Buffer.concat(Array.from({ length: count }, () => value)));
      const end = packet(Buffer.of(0xfe, 0, 0, 2, 0));
      this.push(Buffer.concat([packet(Buffer.of(count)), ...columns, end, row]));
      setImmediate(() => this.push(end));
    } else this.push(packet(Buffer.of(0, 0, 0)));
    done();
  }
}

/** Returns the object with which an incremental snapshot reads the table `t` piece by piece. It is connected to `server`. */
async function chunksOf(server: SlowServer) {
  const catalog = new Catalog();
  const context = { database: "shop", dialect: dialectOf(facts, 0n), serverCharset: null, hasExplicitTimestamps: true };
  applyStatement("CREATE TABLE t (id decimal(20) PRIMARY KEY, n decimal(20), f float)", catalog, context);
  const connection = new ServerConnection(server);
  const formats = new RowFormats({
    isMariadb: false,
    decimals: "precise",
    hasPreciseBigints: false,
    times: "adaptive_time_microseconds",
    binary: "bytes",
  });
  const source = chunkSource({
    sessions: {
      connect: vi.fn(async () => new ServerConnection(new SlowServer())).mockResolvedValueOnce(connection),
      end() {},
    } as unknown as Sessions,
    store: { catalog } as SchemaStore,
    formats,
    isCaptured: () => true,
    signalTable: "shop.signals",
    areMarksDeleted: false,
    queryTimeout: "max_execution_time=1000",
    nowMs: () => 0,
  });
  const request = { table: (await source.tables())[0]!, condition: null, surrogateKey: null };
  return { connection, source, request };
}

test("an incremental snapshot reads each answer to its end, compares long numbers exactly, and finds NULL", async () => {
  const server = new SlowServer();
  const { connection, request, source } = await chunksOf(server);
  const largest = await source.largestKey(request);
  expect(largest).toEqual([longNumber]);
  const { rows } = await source.chunk(request, { after: largest!, until: largest!, rowsMax: 10 });
  expect(rows).toEqual([[BigInt(longNumber), BigInt(longNumber), Math.fround(Number(longNumber))]]);
  expect(server.statements.at(-1)).toContain(`\`id\` > ${longNumber}`);
  const byOther = { ...request, surrogateKey: "n" };
  await source.chunk(byOther, { after: null, until: ["5"], rowsMax: 10 });
  expect(server.statements.at(-1)).toContain("WHERE (NOT ((`n` > 5)) OR `n` IS NULL) ORDER BY `n`");
  await source.chunk(byOther, { after: ["NULL"], until: ["5"], rowsMax: 10 });
  expect(server.statements.at(-1)).toContain("WHERE ((`n` IS NOT NULL)) AND");
  connection.close();
});

test("a window can open while the server still answers the last query of the one before", async () => {
  const { connection, request, source } = await chunksOf(new SlowServer());
  const answers = [source.largestKey(request), source.mark("open", "1"), source.largestKey(request)];
  expect(await Promise.all(answers)).toEqual([[longNumber], undefined, [longNumber]]);
  connection.close();
});

test("a chunk can be read later if the connection is lost, and a key of the type FLOAT keeps all its digits", async () => {
  const server = new SlowServer();
  const { connection, request, source } = await chunksOf(server);
  await source.largestKey({ ...request, surrogateKey: "f" });
  expect(server.statements.at(-1)).toContain("SELECT `f` + 0e0 FROM");
  connection.close();
  await expect(source.largestKey(request)).rejects.toBeInstanceOf(RetriableError);
});

test("a user without a right, or with a wrong password, is told what to do", () => {
  const denied = explained(new ServerError(1227, "42000", "Access denied; you need the RELOAD privilege"), null);
  expect(String(denied)).toContain("RELOAD privilege (error 1227). blum cdc check prints the SQL");
  const refused = explained(new ServerError(1045, "28000", "Access denied for user 'cdc'"), null);
  expect(String(refused)).toContain("Check database.user");
});

test("a snapshot leaves out a table that was dropped after the tables were listed", async () => {
  const catalog = new Catalog();
  const query = async (sql: string): Promise<string[][]> => {
    if (!sql.startsWith("SHOW CREATE")) return [];
    if (sql.includes("gone")) throw new ServerError(1146, "42S02", "Table 'shop.gone' doesn't exist");
    return [["kept", "CREATE TABLE `kept` (id int)"]];
  };
  const tables = ["gone", "kept"].map((name) => ({ database: "shop", name }));
  const store = { catalog, reads: () => true } as unknown as SchemaStore;
  await readDefinitions({ query } as unknown as ServerConnection, tables, { facts, store, wantsDatabases: false });
  expect(catalog.tables.map(({ name }) => name)).toEqual(["kept"]);
});

test("a connection is closed when nothing arrives, and not during a large event", () => {
  vi.useFakeTimers();
  try {
    const reasons: (string | undefined)[] = [];
    const connection = { receivedBytes: 0, close: (reason?: string) => void reasons.push(reason) };
    void unlessSilent(connection, 1000, new Promise(() => {}));
    for (let second = 0; second < 5; second++) {
      connection.receivedBytes += 10;
      vi.advanceTimersByTime(1000);
    }
    expect(reasons).toEqual([]);
    vi.advanceTimersByTime(1000);
    expect(reasons).toEqual(["no sign of life for 1000 ms"]);
  } finally {
    vi.useRealTimers();
  }
});
