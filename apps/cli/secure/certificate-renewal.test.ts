import { VirtualTime } from "@blumfeld/host/simulated";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import { keepRenewed } from "./certificate-renewal.ts";

const dayMs = 86_400_000;

test("a certificate is renewed when it is old or not valid yet, and again after a failure", async () => {
  const time = new VirtualTime({ startWallMs: 0 });
  const logger = lineLogger();
  const stop = new AbortController();
  const issuedDays: number[] = [];
  const issue = async (nowMs: number) => {
    if (issuedDays.push(Math.floor(nowMs / dayMs)) === 3) throw new Error("ENOSPC");
  };
  const timers = { after: time.after.bind(time), atTurnEnd() {}, nextTurn() {} };
  const renewing = keepRenewed(issue, 0, { clock: time, timers, logger, signal: stop.signal });
  for (const days of [299, 300, 599, 299.5, 298, 700]) {
    time.setWallMs(days * dayMs);
    await time.advance(20_000);
  }
  expect(issuedDays).toEqual([300, 298, 700]);
  expect(logger.lines.at(-1)).toMatch(/^error: .* cannot be renewed/);
  await time.advance(600_000);
  expect(issuedDays).toEqual([300, 298, 700, 700]);
  stop.abort();
  await renewing;
});
