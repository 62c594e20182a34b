// Tests which troubles make the pages for supervisors fail.
import { MetricRegistry } from "@blumfeld/host/metrics";
import { expect, onTestFinished, test } from "vitest";
import { startMetricsPage } from "./metrics-page.ts";

test.each([
  ["repair", 503],
  ["damage", 200],
  ["full disk", 200],
] as const)("with a trouble of the kind %s, /in-sync is %i and /health names it", async (kind, status) => {
  const registry = new MetricRegistry();
  const node = { replicasOutOfSync: () => 0, troubles: () => [{ kind, text: "the trouble" }] };
  const watched = { started: () => node, unreachable: () => [] };
  const page = await startMetricsPage({ host: "127.0.0.1", port: 0 }, { registry, kminion: registry }, watched);
  onTestFinished(() => page.close());
  const ask = async (path: string) => {
    const response = await fetch(new URL(path, page.url));
    return [response.status, (await response.text()).includes("the trouble")];
  };
  expect(await ask("/in-sync")).toEqual([status, status === 503]);
  expect(await ask("/health")).toEqual([200, true]);
});
