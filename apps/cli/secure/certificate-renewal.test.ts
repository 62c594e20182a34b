import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VirtualTime } from "@blumfeld/host/simulated";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, onTestFinished, test } from "vitest";
import { keepRenewed } from "./certificate-renewal.ts";
import { openSecureFolder } from "./secure-folder.ts";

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

test.each([
  [1824, 0],
  [1826, 1826],
  [4000, 4000],
  [-2, -2],
])("on day %i the authority is that of day %i, and its first certificate fits too", async (day, issuedDay) => {
  const path = mkdtempSync(join(tmpdir(), "blumfeld-test-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const read = (name: string) => new X509Certificate(readFileSync(join(path, name)));
  const node = { host: "127.0.0.1", port: 0, hasData: false };
  const nowMs = Date.now();
  const firstMs = nowMs - day * dayMs;
  await openSecureFolder(path, node, firstMs);
  const first = read("ca.pem");
  const logger = lineLogger();
  await (await openSecureFolder(path, node, nowMs)).renewUntil(Promise.resolve(), logger);
  expect((Date.parse(read("ca.pem").validTo) - firstMs) / dayMs).toBeCloseTo(issuedDay + 3650);
  const broker = read("broker.pem");
  for (const authority of [first, read("ca.pem")])
    expect([broker.checkIssued(authority), broker.verify(authority.publicKey)]).toEqual([true, true]);
  const warning = expect.stringContaining(`before ${new Date(first.validTo).toISOString()}`);
  expect(logger.lines).toEqual(issuedDay === 0 ? [] : [warning]);
});
