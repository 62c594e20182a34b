import type { TlsMaterial } from "@blumfeld/core/base";
import { authorityEndingAt, certificateEndingAt } from "@blumfeld/testing/support/expiring-certificates.ts";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import { MetricRegistry } from "../metrics/index.ts";
import { VirtualTime } from "../simulated/index.ts";
import { expiriesOf, watchCertificates } from "./certificate-expiry.ts";

const dayMs = 86_400_000;
const endMs = Date.UTC(2030, 0, 1);

async function materialUntil(ms: number): Promise<TlsMaterial> {
  const { certificate, privateKey } = await certificateEndingAt(ms);
  return { identities: [{ certificateChain: certificate, privateKey }], trusted: null } as unknown as TlsMaterial;
}

test("an issuer counts, but not one that the truststore has a successor for", async () => {
  const old = await authorityEndingAt(endMs - dayMs);
  const renewed = await authorityEndingAt(endMs + dayMs);
  const unrelated = await certificateEndingAt(endMs + 9 * dayMs);
  const { identities } = await materialUntil(endMs);
  const daysOf = (own: typeof identities, ...trusted: (typeof old)[]) =>
    expiriesOf({ identities: own, trusted: trusted.map((one) => one.certificate) }).map(
      ({ expiresMs }) => (expiresMs - endMs) / dayMs,
    );
  expect(daysOf(identities, old, unrelated)).toEqual([0, -1]);
  expect(daysOf(identities, renewed, old)).toEqual([1, 0]);
  expect(daysOf([], old, unrelated)).toEqual([9]);
});

test("the log warns once a day in the last four weeks, and the metric follows a renewal", async () => {
  const time = new VirtualTime({ startWallMs: endMs - 29 * dayMs });
  const logger = lineLogger();
  const meter = new MetricRegistry();
  let material = await materialUntil(endMs);
  const close = watchCertificates(
    [
      ["plain", null],
      ["A", () => material],
    ],
    { clock: time, timers: time, logger, meter },
  );
  const linesAt = async (days: number) => {
    time.setWallMs(endMs + days * dayMs);
    await time.advance(180_000);
    return logger.lines.splice(0);
  };
  expect(await linesAt(-28.5)).toEqual([]);
  expect(await linesAt(-27.5)).toEqual([
    expect.stringMatching(/^warn: .*CN=Blumfeld broker of A expires at 2030-01-01/),
  ]);
  expect(await linesAt(0.5)).toEqual([expect.stringMatching(/^error: .* expired at/)]);
  material = await materialUntil(endMs + 90 * dayMs);
  expect(await linesAt(2)).toEqual([]);
  expect(await meter.render()).toContain(`"} ${(endMs + 90 * dayMs) / 1000}\n`);
  close();
  expect(await linesAt(89)).toEqual([]);
});
