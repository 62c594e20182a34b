// Tests writes with acks=1 to a leader whose heartbeats no controller accepts any more.
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { DataCluster } from "../test-support/data-cluster.ts";

let cluster: DataCluster;

beforeEach(async () => {
  cluster = await DataCluster.start({ brokerCount: 2 });
  cluster.createTopic("t", [[1, 2], [1]]);
  Object.assign(cluster.node(1).broker.parts.cluster, { mayBeReplaced: true });
});
afterEach(() => cluster.stop());

async function produce(index: number, timeoutMs: number): Promise<number> {
  const builder = new RecordBatchBuilder();
  builder.append(Date.now(), null, "value");
  const topicData = [{ name: "t", partitionData: [{ index, records: builder.build() }] }];
  const client = await cluster.client(1);
  const { responses } = await client.ask(ApiKey.Produce, 9, { acks: 1, timeoutMs, topicData });
  return responses[0]!.partitionResponses[0]!.errorCode;
}

test("it acknowledges what its follower has fetched", async () => {
  expect(await produce(0, 30_000)).toBe(ErrorCode.NONE);
  expect(cluster.log(2, "t").logEndOffset).toBe(1);
});

test("without its follower it acknowledges nothing, and after a while it refuses at once", async () => {
  cluster.kill(2, { fence: false });
  expect(await produce(0, 50)).toBe(ErrorCode.REQUEST_TIMED_OUT);
  const [follower] = cluster.partition(1, "t").leaderReplicas!.allFollowers();
  follower!.lastFetchMs -= 60_000;
  follower!.lastCaughtUpMs -= 60_000;
  expect(await produce(0, 30_000)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  expect(await produce(1, 30_000)).toBe(ErrorCode.NONE);
});
