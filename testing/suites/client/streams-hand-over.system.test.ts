// A member of a streams group whose heartbeats fail while its program is still closing a task. No other member may get the task meanwhile.
import { StreamsMember, type StreamsTasks } from "@blumfeld/client";
import { startCluster } from "@blumfeld/testkit";
import { expect, test } from "vitest";

const patiently = { timeout: 30_000 };
const topology = { subtopologies: [{ id: "0", sourceTopics: ["lines"] }] };
const properties = {
  "group.streams.initial.rebalance.delay.ms": 0,
  "group.streams.min.heartbeat.interval.ms": 50,
  "group.streams.heartbeat.interval.ms": 50,
};

test("a task is not reported as closed after a failed heartbeat, until it is closed", { timeout: 90_000 }, async () => {
  await using cluster = await startCluster({ properties });
  await cluster.admin().createTopic({ name: "lines", partitions: 2 });
  const options = { bootstrapServers: cluster.bootstrapServers, groupId: "slow", topology, retryBackoffMs: 10 };
  let endClosing: (() => void) | null = null;
  const onTasks = async ({ active }: StreamsTasks) => {
    if (active.length !== 1) return;
    await new Promise<void>((resolve) => {
      endClosing = resolve;
    });
  };
  await using first = new StreamsMember(options);
  await first.start({ onTasks });
  await expect.poll(() => first.tasks.active.length, patiently).toBe(2);
  await using second = new StreamsMember(options);
  await second.start({ onTasks: () => {} });
  await expect.poll(() => endClosing, patiently).not.toBeNull();

  const api = "StreamsGroupHeartbeat";
  const failing = cluster.fault.error({ api, error: "COORDINATOR_LOAD_IN_PROGRESS", times: 6 });
  await expect.poll(() => failing.struckCount, patiently).toBe(6);
  // This fault only counts the heartbeats that follow. If the first member had given up the task, the second one would have it after them.
  const following = cluster.fault.delay({ api, ms: 1, times: 30 });
  await expect.poll(() => following.struckCount, patiently).toBe(30);
  expect(second.tasks.active).toEqual([]);

  endClosing!();
  await expect.poll(() => second.tasks.active.length, patiently).toBe(1);
});
