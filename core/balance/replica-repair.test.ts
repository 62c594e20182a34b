import { expect, onTestFinished, test, vi } from "vitest";
import type { Logger } from "../base/index.ts";
import { type ReplicaAdmin, ReplicaRepair, refusalBackoffMs, replicaCheckMs } from "./replica-repair.ts";

const failure = (code: string, retriable: boolean): Error => Object.assign(new Error(code), { code, retriable });

/** A cluster with one partition, whose repair has made its first check with one broker. */
async function repaired() {
  const cluster = {
    brokers: [1],
    replicas: [1] as readonly number[],
    isr: [1],
    moving: "another",
    refusal: null as Error | null,
    topicError: null as Error | null,
  };
  const admin: ReplicaAdmin = {
    describeCluster: async () => ({ nodes: cluster.brokers.map((nodeId) => ({ nodeId, rack: null })) }),
    describeTopics: async () => {
      const { isr, replicas, topicError: error } = cluster;
      return [{ error, partitions: error === null ? [{ partition: 0, replicas, isr }] : [] }];
    },
    listReassignments: async () => [{ topic: cluster.moving, partition: 0, replicas: [] }],
    async alterReassignments([wanted]) {
      if (cluster.refusal === null) cluster.replicas = wanted!.replicas;
      return [{ error: cluster.refusal }];
    },
  };
  let wake = (): void => {};
  let onPause = (_pauseMs: number): void => {};
  const after = (pauseMs: number, callback: () => void) => {
    wake = callback;
    onPause(pauseMs);
    return { cancel() {} };
  };
  const warn = vi.fn();
  const logger = { warn, info() {}, debug() {} } as unknown as Logger;
  const repair = new ReplicaRepair({ admin, timers: { after }, logger, topic: "table", replicationFactor: 3 });
  onTestFinished(() => repair.close());
  /** Changes the cluster, lets one check run, and returns the pause after it. */
  const check = (changes: Partial<typeof cluster> = {}) =>
    new Promise<number | "ended">((resolve) => {
      Object.assign(cluster, changes);
      onPause = resolve;
      void repair.ended.then(() => resolve("ended"));
      wake();
    });
  expect(await check()).toBe(replicaCheckMs);
  return { check, cluster, warn };
}

test("replicas are added as brokers come, and the repair ends when all are in sync", async () => {
  const { check, cluster, warn } = await repaired();
  expect(await check({ brokers: [1, 2] })).toBe(replicaCheckMs);
  expect(cluster.replicas).toEqual([1, 2]);
  await check({ brokers: [1, 2, 3, 4], isr: [1, 2] });
  expect(cluster.replicas).toEqual([1, 2, 3]);
  expect(await check()).toBe(replicaCheckMs);
  expect(await check({ isr: [1, 2, 3] })).toBe("ended");
  expect(warn).not.toHaveBeenCalled();
});

test("a reassignment that somebody else has begun is not replaced", async () => {
  const { check, cluster } = await repaired();
  await check({ brokers: [1, 2, 3], moving: "table" });
  expect(cluster.replicas).toEqual([1]);
});

test("a refusal is logged with the command that repairs the topic, and is seldom tried again", async () => {
  const { check, warn } = await repaired();
  const refusal = failure("CLUSTER_AUTHORIZATION_FAILED", false);
  expect(await check({ brokers: [1, 2], refusal })).toBe(refusalBackoffMs);
  expect(warn.mock.calls[0]![1]).toContain("blum cluster reassign table 1,2 --replication-factor 2 --yes");
});

test("a passing failure is soon tried again, and a closed client ends the repair", async () => {
  const { check, warn } = await repaired();
  expect(await check({ brokers: [1, 2], refusal: failure("NOT_CONTROLLER", true) })).toBe(replicaCheckMs);
  expect(await check({ topicError: failure("UNKNOWN_TOPIC_OR_PARTITION", true) })).toBe(replicaCheckMs);
  expect(warn).not.toHaveBeenCalled();
  expect(await check({ topicError: failure("CLIENT_CLOSED", false) })).toBe("ended");
});
