import type { Timers } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { SessionKeyRenewal } from "./session-key-renewal.ts";

test("no timer is left if the worker is closed while the first key is written", async () => {
  let timerCount = 0;
  const after: Timers["after"] = () => {
    timerCount++;
    return { cancel: () => timerCount-- };
  };
  const renewal = new SessionKeyRenewal({
    rules: { sessionKeyMsMax: 60_000, sessionKeyBytes: 32, sessionKeyAlgorithm: "HmacSHA256" },
    clock: systemClock,
    timers: { after, atTurnEnd: () => {}, nextTurn: () => {} },
    random: systemRandom,
    logger: silentLogger,
    isInUse: () => true,
    present: () => null,
    write: async () => {},
  });
  await renewal.begin();
  expect(timerCount).toBe(1);
  const beginning = renewal.begin();
  renewal.end();
  await beginning;
  expect(timerCount).toBe(0);
});

test.each([
  { hasKey: false, isInUse: false, writeCount: 1 },
  { hasKey: true, isInUse: false, writeCount: 0 },
  { hasKey: true, isInUse: true, writeCount: 1 },
])("an expired key is replaced only if there are connectors: %o", async ({ hasKey, isInUse, writeCount }) => {
  const write = vi.fn(async () => {});
  const renewal = new SessionKeyRenewal({
    rules: { sessionKeyMsMax: 60_000, sessionKeyBytes: 32, sessionKeyAlgorithm: "HmacSHA256" },
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: silentLogger,
    isInUse: () => isInUse,
    present: () => (hasKey ? { key: Buffer.alloc(32), algorithm: "HmacSHA256", createdMs: 0 } : null),
    write,
  });
  await renewal.begin();
  renewal.end();
  expect(write).toHaveBeenCalledTimes(writeCount);
});
