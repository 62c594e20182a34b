import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { servedMsMax, TurnWatch } from "./turn-watch.ts";

test("a long round of the event loop is reported at every eighth message, until the round has ended", async () => {
  const time = new VirtualTime();
  let nowMs = 1000;
  const watch = new TurnWatch({ monotonicMs: () => nowMs, wallMs: () => nowMs }, time);
  const longAmong = (count: number) => Array.from({ length: count }, () => watch.isLong()).filter(Boolean).length;
  expect(watch.isOver).toBe(false);
  nowMs += servedMsMax - 1;
  expect(longAmong(16)).toBe(0);
  nowMs += 1;
  expect(longAmong(16)).toBe(2);
  await time.until(watch.ended(), 100);
  expect(longAmong(16)).toBe(0);
});
