// Takes incremental snapshots of tables in memory. A snapshot writes a mark to the database's log before and after it reads a chunk. In this test there is no
// log: the snapshot gets each mark back immediately.
import { type Config, struct } from "@blumfeld/connect";
import { TestLogger } from "@blumfeld/connect/harness/test-logger.ts";
import { expect, test } from "vitest";
import { TableFormats } from "../records/table-format.ts";
import type { Row, Table } from "../table.ts";
import { plainType } from "../types/plain-types.ts";
import { type ChunkSource, IncrementalSnapshot, type KeyTexts } from "./incremental-snapshot.ts";

const column = (name: string) => ({ name, type: plainType("string"), isOptional: true, typeName: "TEXT" });
const table: Table = { id: { namespace: "shop", name: "t" }, columns: [column("a"), column("b")], keyColumns: [] };

interface Reading {
  readonly table: Table;
  readonly rows: readonly Row[];
  readonly surrogateKey: string | null;
  readonly config?: Config;
  /** Rows that change while the first chunk is being read. The test reports them as the database's log would do. */
  readonly changed?: readonly Row[];
  /** How many queries for chunks fail before the first one succeeds. */
  readonly failures?: number;
}

/** Takes an incremental snapshot in chunks of two rows, in the order of the first column, and returns the rows that it has sent. */
async function rowsSent({
  changed = [],
  config = {},
  failures = 0,
  rows,
  surrogateKey,
  table,
}: Reading): Promise<Row[]> {
  const sent: Row[] = [];
  // NULL is the smallest key. An empty text is the smallest text, so it stands for NULL here.
  const rank = (key: KeyTexts | null): string => key?.[0] ?? "";
  const ordered = [...rows].sort((one, other) => (rank(one as KeyTexts) < rank(other as KeyTexts) ? -1 : 1));
  const keyOf = (row: Row | undefined): KeyTexts | null => (row === undefined ? null : [row[0] as string | null]);
  let unread = changed;
  let failuresLeft = failures;
  const source: ChunkSource = {
    tables: async () => [table],
    largestKey: async () => keyOf(ordered.at(-1)),
    async chunk(_, { after, rowsMax, until }) {
      if (failuresLeft-- > 0) throw new Error("there is no column b");
      for (const row of unread) snapshot.onChange(table, row);
      unread = [];
      const found = ordered
        .filter((row) => rank(keyOf(row)) <= rank(until) && (after === null || rank(keyOf(row)) > rank(after)))
        .slice(0, rowsMax);
      return { rows: found, lastKey: keyOf(found.at(-1)) };
    },
    mark: async (kind, id) => snapshot.onMark(kind, id, (_, row) => sent.push(row)),
  };
  const formats = new TableFormats({ "topic.prefix": "p", ...config }, struct({}));
  const logger = new TestLogger();
  const snapshot = new IncrementalSnapshot({
    source,
    formats,
    rowsMax: 2,
    logger,
    fail: (error) => expect.unreachable(String(error)),
  });
  await snapshot.add({ id: "s", kind: "incremental", tables: ["shop.t"], conditions: [], surrogateKey });
  await expect.poll(() => snapshot.isRunning).toBe(false);
  return sent;
}

test("every row of a table without a key is sent, also if rows are equal or have NULL in the surrogate key", async () => {
  const rows = [
    [null, "x"],
    [null, "y"],
    [null, "z"],
    ["1", "x"],
    ["2", "x"],
    ["2", "x"],
    ["2", "y"],
    ["3", "x"],
  ];
  expect(await rowsSent({ table, rows, surrogateKey: "a" })).toEqual(rows);
  const changed = [
    ["1", "new"],
    [null, "y"],
  ];
  expect(await rowsSent({ table, rows, surrogateKey: "a", changed })).toEqual(rows.filter((_, index) => index !== 1));
});

test("every row is sent if several have the same record key, which message.key.columns has chosen", async () => {
  const rows = ["1", "2", "3", "4", "5"].map((id) => [id, "same"]);
  const config = { "message.key.columns": "shop.t:b" };
  expect(await rowsSent({ table: { ...table, keyColumns: ["a"] }, rows, surrogateKey: null, config })).toEqual(rows);
});

test("a chunk that fails, as after ALTER TABLE, is read once more before the table is left out", async () => {
  const rows = [["1", "x"]];
  const reading = { table: { ...table, keyColumns: ["a"] }, rows, surrogateKey: null };
  expect(await rowsSent({ ...reading, failures: 1 })).toEqual(rows);
  expect(await rowsSent({ ...reading, failures: 2 })).toEqual([]);
});

test("a stored offset that somebody has damaged is an error, and no silent end of the snapshot", () => {
  const unused = (): never => expect.unreachable();
  const snapshot = new IncrementalSnapshot({
    source: { tables: unused, largestKey: unused, chunk: unused, mark: unused },
    formats: new TableFormats({ "topic.prefix": "p" }, struct({})),
    rowsMax: 2,
    logger: new TestLogger(),
    fail: unused,
  });
  const offset = { incremental_snapshot_correlation_id: "s", incremental_snapshot_collections: "[{" };
  expect(() => snapshot.restore(offset)).toThrow("incremental_snapshot_collections in the stored offset is not JSON");
});
