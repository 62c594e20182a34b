// Positions of change records, in the orders in which the databases commit them.
import { describe, expect, it } from "vitest";
import {
  comparePositions,
  isTruncate,
  type LogPosition,
  nextEpoch,
  parsePosition,
  positionOf,
  positionText,
  resyncHeader,
  resyncIdOf,
  sequenceIn,
} from "./log-position.ts";

const at = (source: object): LogPosition => positionOf({ op: "c", source: { name: "shop", ...source } })!;
const postgres = (committed: number | null, lsn: number, more: object = {}): LogPosition =>
  at({ connector: "postgresql", lsn, sequence: JSON.stringify([committed && `${committed}`, `${lsn}`]), ...more });
const mysql = (file: string, pos: number, row: number, more: object = {}): LogPosition =>
  at({ connector: "mysql", file, pos: BigInt(pos), row, server_id: 1n, ...more });

function expectAscending(...positions: LogPosition[]): void {
  for (const [i, a] of positions.entries()) {
    expect(parsePosition(positionText(a))).toEqual(a);
    for (const [j, b] of positions.entries()) expect(comparePositions(a, b), `${i} and ${j}`).toBe(Math.sign(i - j));
  }
}

describe("positions in a database's log", () => {
  it("follow PostgreSQL's commits, and not the order in which transactions wrote", () => {
    expectAscending(postgres(null, 90), postgres(100, 500), postgres(600, 200), postgres(600, 300), postgres(700, 250));
  });

  it("put a snapshot after what it has seen, and before a transaction that was open while it was taken", () => {
    const snapshot = postgres(null, 999, { snapshot: "first", ts_ms: 20 });
    const seen = postgres(100, 400, { ts_ms: 10 });
    const open = postgres(500, 450, { ts_ms: 30 });
    expectAscending(seen, snapshot, open, postgres(1100, 300, { ts_ms: 40 }));
  });

  it("find the place of an incremental snapshot, which has no lsn, and of a record without sequence", () => {
    const chunk = postgres(100, 150, { lsn: null, snapshot: "incremental" });
    expectAscending(postgres(100, 120), chunk, at({ connector: "postgresql", lsn: 2n ** 60n }));
  });

  it("count binlog files by their numbers", () => {
    const snapshot = mysql("b.999999", 4, 0, { server_id: 0, snapshot: "true" });
    expectAscending(snapshot, mysql("b.999999", 900, 0), mysql("b.999999", 900, 1), mysql("b.1000000", 4, 0));
  });

  it("order MongoDB's changes by time, then by ord", () => {
    const mongodb = (ts_ms: number, ord: number): LogPosition => at({ connector: "mongodb", ts_ms, ord });
    expectAscending(mongodb(5, -1), mongodb(5, 7), mongodb(6, 1));
  });

  it("have no order between different logs", () => {
    const one = mysql("b.000002", 4, 0);
    const others = [mysql("c.000001", 4, 0), mysql("b.000001", 4, 0, { server_id: 2 }), postgres(1, 2)];
    for (const other of others) expect(comparePositions(one, other)).toBeNull();
    expect(comparePositions(postgres(1, 2), postgres(1, 2, { name: "other" }))).toBeNull();
  });

  it("are read from maps too, and are missing in other values", () => {
    const source = new Map(Object.entries({ connector: "postgresql", name: "shop", lsn: 7n }));
    expect(positionOf(new Map([["source", source]]))).toEqual(postgres(null, 7));
    for (const value of [null, "text", { source: "web" }, { source: { connector: "mysql", file: "" } }])
      expect(positionOf(value)).toBeNull();
    expect(parsePosition("0/16B3748")).toBeNull();
  });
});

it("recognises truncates and the id of a reading", () => {
  expect([{ op: "t", source: {} }, { op: "t" }, null].map((value) => isTruncate({ value }))).toEqual([
    true,
    false,
    false,
  ]);
  for (const value of ["a1", Buffer.from("a1")])
    expect(resyncIdOf({ headers: [{ name: resyncHeader, schema: null, value }] })).toBe("a1");
  expect(resyncIdOf({ headers: [] })).toBeNull();
});

it.each(["postgresql", "mysql", "mongodb"])(
  "a later epoch of %s is later, however low its positions are",
  (connector) => {
    const change = (epoch: number, pos: number, ts_ms = 1000, name = "shop") => {
      const sequence = sequenceIn(epoch, connector === "postgresql" ? `[null,"${pos}"]` : null);
      return parsePosition(positionText(at({ connector, name, sequence, file: "bin.1", pos, ord: pos, ts_ms })))!;
    };
    const first = nextEpoch(0, 1000);
    const second = nextEpoch(first, 900);
    expect([first, second]).toEqual([1000, 1001]);
    const positions = [change(0, 90), change(first, 50, 5000), change(first, 60, 5000), change(second, 10)];
    for (const [i, a] of positions.entries())
      for (const [j, b] of positions.entries()) expect(comparePositions(a, b)).toBe(Math.sign(i - j));
    expect(comparePositions(change(0, 90, 1001), change(first, 50))).toBeNull();
    expect(comparePositions(change(0, 90, 1000, "other"), change(first, 50))).toBeNull();
    expect(sequenceIn(0, null)).toBeNull();
  },
);
