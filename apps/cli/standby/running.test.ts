import { callHttp } from "@blumfeld/host/http";
import type { CopyStatus } from "@blumfeld/standby/state";
import { expect, onTestFinished, test } from "vitest";
import { serveMetrics } from "./running.ts";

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
  expect(await healthWith({ problems: [{ kind: "missing" }] })).toMatch(/^503 the copy lacks data/);
  expect(await healthWith({ problems: [{ kind: "doubtful" }] })).toBe("200 ok");
});
