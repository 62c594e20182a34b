// A share group tells added partitions from those of a topic that is new to it.
import { expect, test } from "vitest";
import { TestShard, TestTopics } from "../test-support/test-shard.ts";
import type { ShareHeartbeatAnswer } from "./share-groups.ts";

test("a group without members remembers on which topics it has begun", () => {
  const group = TestShard.empty({ topics: new TestTopics() });
  const client = { clientId: "c", clientHost: "/127.0.0.1", apiVersion: 1 };
  const beat = (memberEpoch: number, subscribedTopicNames: string[]) => {
    const request = { groupId: "g", memberId: "a", memberEpoch, rackId: null, subscribedTopicNames };
    const answer = group.decide((shard, nowMs) => shard.share.heartbeat(request, client, nowMs));
    return (answer as ShareHeartbeatAnswer).initialize!;
  };
  group.topics.set("jobs", 1);
  group.topics.set("mails", 1);
  const first = beat(0, ["jobs"]);
  expect(first.begun).toEqual(new Set());
  group.decide((shard) => shard.share.initialized("g", first.topics));
  beat(-1, []);
  group.topics.set("jobs", 2);
  expect(beat(0, ["jobs", "mails"]).begun).toEqual(new Set(first.topics.keys()));
});
