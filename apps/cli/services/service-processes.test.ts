// When the services of `blum start` get their processes.
import { isDormant } from "@blumfeld/host/http";
import { processIo } from "@blumfeld/terminal/io";
import { expect, onTestFinished, test, vi } from "vitest";
import { startTemporaryCluster } from "../temporary/temporary-cluster.ts";
import { fakeChildren } from "../test-support/fake-children.ts";
import type { ServiceFlags } from "./service-process.ts";
import { ServiceProcesses } from "./service-processes.ts";
import { serviceTable } from "./service-table.ts";

const readyLine = '{"ready":true,"url":"http://127.0.0.1:0","remoteUrls":[]}\n';

async function startConnect(flags: Partial<ServiceFlags> = {}, hasWork = false) {
  // A topic with two partitions is not understood, so it counts as work.
  const cluster = await startTemporaryCluster({ brokers: "1", topic: hasWork ? ["connect-configs:2"] : [], set: [] });
  const children = fakeChildren();
  const io = { ...processIo, environment: {}, out: vi.fn(), error: vi.fn() };
  const usual = { with: "connect", set: [], logLevel: "silent", json: true } as const;
  const services = new ServiceProcesses(io, { ...usual, ...flags }, serviceTable);
  onTestFinished(async () => {
    await services.stop();
    await cluster[Symbol.asyncDispose]();
  });
  const started = services.start({
    bootstrap: cluster.bootstrap,
    clusterId: "id",
    nodeId: 1,
    host: "127.0.0.1",
    isBrokerOpen: false,
    isAnyPort: true,
    dataDirectory: null,
    secureDirectory: null,
  });
  const onlyChild = async () => {
    await expect.poll(() => children.length, { interval: 1 }).toBe(1);
    return children[0]!;
  };
  return { children, io, onlyChild, services, started };
}

test.each([
  ["stored work", {}, true],
  ["--eager-services", { eagerServices: true }, false],
  ["a setting of its own", { set: ["connect.config.storage.topic=mine"] }, false],
])("a service with %s starts at once", async (_, flags, hasWork) => {
  const { io, onlyChild, started } = await startConnect(flags, hasWork);
  (await onlyChild()).stdout.write(readyLine);
  await started;
  expect(io.out.mock.calls).toEqual([[readyLine]]);
});

test("a service without work starts at its first request, whose client is told of a failure", async () => {
  const { children, io, onlyChild, services, started } = await startConnect();
  await started;
  const { url, ...facts } = JSON.parse(io.out.mock.calls[0]![0]);
  expect(facts).toMatchObject({ ready: true, service: "connect", dormant: true, hasLogin: false });
  expect([await isDormant(url), children.length]).toEqual([true, 0]);

  const waiting = fetch(`${url}/connectors`);
  const child = await onlyChild();
  const beside = child.envPairs.find((pair) => pair.startsWith("BLUM_BESIDE="));
  expect(beside).toContain(`"held":{"host":"127.0.0.1","port":${new URL(url).port}}`);
  expect(await isDormant(url)).toBe(false);
  child.emit("exit", 1, null);
  for (const response of [await waiting, await fetch(`${url}/health`)])
    expect([response.status, await response.text()]).toEqual([503, expect.stringContaining("could not start")]);

  await services.stop();
  await expect(fetch(`${url}/live`)).rejects.toThrow();
});
