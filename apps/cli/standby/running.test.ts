import { callHttp } from "@blumfeld/host/http";
import type { CopyStatus } from "@blumfeld/standby/state";
import { authorityEndingAt } from "@blumfeld/testing/support/expiring-certificates.ts";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, onTestFinished, test } from "vitest";
import { serveMetrics, watchCertificates } from "./running.ts";

test("a copy is live from its start, and healthy only while it is current and whole", async () => {
  const page = (await serveMetrics({ metrics: "127.0.0.1:0", acls: true, logLevel: "silent" }))!;
  onTestFinished(page.close);
  const ask = async (path: string) => {
    const response = await callHttp(new URL(path, page.url).href, { timeoutMs: 30_000 });
    return `${response.status} ${response.text().trim()}`;
  };
  expect([await ask("/live"), await ask("/health")]).toEqual(["200 ok", "503 starting"]);
  const copy = { status: {} as CopyStatus, notices: [], copiedBytes: 0 };
  page.show("standby", copy);
  const healthWith = (status: object) => {
    copy.status = { intervalMs: 600_000, completeMs: Date.now(), problems: [], ...status } as unknown as CopyStatus;
    return ask("/health");
  };
  expect(await healthWith({ completeMs: null })).toBe("503 the first copy is not complete yet");
  expect(await healthWith({ completeMs: 0 })).toMatch(/^503 the copy is \d+ s behind, which is more than 660 s/);
  await healthWith({ completeMs: 5000, behindCount: 0 });
  expect(await ask("/metrics")).toContain('blumfeld_copy_complete_up_to_seconds{copy="standby"} 5\n');
  expect(await healthWith({ problems: [{ kind: "missing" }] })).toMatch(/^503 the copy lacks data/);
  expect(await healthWith({ problems: [{ kind: "doubtful" }] })).toBe("200 ok");
});

test("a copy announces the end of a certificate with which it connects", async () => {
  const page = (await serveMetrics({ metrics: "127.0.0.1:0", acls: true, logLevel: "silent" }))!;
  onTestFinished(page.close);
  const logger = lineLogger();
  const plain = { bootstrapServers: "" };
  const source = { ...plain, tls: { ca: (await authorityEndingAt(Date.now() + 86_400_000)).certificate } };
  for (const each of [null, page]) watchCertificates({ source, plain }, logger, each).close();
  expect(logger.lines).toEqual(
    Array(2).fill(expect.stringMatching(/^warn: .* of the connection to the source expires/)),
  );
  expect(await page.registry.render()).toContain("blumfeld_certificate_expiry_timestamp_seconds{");
});
