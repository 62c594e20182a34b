// Tests, on three brokers, what each learns about the compaction of the other replicas, and whom it waits for.
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { DataCluster, until } from "../test-support/data-cluster.ts";

let cluster: DataCluster;

beforeEach(async () => {
  const users = { cleanupPolicy: { delete: false, compact: true }, deleteRetentionMs: 0, minCleanableDirtyRatio: 0 };
  cluster = await DataCluster.start({ logConfig: { users } });
  cluster.createTopic("users", [[1, 2, 3]]);
  await put("alice", "active");
  await put("alice", null);
});
afterEach(() => cluster.stop());

const offsetsOf = (id: number) => cluster.node(id).broker.parts.cleanedOffsets!;
const compact = (id: number) => cluster.node(id).logManager.cleanerTick();
const linesOf = (id: number, part: string) => cluster.node(id).lines.filter((line) => line.includes(part));
const floorAt = (id: number) => cluster.node(id).logManager.cleaner.replicasCleanedOffset(cluster.log(id, "users"));

/** Appends a record, and closes its segment on every replica. */
async function put(key: string, value: string | null): Promise<void> {
  const builder = new RecordBatchBuilder();
  builder.append(1_700_000_000_000, key, value);
  const topicData = [{ name: "users", partitionData: [{ index: 0, records: builder.build() }] }];
  const client = await cluster.client(1);
  await client.ask(ApiKey.Produce, 9, { acks: -1, timeoutMs: 5_000, topicData });
  const logs = [1, 2, 3].map((id) => cluster.log(id, "users"));
  await until("all know the commit", () => logs.every((log) => log.highWatermark === logs[0]!.logEndOffset));
  for (const log of logs) {
    log.roll();
    log.writePending();
  }
}

async function compactAll(): Promise<void> {
  for (const id of [1, 2, 3]) await compact(id);
  for (const id of [1, 2, 3]) await offsetsOf(id).askAll();
}

test("leader and followers wait for the replica that has compacted least, and name it", async () => {
  expect([1, 2, 3].map(floorAt)).toEqual([0, 0, 0]);
  for (const id of [1, 2]) await compact(id);
  await put("bob", "active");
  await offsetsOf(2).askAll();
  expect(offsetsOf(2).waits()).toEqual([]);
  await compact(2);
  expect(offsetsOf(2).waits()).toEqual([{ brokerId: 3, isAbsent: false, partitions: ["users-0"] }]);
  await compact(3);
  for (const id of [1, 2, 3]) await offsetsOf(id).askAll();
  expect([1, 2, 3].map(floorAt)).toEqual([3, 2, 2]);
  expect(offsetsOf(2).waits()).toEqual([]);
});

test("an absent replica pauses the removal, which is logged once and shown to the doctor", async () => {
  await compactAll();
  cluster.kill(3);
  await offsetsOf(2).askAll();
  await offsetsOf(2).askAll();
  expect(floorAt(2)).toBe(0);
  expect(linesOf(2, "broker 3 is unavailable")).toHaveLength(1);
  const client = await cluster.client(2);
  const { compactionWaits } = await client.ask(ApiKey.DescribeLogDirs, 4, { topics: [] });
  expect(compactionWaits).toEqual([{ brokerId: 3, isAbsent: true, partitions: ["users-0"] }]);
});

test("a report does not count once its broker has started again", async () => {
  await compactAll();
  expect(floorAt(1)).toBe(2);
  cluster.kill(3);
  await cluster.restart(3);
  expect(floorAt(1)).toBe(0);
});

test("a broker that ignores the tag is not waited for, which is logged; the others still are", async () => {
  const { peers } = cluster.node(1);
  const request = peers.request.bind(peers);
  vi.spyOn(peers, "request").mockImplementation((to, key, body, options) =>
    request(to, key, to.id === 3 && key === ApiKey.DescribeLogDirs ? { ...body, replicaId: -1 } : body, options),
  );
  await compact(2);
  await offsetsOf(1).askAll();
  expect(floorAt(1)).toBe(2);
  cluster.kill(3);
  await offsetsOf(1).askAll();
  expect([floorAt(1), offsetsOf(1).waits()]).toEqual([2, []]);
  expect(linesOf(1, "broker 3 is Apache Kafka or an earlier release")).toHaveLength(1);
});

test.each([
  [ErrorCode.UNKNOWN_SERVER_ERROR, 0],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, Number.POSITIVE_INFINITY],
])("error %i without the tag gives the floor %d", async (errorCode, floor) => {
  vi.spyOn(cluster.node(1).peers, "request").mockResolvedValue({ errorCode, cleanedOffsets: null } as never);
  await offsetsOf(1).askAll();
  expect(floorAt(1)).toBe(floor);
});

test("a broker that refuses the request is waited for", async () => {
  await compactAll();
  const refusing = vi.spyOn(cluster.node(3).broker.parts.authorizer, "authorize").mockReturnValue(false);
  try {
    const client = await cluster.client(3);
    const response = await client.ask(ApiKey.DescribeLogDirs, 4, { topics: [], replicaId: 1 });
    expect(response).toMatchObject({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, cleanedOffsets: [] });
    await offsetsOf(1).askAll();
    expect(floorAt(1)).toBe(0);
  } finally {
    refusing.mockRestore();
  }
});
