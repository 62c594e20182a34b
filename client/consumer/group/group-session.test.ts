// Tests commits of a member that its coordinator has removed from the group. The coordinator is a small model.
import { ApiKey, ErrorCode, type OffsetCommitRequest } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { ModelCluster } from "../../test-support/model-cluster.ts";
import type { ScriptedRequest } from "../../test-support/scripted-network.ts";
import { Consumer } from "../consumer.ts";

const groupId = "readers";
const here = { topic: "orders", partition: 0 };

class ModelCoordinator {
  committed = -1;
  epoch = 0;
  isMemberOut = false;
  readonly #topicId: string;

  constructor(topicId: string) {
    this.#topicId = topicId;
  }

  answer({ body, key }: ScriptedRequest) {
    switch (key) {
      case ApiKey.FindCoordinator:
        return { answer: { coordinators: [{ key: groupId, nodeId: 1, host: "node1", port: 9092, errorCode: 0 }] } };
      case ApiKey.ConsumerGroupHeartbeat:
        return { answer: this.#heartbeat(body as { memberId: string; memberEpoch: number }) };
      case ApiKey.OffsetFetch: {
        const partitions = [{ partitionIndex: 0, committedOffset: this.committed, metadata: "", errorCode: 0 }];
        return { answer: { groups: [{ groupId, topics: [{ name: here.topic, partitions }], errorCode: 0 }] } };
      }
      case ApiKey.OffsetCommit:
        return { answer: this.#commit(body as OffsetCommitRequest) };
      default:
        return undefined;
    }
  }

  #heartbeat({ memberEpoch, memberId }: { readonly memberId: string; readonly memberEpoch: number }) {
    const isJoining = memberEpoch === 0;
    if (isJoining) {
      this.isMemberOut = false;
      this.epoch++;
    }
    if (this.isMemberOut) return { errorCode: ErrorCode.UNKNOWN_MEMBER_ID };
    const assignment = isJoining ? { topicPartitions: [{ topicId: this.#topicId, partitions: [0] }] } : null;
    return { errorCode: 0, memberId, memberEpoch: this.epoch, heartbeatIntervalMs: 1_000, assignment };
  }

  /** Stores the committed offset. While the member is removed from the group, refuses the commit with a retriable error. */
  #commit({ generationIdOrMemberEpoch, topics }: OffsetCommitRequest) {
    const stale = generationIdOrMemberEpoch === this.epoch ? 0 : ErrorCode.STALE_MEMBER_EPOCH;
    const errorCode = this.isMemberOut ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : stale;
    if (errorCode === 0) this.committed = Number(topics[0]!.partitions[0]!.committedOffset);
    return { topics: [{ name: here.topic, partitions: [{ partitionIndex: 0, errorCode }] }] };
  }
}

test("what a member read before it was put out is not committed once it is back", async () => {
  const cluster = new ModelCluster(1);
  const topic = cluster.createTopic(here.topic, 1);
  const coordinator = new ModelCoordinator(topic.id);
  cluster.fault = (request) => coordinator.answer(request);
  cluster.append(topic.partitions[0]!, (builder) => {
    for (let index = 0; index < 13; index++) builder.append(1_000, null, `${index}`);
    return builder.build();
  });
  const { bootstrapServers, ports, time } = cluster;
  const options = { groupId, groupProtocol: "consumer", autoCommit: false, autoOffsetReset: "earliest" } as const;
  const consumer = new Consumer({ bootstrapServers, ports, ...options, pollRecordsMax: 3 });
  consumer.subscribe([here.topic]);
  const poll = async () => (await time.until(consumer.poll(2_000))).map(({ offset }) => offset);
  expect(await poll()).toEqual([0, 1, 2]);

  // While this member is out of the group, another one commits offset 10 and leaves. When this member then commits an older offset, the group's committed
  // offset must stay at 10.
  coordinator.isMemberOut = true;
  coordinator.committed = 10;
  const late = consumer.commit().then(
    () => "committed",
    (error: { code: string }) => error.code,
  );
  await time.until(new Promise((resolve) => time.after(2_000, () => resolve(null))));
  expect([await poll(), coordinator.epoch]).toEqual([[10, 11, 12], 2]);
  expect(await time.until(late)).toBe("UNKNOWN_MEMBER_ID");
  expect(coordinator.committed).toBe(10);

  // Now that the member has joined the group again, it may commit its new position.
  await time.until(consumer.commit());
  expect(coordinator.committed).toBe(13);
  await time.until(consumer.close());
});

test("a new topic is read as soon as a broker knows it, although the coordinator has assigned it earlier", async () => {
  const cluster = new ModelCluster(1);
  const topic = cluster.createTopic(here.topic, 1);
  const coordinator = new ModelCoordinator(topic.id);
  cluster.fault = (request) => coordinator.answer(request);
  cluster.append(topic.partitions[0]!, (builder) => {
    builder.append(1_000, null, "first");
    return builder.build();
  });
  cluster.topics.delete(here.topic);
  const { bootstrapServers, ports, time } = cluster;
  const options = { groupId, groupProtocol: "consumer", autoOffsetReset: "earliest" } as const;
  const consumer = new Consumer({ bootstrapServers, ports, ...options });
  consumer.subscribe([here.topic]);
  expect(await time.until(consumer.poll(3_000))).toEqual([]);
  cluster.topics.set(here.topic, topic);
  const messages = await time.until(consumer.poll(3_000));
  expect(messages.map(({ value }) => value?.toString())).toEqual(["first"]);
  await time.until(consumer.close());
});

test("after a new subscription, an earlier topic yields nothing although the coordinator still assigns it", async () => {
  const cluster = new ModelCluster(1);
  const topic = cluster.createTopic(here.topic, 1);
  cluster.createTopic("other", 1);
  const coordinator = new ModelCoordinator(topic.id);
  cluster.fault = (request) => coordinator.answer(request);
  cluster.append(topic.partitions[0]!, (builder) => {
    for (const value of ["first", "second"]) builder.append(1_000, null, value);
    return builder.build();
  });
  const { bootstrapServers, ports, time } = cluster;
  const options = { groupId, groupProtocol: "consumer", autoOffsetReset: "earliest", pollRecordsMax: 1 } as const;
  const consumer = new Consumer({ bootstrapServers, ports, ...options });
  const read = async (name: string) => {
    consumer.subscribe([name]);
    return (await time.until(consumer.poll(3_000))).map(({ value }) => value?.toString());
  };
  expect([await read(here.topic), await read("other"), await read(here.topic)]).toEqual([["first"], [], ["second"]]);
  await time.until(consumer.close());
});
