// Tests when a kept value is read again.
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { Kept } from "./kept.ts";

test("a value that has changed while it was being read is read again", async () => {
  let value = "old";
  const kept = new Kept({ clock: systemClock, timers: systemTimers }, async () => value);
  void kept.refresh();
  value = "new";
  kept.outdate();
  await kept.freshen(3_600_000);
  expect([kept.value, kept.freshen(3_600_000)]).toEqual(["new", null]);
});
