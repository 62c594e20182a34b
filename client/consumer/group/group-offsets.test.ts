// Tests committed offsets: their leader epoch and metadata, and the offsets that the coordinator holds back while a transaction is open.
import { ApiKey } from "@blumfeld/core/protocol";
import { describe, expect, test } from "vitest";
import { ClusterClient } from "../../connection/cluster-client.ts";
import { ModelCluster } from "../../test-support/model-cluster.ts";
import { ModelGroup } from "../../test-support/model-group.ts";
import { Consumer } from "../consumer.ts";
import { fetchCommitted } from "./group-offsets.ts";

test("a leader of an older epoch than the committed offset's is not read from (KIP-320)", async () => {
  const cluster = new ModelCluster(3);
  cluster.createTopic("orders", 1);
  const partitions = [{ partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: 3, metadata: "", errorCode: 0 }];
  const answers = new Map<ApiKey, object>([
    [ApiKey.FindCoordinator, { coordinators: [{ key: "g", nodeId: 1, host: "node1", port: 9092, errorCode: 0 }] }],
    [ApiKey.OffsetFetch, { groups: [{ groupId: "g", errorCode: 0, topics: [{ name: "orders", partitions }] }] }],
  ]);
  cluster.fault = ({ key }) => (answers.has(key) ? { answer: answers.get(key) } : undefined);
  const { bootstrapServers, ports, time } = cluster;
  const options = { bootstrapServers, ports, apiTimeoutMs: 5000, rebootstrapAfterMs: 30_000 };
  const client = new ClusterClient(options, { allowAutoTopicCreation: false, topicIdleMsMax: 300_000 });
  const leaderId = (): number | undefined => client.metadata.partition("orders", 0)?.leaderId;
  await time.until(client.metadata.waitForTopic("orders", time.nowMs + 5000));
  expect(leaderId()).toBe(1);

  const asked = fetchCommitted(client, "g", [{ topic: "orders", partition: 0 }]);
  expect(await time.until(asked)).toMatchObject([{ offset: 5, leaderEpoch: 3 }]);
  await time.until(client.metadata.refresh());
  expect(leaderId()).toBe(-1);
  Object.assign(cluster.topics.get("orders")!.partitions[0]!, { leader: 2, leaderEpoch: 3 });
  await time.until(client.metadata.refresh());
  expect(leaderId()).toBe(2);
  client.close();
});

describe.each(["read_uncommitted", "read_committed"] as const)("a reader with %s (KIP-447)", (isolationLevel) => {
  const where = { topic: "orders", partition: 0 };

  /** A partition with five messages. The group has committed offset 1 for it. A transaction that is still open includes a commit of offset 3. */
  function started(more: { readonly retryBackoffMsMax?: number } = {}) {
    const cluster = new ModelCluster(1);
    const group = new ModelGroup(cluster.time);
    cluster.fault = (request) => group.answer(request);
    cluster.append(cluster.createTopic("orders", 1).partitions[0]!, (builder) => {
      for (let index = 0; index < 5; index++) builder.append(1_000, null, `${index}`);
      return builder.build();
    });
    group.offsets.set("orders-0", { offset: 1, leaderEpoch: 0 });
    group.unstable.add("orders-0");
    const { bootstrapServers, ports, time } = cluster;
    const options = { groupId: "g", groupProtocol: "classic", autoCommit: false, apiTimeoutMs: 5_000 } as const;
    const consumer = new Consumer({ bootstrapServers, ports, isolationLevel, ...options, ...more });
    const commitTransaction = (): void => {
      group.offsets.set("orders-0", { offset: 3, leaderEpoch: 0 });
      group.unstable.clear();
    };
    return { consumer, time, commitTransaction };
  }

  test("is told what a transaction has committed, not what was before it", async () => {
    const { consumer, time, commitTransaction } = started();
    const asked = consumer.committed([where]);
    time.after(2_000, commitTransaction);
    expect(await time.until(asked)).toMatchObject([{ offset: 3 }]);
    await time.until(consumer.close());
  });

  test("hears that a transaction takes longer than the call may", async () => {
    const { consumer, time } = started();
    const refused = expect(consumer.committed([where])).rejects.toMatchObject({ code: "UNSTABLE_OFFSET_COMMIT" });
    await time.until(refused);
    await time.until(consumer.close());
  });

  test("asks again with exponential backoff, not after the longest one, when a transaction has outlasted a call", async () => {
    const { consumer, time, commitTransaction } = started({ retryBackoffMsMax: 60_000 });
    consumer.assign([where]);
    time.after(5_500, commitTransaction);
    expect((await time.until(consumer.poll(10_000))).map(({ offset }) => offset)).toEqual([3, 4]);
    await time.until(consumer.close());
  });

  test.each(["subscribed", "assigned"])("%s, begins behind the transaction, however long that takes", async (how) => {
    const { consumer, time, commitTransaction } = started();
    if (how === "subscribed") consumer.subscribe(["orders"]);
    else consumer.assign([where]);
    expect(await time.until(consumer.poll(20_000))).toEqual([]);
    commitTransaction();
    const messages = await time.until(consumer.poll(10_000));
    expect(messages.map(({ offset }) => offset)).toEqual([3, 4]);
    await time.until(consumer.close());
  });
});
