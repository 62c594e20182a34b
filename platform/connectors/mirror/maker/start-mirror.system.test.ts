// Runs a whole mirror between two brokers, as `blum mirror start` does, and asks at the target what has arrived.
import { Admin, Producer } from "@blumfeld/client";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { silentLogger } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { planMirror, remoteClusters, startMirror, translatedOffsets } from "./index.ts";

let east: Subject;
let west: Subject;
const soon = { timeout: 60_000, interval: 200 };

beforeAll(async () => {
  east = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  west = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
}, 2 * startMsMax);
afterAll(async () => {
  await east.close();
  await west.close();
});

test("a mirror copies, tells where groups go on, and starts again where it ended", async () => {
  await using admin = new Admin({ bootstrapServers: east.bootstrap });
  await using producer = new Producer({ bootstrapServers: east.bootstrap });
  await admin.createTopic({ name: "orders", partitions: 1 });
  const { flows, warnings } = planMirror(
    new Map([
      ["clusters", "east,west"],
      ["east.bootstrap.servers", east.bootstrap],
      ["west.bootstrap.servers", west.bootstrap],
      ["east->west.enabled", "true"],
      ["topics", "orders"],
      ["refresh.topics.interval.seconds", "1"],
      ["refresh.groups.interval.seconds", "1"],
      ["emit.checkpoints.interval.seconds", "1"],
      ...["", "offset-syncs.topic.", "checkpoints.topic.", "heartbeats.topic."].map((topic): [string, string] => [
        `${topic}replication.factor`,
        "-1",
      ]),
    ]),
    null,
  );
  expect(warnings).toEqual([]);
  const client = { bootstrapServers: west.bootstrap };
  const failures: unknown[] = [];
  for (const round of [1, 2]) {
    await producer.send(Array.from({ length: 50 }, (_, at) => ({ topic: "orders", value: `${round} ${at}` })));
    await admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: round * 50 }]);
    await using mirror = await startMirror({
      flows,
      logger: silentLogger,
      onFailure: (error) => failures.push(error),
    });
    expect(mirror.flows.map(({ source, target }) => `${source} to ${target}`)).toEqual([
      "east to west",
      "west to east",
    ]);
    // In the second round, the mirror starts again and must continue where it stopped. If it started over, the target would get the first records twice.
    await vi.waitFor(async () => {
      await using remote = new Admin({ ...client, apiTimeoutMs: 3000 });
      const [end] = await remote.listOffsets([{ topic: "east.orders", partition: 0, spec: "latest" }]);
      expect(end).toMatchObject({ offset: round * 50 });
      expect(await translatedOffsets("east", "billing", { client })).toMatchObject([
        { topic: "east.orders", partition: 0, upstream: round * 50 },
      ]);
      const [cluster] = await remoteClusters({ client });
      expect(cluster).toMatchObject({ source: "east", topics: 1, heartbeatMs: expect.any(Number) });
    }, soon);
  }
  expect(failures).toEqual([]);
});
