import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test, vi } from "vitest";
import type { SourceConnector } from "../api/connector.ts";
import { waitingText } from "../client/waiting.ts";
import { sourceSamples } from "./sample-records.ts";

function samplesOf(value: unknown, task: object = {}) {
  const connector = {
    settings: {},
    start: () => ({ taskConfigs: () => [{}] }),
    startTask: () => ({ poll: async () => [{ key: null, value }], ...task }),
  };
  return sourceSamples(connector as unknown as SourceConnector, {}, silentLogger);
}

test("a trial takes fewer records if they have many values, and bytes count as one", async () => {
  expect((await samplesOf({ bytes: Buffer.alloc(400_000) })).length).toBe(10);
  expect((await samplesOf(new Array(99_998).fill(1))).length).toBe(3);
});

test("a trial refuses a first record with too many values", async () => {
  await expect(samplesOf(new Map([["list", new Array(300_000).fill(1)]]))).rejects.toThrow(
    "the first record has 300004 values, and a trial shows at most 300000",
  );
});

/** Tries a source whose polls take a second each, and returns the outcome and the seconds that have passed. */
async function trySlow(source: { recordsAt?: number; completeAt?: number; notice?: string }) {
  const { completeAt = Number.POSITIVE_INFINITY, notice = null, recordsAt = Number.POSITIVE_INFINITY } = source;
  const time = new VirtualTime();
  const realAfter = systemTimers.after.bind(systemTimers);
  // The short pause after an empty poll ends by itself, and the other timers follow the polls.
  using _after = vi
    .spyOn(systemTimers, "after")
    .mockImplementation((ms, work) => (ms < 1000 ? realAfter(0, work) : time.after(ms, work)));
  let seconds = 0;
  const outcome = await samplesOf(null, {
    async poll() {
      await time.advance(1000);
      return ++seconds < recordsAt ? [] : new Array(10).fill({ key: null, value: 1 });
    },
    completeUpToMs: () => (seconds < completeAt ? null : 0),
    report: () => ({ notice }),
  }).then(({ length }) => `${length} records`, String);
  return [outcome, seconds];
}

test("a trial waits for a slow source, and shows no records only if the source has none", async () => {
  expect(await trySlow({ recordsAt: 40 })).toEqual(["10 records", 40]);
  expect(await trySlow({ completeAt: 1 })).toEqual(["0 records", 10]);
  expect(await trySlow({ completeAt: 20 })).toEqual(["0 records", 21]);
});

test("a trial fails if the other system is too slow or unavailable", async () => {
  expect(await trySlow({})).toEqual([expect.stringContaining("no record within 60 s"), 60]);
  expect(await trySlow({ notice: waitingText })).toEqual([expect.stringContaining(waitingText), 10]);
});
