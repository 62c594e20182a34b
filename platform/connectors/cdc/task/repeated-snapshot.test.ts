// Tests which tables get a notice when a snapshot begins again.
import type { Position, SourceRecord } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { RepeatedSnapshot } from "./repeated-snapshot.ts";

const within = { snapshot: "INITIAL" };
const row = (table: string, key: number | null, sourceOffset: Position = within, op = "r") =>
  ({
    topic: table,
    key,
    sourceOffset,
    headers: [],
    value: { op, source: { db: "shop", table } },
  }) as unknown as SourceRecord;

test.each<[Position | null, string[]]>([
  [within, ["shop.visits", "shop.last"]],
  [null, []],
  [{ lsn: 1 }, []],
  [{ snapshot: "INCREMENTAL" }, []],
  [{ ...within, snapshot_completed: true }, []],
  [{ snapshot: true, last_snapshot_record: true }, []],
])("a run from %j repeats %j", (from, tables) => {
  const snapshot = new RepeatedSnapshot();
  snapshot.onRun(from);
  const rows = [
    row("gone", null, {}, "d"),
    row("orders", 1),
    row("visits", null),
    row("visits", null),
    row("last", null, {}),
    row("later", null, {}),
  ];
  expect(snapshot.lossesIn(rows).map(({ table }) => table)).toEqual(tables);
});

test("the notice is a doubt, and names a table by its schema if it has one", () => {
  const snapshot = new RepeatedSnapshot();
  const rows = [{ ...row("visits", null), value: { op: "r", source: { db: "shop", schema: "web", table: "visits" } } }];
  expect(snapshot.lossesIn(rows)).toEqual([]);
  snapshot.onRun(within);
  const text = expect.stringContaining("web.visits has no key");
  expect(snapshot.lossesIn(rows)).toMatchObject([{ about: "snapshot", kind: "doubtful", text }]);
});
