// The search for the last event before the second 1000.
import { MongoServerError } from "mongodb";
import { expect, test } from "vitest";
import { eventBefore } from "./earlier-event.ts";

const timeAt = (second: number): bigint => BigInt(second) << 32n;
const eventAt = (second: number): string => `82${timeAt(second).toString(16).padStart(16, "0")}2B042C0100`;

function search(seconds: readonly number[], { batchMs = 0, code = 286, oldest = 0 } = {}) {
  let nowMs = 0;
  async function* batchesFrom(start: bigint) {
    if (start < timeAt(oldest)) throw new MongoServerError({ code, message: "refused" });
    for (const second of seconds.filter((each) => timeAt(each) >= start)) {
      nowMs += batchMs;
      yield { events: [eventAt(second)], reached: timeAt(second) };
    }
    yield { events: [], reached: timeAt(1000) - 1n };
    expect.unreachable();
  }
  return eventBefore(timeAt(1000), batchesFrom, { monotonicMs: () => nowMs });
}

test("the search goes back until it finds the last earlier event", async () => {
  expect(await search([100, 200, 1001])).toBe(eventAt(200));
  expect(await search([990, 1000])).toBe(eventAt(1000));
  expect(await search([])).toBeNull();
});

test("the search ends with its time or with the oplog, and fails if the server goes away", async () => {
  expect(await search([970, 980, 990], { batchMs: 1000 })).toBe(eventAt(980));
  expect(await search([100], { oldest: 500 })).toBeNull();
  await expect(search([100], { oldest: 500, code: 91 })).rejects.toThrow("refused");
});
