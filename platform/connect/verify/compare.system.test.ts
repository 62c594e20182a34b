// Tests the comparison on tables in memory, with a copy that follows its source after a delay of virtual time.
import fc from "fast-check";
import { expect, test } from "vitest";
import type { Cell, RowsRequest } from "../api/comparison.ts";
import { RetriableError } from "../api/connector.ts";
import { schemaOf } from "../data/schema.ts";
import { Comparison } from "./compare.ts";

type Rows = readonly (readonly Cell[])[];

interface World {
  source(nowMs: number): Rows;
  copy(nowMs: number): Rows;
  /** How long the copy needs for a change. */
  readonly lagMs?: number;
  readonly batchRowsMax?: number;
}

const schema = schemaOf("string");
const columns = ["id", "a", "b"].map((name) => ({ name, field: name, schema, exactSchema: schema, show: String }));
const usual = { columns, keyCount: 1, rowsEstimate: null, waitMs: 30_000, signal: new AbortController().signal };
const rowsOf = (count: number): Rows => Array.from({ length: count }, (_, id) => [String(id), `a${id}`, null]);

async function compare({ batchRowsMax = 1000, copy, lagMs = 0, source }: World) {
  let nowMs = 0;
  let readings = 0;
  const side = (rowsAt: World["source"]) => ({
    async read({ onRow }: RowsRequest) {
      readings++;
      for (const row of rowsAt(nowMs)) onRow((at) => row[at]!);
    },
  });
  const rows = await new Comparison({
    source: side(source),
    copy: side(copy),
    ...usual,
    batchRowsMax,
    async mark() {
      const markMs = nowMs;
      return async () => (nowMs >= markMs + lagMs ? null : "the sink is behind");
    },
    nowMs: () => nowMs,
    async sleep(ms) {
      nowMs += ms;
    },
  }).run();
  return { ...rows, readings };
}

test("equal tables are read once, in any order", async () => {
  const result = await compare({ source: () => rowsOf(500), copy: () => rowsOf(500).toReversed() });
  expect(result).toMatchObject({ sourceRows: 500, copyRows: 500, differenceCount: 0, unsettled: null, readings: 2 });
});

test("each kind of difference is found, with its columns", async () => {
  const copy = [
    ["0", "a0", ""],
    ["2", "a2", null],
    ["2", "a2", null],
    ["3", "a3", null],
    ["9", null, null],
  ];
  const { differences } = await compare({ source: () => rowsOf(4), copy: () => copy });
  expect(differences).toEqual([
    { kind: "changed", key: { id: "0" }, columns: [{ name: "b", source: null, copy: "" }] },
    { kind: "missing", key: { id: "1" }, columns: [] },
    { kind: "duplicate", key: { id: "2" }, columns: [] },
    { kind: "extra", key: { id: "9" }, columns: [] },
  ]);
});

test("rows in flight are never reported, and a lost change among them always is", async () => {
  const change = fc.record({ id: fc.nat(9), atMs: fc.integer({ min: -5000, max: 9000 }), isDelete: fc.boolean() });
  await fc.assert(
    fc.asyncProperty(
      fc.array(change, { maxLength: 25 }),
      fc.nat(4000),
      fc.boolean(),
      async (changes, lagMs, isLost) => {
        const rowsAt = (nowMs: number): Rows => {
          const rows = new Map<number, Cell[]>();
          for (const [at, { atMs, id, isDelete }] of changes.toSorted((one, other) => one.atMs - other.atMs).entries())
            if (atMs <= nowMs && isDelete) rows.delete(id);
            else if (atMs <= nowMs) rows.set(id, [String(id), String(at), null]);
          return [...rows.values()];
        };
        const source = (nowMs: number): Rows => [...rowsAt(nowMs), ...(isLost ? [["lost", "x", null]] : [])];
        const { differences } = await compare({ source, copy: (nowMs) => rowsAt(nowMs - lagMs), lagMs });
        expect(differences.map(({ key }) => key.id)).toEqual(isLost ? ["lost"] : []);
      },
    ),
    { numRuns: 25 },
  );
});

test("a copy that never catches up, and a row that never rests, stay in doubt", async () => {
  const stuck = await compare({ source: () => rowsOf(3), copy: () => rowsOf(1), lagMs: Number.POSITIVE_INFINITY });
  expect(stuck).toMatchObject({
    differenceCount: 0,
    unsettled: { count: 2, reason: "the copy has not caught up in 30 s: the sink is behind" },
  });
  const counter = (nowMs: number): Rows => [["1", String(nowMs), null]];
  const restless = await compare({ source: counter, copy: (nowMs) => counter(nowMs - 7), lagMs: 7 });
  expect(restless).toMatchObject({ differenceCount: 0, unsettled: { count: 1 } });
});

test("a batch that was only in flight hides no later one, and the rest after a difference is counted", async () => {
  const late = (nowMs: number): Rows => rowsOf(40).filter(([id]) => nowMs > 0 && id !== "17");
  const one = await compare({ source: () => rowsOf(40), copy: late, batchRowsMax: 4 });
  expect(one.differences).toMatchObject([{ kind: "missing", key: { id: "17" } }]);
  const many = await compare({ source: () => rowsOf(400), copy: () => [], batchRowsMax: 150 });
  expect([many.differences.length, many.differenceCount, many.rangesLeft > 240]).toEqual([100, 150, true]);
});

test("the failure of one side ends the reading of the other, and is the reason", async () => {
  const waiting = {
    read: ({ signal }: RowsRequest) =>
      new Promise<void>((_, reject) => signal.addEventListener("abort", () => reject(new Error("ended")))),
  };
  const failing = { read: () => Promise.reject(new Error("the bucket is gone")) };
  const parts = {
    ...usual,
    source: waiting,
    copy: failing,
    mark: () => Promise.reject(),
    sleep: () => Promise.reject(),
  };
  await expect(new Comparison({ ...parts, nowMs: () => 0 }).run()).rejects.toThrow("the bucket is gone");
});

test("a row whose key is not valid UTF-8 is found in the range that its bytes have", async () => {
  const bytes = new DataView(Uint8Array.of(0xff).buffer);
  const copy = {
    read: async ({ onRow }: RowsRequest) =>
      onRow(
        () => "\ufffd",
        (_, writer) => writer.utf8(bytes, 0, 1),
      ),
  };
  const parts = { ...usual, copy, source: { async read() {} }, mark: async () => async () => null, async sleep() {} };
  expect((await new Comparison({ ...parts, nowMs: () => 0 }).run()).differences).toMatchObject([{ kind: "extra" }]);
});

test("a copy that cannot be read for now is read again when it has caught up", async () => {
  const repairedAfter = (lagMs: number, error: Error) =>
    compare({
      lagMs,
      source: () => rowsOf(2),
      copy(nowMs) {
        if (nowMs < lagMs) throw error;
        return rowsOf(2);
      },
    });
  expect(await repairedAfter(5000, new RetriableError("no file"))).toMatchObject({ copyRows: 2, differenceCount: 0 });
  await expect(repairedAfter(40_000, new RetriableError("no file"))).rejects.toThrow("no file");
  await expect(repairedAfter(5000, new Error("denied"))).rejects.toThrow("denied");
});
