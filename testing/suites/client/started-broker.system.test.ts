// An admin client that fetched the metadata while a broker was stopped. Once that broker runs, the calls that ask all brokers must ask it too.
import { ApiKey } from "@blumfeld/core/protocol";
import { startCluster } from "@blumfeld/testkit";
import { expect, test } from "vitest";

const lateId = 3;
const names = ["billing", "shipping"];

test("lists include what a broker has that started after the last metadata", async () => {
  await using cluster = await startCluster({ brokers: 3 });
  const writer = cluster.admin();
  await writer.createTopic({ name: "orders", partitions: 1 });
  for (const name of names) {
    await writer.alterGroupOffsets(name, [{ topic: "orders", partition: 0, offset: 0 }]);
    await cluster.producer({ transactionalId: name }).transaction(async (transaction) => {
      await transaction.send({ topic: "orders", value: name });
    });
  }
  await cluster.stopBroker(lateId);
  const [ofGroups, ofTransactions, ofLogDirs, ofRequest] = [1, 2, 3, 4].map(() => cluster.admin());
  for (const admin of [ofGroups, ofTransactions, ofLogDirs, ofRequest]) {
    await expect.poll(async () => (await admin!.describeLogDirs(null, { timeoutMs: 2_000 })).length).toBe(2);
  }
  await cluster.startBroker(lateId);
  for (const topic of ["__consumer_offsets", "__transaction_state"]) await cluster.moveLeader(topic, { to: lateId });
  // The broker may lead these partitions a moment later than the others report it.
  const late = { nodeId: lateId };
  await expect.poll(async () => (await writer.request(late, ApiKey.ListGroups, {})).groups.length).toBe(names.length);
  await expect.poll(() => writer.listTransactions({ coordinatorIds: [lateId] })).toHaveLength(names.length);
  for (const nodeId of cluster.brokerIds) {
    const brokersOf = async () => (await writer.request({ nodeId }, ApiKey.Metadata, { topics: [] })).brokers;
    await expect.poll(brokersOf).toHaveLength(3);
  }

  expect((await ofGroups!.listGroups()).map(({ groupId }) => groupId)).toEqual(names);
  const transactions = await ofTransactions!.listTransactions();
  expect(transactions.map(({ transactionalId }) => transactionalId).sort()).toEqual(names);
  expect((await ofLogDirs!.describeLogDirs()).map(({ brokerId }) => brokerId)).toEqual([1, 2, 3]);
  const answer = await ofRequest!.request(late, ApiKey.ListGroups, {});
  expect(answer.groups).toHaveLength(names.length);
});
