import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TlsMaterial } from "@blumfeld/core/base";
import {
  authorityEndingAt,
  certificateEndingAt,
  type PemPair,
  predecessorEndingAt,
} from "@blumfeld/testing/support/expiring-certificates.ts";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, onTestFinished, test } from "vitest";
import { MetricRegistry } from "../metrics/index.ts";
import { VirtualTime } from "../simulated/index.ts";
import { clientCertificatesOf, noteClientCertificate } from "../transport/client-certificates.ts";
import { expiriesOf } from "./certificate-expiry.ts";
import { CertificateWatch } from "./certificate-watch.ts";
import { storesNamedIn } from "./named-stores.ts";

const dayMs = 86_400_000;
const endMs = Date.UTC(2030, 0, 1);

async function materialUntil(ms: number, authority?: PemPair): Promise<TlsMaterial> {
  const { certificate, privateKey } = await certificateEndingAt(ms, authority);
  return { identities: [{ certificateChain: certificate, privateKey }], trusted: null } as unknown as TlsMaterial;
}

test("an issuer counts, but not one that the truststore has a successor for", async () => {
  const renewed = await authorityEndingAt(endMs + dayMs);
  const old = await predecessorEndingAt(endMs - dayMs, renewed);
  const unrelated = await certificateEndingAt(endMs + 9 * dayMs);
  const { identities } = await materialUntil(endMs, old);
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
  const watch = new CertificateWatch(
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
  watch.close();
  expect(await linesAt(89)).toEqual([]);
});

/** `series` has each certificate's user, and the days from `endMs` to its end. */
function watching(tls: (() => TlsMaterial) | null) {
  const time = new VirtualTime({ startWallMs: endMs });
  const meter = new MetricRegistry();
  const watch = new CertificateWatch([["A", tls]], { clock: time, timers: time, logger: lineLogger(), meter });
  const series = async () =>
    Array.from(
      (await meter.render()).matchAll(/\{.*used_by="(.*?)".*\} (\d+)/g),
      ([, user, seconds]) => `${user}: ${(Number(seconds) * 1000 - endMs) / dayMs}`,
    );
  return { series, time, watch };
}

test("a client's certificate is announced when its renewal is overdue, until it is renewed or long over", async () => {
  const tls = () => ({ identities: [], trusted: null }) as unknown as TlsMaterial;
  const { series, time } = watching(tls);
  const dateOf = (day: number) => new Date(endMs + day * dayMs).toUTCString();
  const logIn = (subject: string, from: number, to: number) =>
    noteClientCertificate(tls, { subject, validFrom: dateOf(from), validTo: dateOf(to) });
  for (let count = 0; count < 100; count++) logIn(`CN=${count}`, -300, 28);
  logIn("CN=yearly", -300, 27);
  logIn("CN=brief", -3, 1);
  expect([await series(), clientCertificatesOf(tls).size]).toEqual([["a client of A: 27"], 100]);
  logIn("CN=yearly", 0, 300);
  logIn("CN=brief", -4, 1);
  expect(await series()).toEqual(["a client of A: 1"]);
  time.setWallMs(endMs + 29 * dayMs);
  expect(await series()).toHaveLength(98);
  time.setWallMs(endMs + 29 * dayMs + 1);
  expect(await series()).toEqual([]);
});

test("the stores in settings and URLs are followed, as far as they may be read", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "store.pem");
  const own = (await certificateEndingAt(endMs + dayMs)).certificate;
  writeFileSync(file, own + (await authorityEndingAt(endMs + 2 * dayMs)).certificate);
  const settings = {
    "connection.url": `jdbc:postgresql://127.0.0.1/shop?user=a&sslrootcert=${encodeURIComponent(file)}`,
    "https.ssl.keystore.location": ` ${file}`,
    "https.ssl.keystore.password": "one",
    "https.ssl.key.password": "two",
    "ssl.truststore.certificates": own,
    "database.sslcert": join(folder, "missing"),
    "database.ssl.keystore": folder,
    file,
  };
  expect(storesNamedIn(settings, () => false)).toMatchObject([{ setting: "ssl.truststore.certificates" }]);
  expect(storesNamedIn(settings)[1]).toMatchObject({ password: "one", keyPassword: "two" });
  const { series, watch } = watching(null);
  const end = watch.addStores("B", storesNamedIn(settings));
  expect(await series()).toEqual([
    "sslrootcert of B: 2",
    "https.ssl.keystore.location of B: 2",
    "https.ssl.keystore.location of B: 1",
    "ssl.truststore.certificates of B: 1",
  ]);
  writeFileSync(file, (await authorityEndingAt(endMs + 90 * dayMs)).certificate);
  expect(await series()).toContain("sslrootcert of B: 90");
  end();
  expect(await series()).toEqual([]);
});
