// Tests `blum sql` with a gateway. No statement here uses a topic, so no cluster has to be there.

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { plainFetch } from "@blumfeld/host/http";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql/gateway";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { heartbeatMs, openGatewaySession } from "./gateway-session.ts";

let gateway: Awaited<ReturnType<typeof startService>>;

beforeAll(async () => {
  gateway = await startService(sqlServiceOf([]), { bootstrapServers: "127.0.0.1:9", port: 0 });
}, 300_000);
afterAll(() => gateway.close());
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const ask = (...args: readonly string[]) => runBlumWith({}, "sql", "--gateway", gateway.url, ...args);

test("As from Flink's gateway, NULL comes as null and not as a text", async () => {
  const { out } = await ask("--json", "SELECT CAST(NULL AS INT) AS n, '<NULL>' AS t");
  expect(out).toBe('{"op":"+I","n":null,"t":"<NULL>"}\n');
}, 300_000);

test("SHOW CREATE TABLE prints a statement that can be run, and DESCRIBE whole types", async () => {
  const type = `ROW<\`${"a".repeat(70)}\` INT>`;
  const create = `CREATE TABLE t (r ${type}) WITH ('connector' = 'blackhole')`;
  const { out } = await ask(`${create}; SHOW CREATE TABLE t`);
  expect(out).toMatch(/^CREATE TABLE .*\(\n/);
  expect((await ask(`${out}; DESCRIBE t`)).out).toContain(type);
}, 300_000);

test("A session that runs no statement is kept alive", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const requests = vi.fn(plainFetch);
  const session = await openGatewaySession(gateway.url, {}, requests);
  vi.advanceTimersByTime(heartbeatMs);
  expect(requests.mock.lastCall?.[0]).toMatch(/\/heartbeat$/);
  expect((await requests.mock.results.at(-1)!.value).status).toBe(200);
  await session.close();
  vi.advanceTimersByTime(heartbeatMs);
  expect(requests.mock.lastCall?.[1]?.method).toBe("DELETE");
}, 300_000);

test("Whoever mixes up the addresses of Flink's gateway and of its cluster is told so", async () => {
  const server = createServer(({ url }, response) => response.writeHead(404).end(`{"errors":["Not found: ${url}"]}`));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  try {
    expect((await runBlumWith({}, "sql", "--gateway", url, "SELECT 1")).error).toContain("not that of the cluster");
    expect((await runBlumWith({}, "sql", "jobs", "--gateway", url)).error).toContain("not that of its gateway");
  } finally {
    server.close();
  }
}, 300_000);
