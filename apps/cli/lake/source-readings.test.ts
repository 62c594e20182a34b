// `blum lake status` tells when a first copy or a resync is in progress.
import { ConnectCallError } from "@blumfeld/connect/client";
import { expect, test } from "vitest";
import { isFirstCopy, readingsOf, repairText } from "./source-readings.ts";

const unproven = { state: "behind", isCurrent: false, completeUpToMs: null } as const;

test.each([
  [[], true],
  [[{ snapshot: "INITIAL" }], true],
  [[{ initsync: true }], true],
  [[{ snapshot: "INITIAL", snapshot_completed: true }], false],
  [[{ snapshot: "INCREMENTAL" }], false],
  [[{ lsn: 1 }], false],
])("the offsets %j are those of a first copy: %s", async (stored, expected) => {
  const offsets = stored.map((offset) => ({ offset }));
  const readings = [await readingsOf({ call: async () => ({ offsets }) }, "shop")];
  const states = [unproven, { ...unproven, completeUpToMs: 1 }, { ...unproven, state: "unknown" } as const, null];
  expect(states.map((freshness) => isFirstCopy(readings, freshness))).toEqual([expected, false, false, false]);
});

test("a worker that does not tell gives no readings", async () => {
  const call = () => Promise.reject(new ConnectCallError("forbidden", 403));
  expect(await readingsOf({ call }, "shop")).toMatchObject({ lacksSnapshot: false, resyncs: [] });
});

test.each([
  ["waiting", "s.t", /^wait.* 7 rows/],
  ["reading", "s.t", /^wait/],
  ["reading", "s.other", /^blum resync/],
  ["failed", "s.t", /^blum resync/],
])("the repair of s.t with a %s resync of %s", async (state, table, text) => {
  const readings = await readingsOf({ call: async () => ({ resyncs: [{ state, table, rows: 7 }] }) }, "shop");
  expect(repairText("blum resync shop s.t", [readings])).toMatch(text);
});
