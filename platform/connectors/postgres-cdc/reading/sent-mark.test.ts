import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import type { Session } from "../base/database.ts";
import { mayKeepSent, SentMark } from "./sent-mark.ts";
import type { SlotFacts } from "./slot.ts";

function markWith(stored: string, isRefused = false) {
  const written: unknown[] = [];
  const query = async (statement: string, values: readonly unknown[] = []) => {
    if (!statement.includes("setval")) return [{ name: "sent", lsn: stored }];
    if (isRefused) throw new Error("permission denied");
    written.push(values[1]);
    return [];
  };
  return { mark: new SentMark({ query } as Pick<Session, "query">, "public.outbox", silentLogger), written };
}

const turn = () => new Promise(setImmediate);

test.each([
  ["90", 100n],
  ["150", 150n],
  ["200", 200n],
  ["201", 100n],
])("with the mark %s, a slot at 100 of 200 counts as confirmed up to %s", async (stored, lsn) => {
  const slot = { confirmedLsn: 100n, lagBytes: 100 } as SlotFacts;
  expect(await markWith(stored).mark.open(slot)).toEqual({ confirmedLsn: lsn, lagBytes: Number(200n - lsn) });
});

test("a position is confirmed when it is old enough, and is marked only if it may cover new events", async () => {
  const { mark, written } = markWith("1");
  mark.onStored(10n, 0n, 0);
  mark.onStored(20n, 25n, 1000);
  mark.onStored(30n, 25n, 1500);
  mark.onStored(40n, 25n, 3000);
  await turn();
  expect(written).toEqual(["20", "30"]);
  const confirmed = [4999, 5000, 6000, 6001, 8000].map((nowMs) => mark.takeConfirmable(nowMs, 5000));
  expect(confirmed).toEqual([null, 10n, 30n, null, 40n]);
});

test("what cannot be marked is confirmed at once", async () => {
  const { mark } = markWith("1", true);
  mark.onStored(20n, 15n, 0);
  await turn();
  expect(mark.takeConfirmable(0, 5000)).toBe(20n);
});

test.each([
  [64 * 2 ** 20, Number.POSITIVE_INFINITY, true],
  [64 * 2 ** 20 + 1, Number.POSITIVE_INFINITY, false],
  [250, 1000, true],
  [251, 1000, false],
])("with %i bytes of log and the bound %d, sent events are kept: %s", (lagBytes, slotBytesMax, wanted) => {
  expect(mayKeepSent(lagBytes, slotBytesMax)).toBe(wanted);
});
