// Tests what Metadata and DescribeTopicPartitions report about replicas that a client cannot use: on a dead broker, or in a failed log directory.
import type { Uuid } from "@blumfeld/core/base";
import { brokerHeartbeat, directoryUnassigned } from "@blumfeld/core/controller";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, expect, test } from "vitest";
import { DataCluster } from "../test-support/data-cluster.ts";

let cluster: DataCluster | null = null;
afterEach(async () => {
  await cluster?.stop();
  cluster = null;
});

test("version 0 leaves dead replicas out and says so; later ones name them as offline", async () => {
  cluster = await DataCluster.start();
  cluster.createTopic("t", [[1, 2, 3]]);
  cluster.kill(3, { fence: true });
  const client = await cluster.client(1);
  const partitionOf = async (version: number) => {
    const { topics } = await client.ask(ApiKey.Metadata, version, { topics: [{ name: "t" }] });
    return topics[0]!.partitions[0]!;
  };
  expect(await partitionOf(0)).toMatchObject({
    errorCode: ErrorCode.REPLICA_NOT_AVAILABLE,
    leaderId: 1,
    replicaNodes: [1, 2],
    isrNodes: [1, 2],
  });
  expect(await partitionOf(12)).toMatchObject({
    errorCode: ErrorCode.NONE,
    replicaNodes: [1, 2, 3],
    offlineReplicas: [3],
  });
});

test("a replica in a failed log directory is offline though its broker is there", async () => {
  cluster = await DataCluster.start({ directoryCount: 2 });
  cluster.createTopic("t", [[1, 2, 3]]);
  const { epoch: brokerEpoch } = cluster.image.cluster.broker(2)!;
  const directoryNow = (): Uuid => cluster!.image.topics.partition("t", 0)!.directories[1]!;
  // The broker chooses one of its two directories for the new replica and tells the controller. This waits until the metadata has it.
  await expect.poll(directoryNow).not.toBe(directoryUnassigned);
  const lost = directoryNow();
  cluster.decide((context) =>
    brokerHeartbeat(
      context,
      {
        brokerId: 2,
        brokerEpoch,
        currentMetadataOffset: brokerEpoch,
        wantFence: false,
        wantShutDown: false,
        offlineDirectories: [lost],
        cordonedDirectories: null,
      },
      { shutdownOffset: null, lowestActiveOffset: 0 },
    ),
  );
  const client = await cluster.client(1);
  const { topics } = await client.ask(ApiKey.Metadata, 12, { topics: [{ name: "t" }] });
  expect(topics[0]!.partitions[0]!.offlineReplicas).toEqual([2]);
  const described = await client.ask(ApiKey.DescribeTopicPartitions, 0, {
    topics: [{ name: "t" }],
    responsePartitionLimit: 10,
    cursor: null,
  });
  expect(described.topics[0]!.partitions[0]!.offlineReplicas).toEqual([2]);
});
