// Lets hours pass in virtual time, and notes every change of a node's disk.
import { FaultyDisk } from "@blumfeld/host/simulated";
import { expect, onTestFinished, test, vi } from "vitest";
import { startCluster, type TestCluster } from "./test-cluster.ts";

const minuteMs = 60_000;

async function changesWithin(cluster: TestCluster, ms: number): Promise<string[]> {
  const changes = new Set<string>();
  const begin = vi.spyOn(FaultyDisk.prototype, "begin");
  await cluster.clock.advance(ms);
  for (const [operation, path] of begin.mock.calls)
    if (!/^(read|open|list|stat)/.test(operation)) changes.add(`${operation} ${path}`);
  begin.mockRestore();
  return [...changes];
}

test("a single node that was used takes one snapshot, and then writes and syncs nothing", {
  timeout: 300_000,
}, async () => {
  vi.stubEnv("BLUMFELD_HOUSEKEEPING_MS", "");
  onTestFinished(() => void vi.unstubAllEnvs());
  await using cluster = await startCluster({ properties: { "blumfeld.log.scrub.interval.ms": 20 * minuteMs } });
  const topic = await cluster.createTopic();
  await topic.send({ key: "key", value: "value" });
  await cluster.admin().alterGroupOffsets("group", [{ topic: topic.name, partition: 0, offset: 1 }]);
  expect(await changesWithin(cluster, 65 * minuteMs)).toContainEqual(expect.stringMatching(/\d\.checkpoint/));
  expect(await changesWithin(cluster, 130 * minuteMs)).toEqual([]);
});

test.each([{ brokers: 2 }, { properties: { "metadata.max.idle.interval.ms": 500 } }])(
  "an idle controller still writes its records with %o",
  async (options) => {
    await using cluster = await startCluster(options);
    await cluster.clock.advance(5_000);
    expect(await changesWithin(cluster, 2_000)).toContainEqual(expect.stringMatching(/^write .*metadata.*\.log$/));
  },
);
