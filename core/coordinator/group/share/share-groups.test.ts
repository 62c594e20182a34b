// A share group lists every partition that may have share state, so that none is left behind or created twice.
import { beforeEach, expect, test } from "vitest";
import { TestShard } from "../test-support/test-shard.ts";
import type { ShareGroup } from "./share-group.ts";

let shard: TestShard;

beforeEach(() => {
  shard = TestShard.empty();
  shard.topics.set("jobs", 2);
  shard.topics.set("mails", 1);
});

function topicOf(name: string, ...partitions: number[]) {
  return new Map([[shard.topics.byName(name)!.id, { name, partitions: new Set(partitions) }]]);
}

function listsAfterRestart() {
  const { initialized, initializing } = (shard.reloaded().shard.group("queue") as ShareGroup).states.get();
  return { initialized, initializing };
}

test("a member's topic is listed beside those that already wait for their state", () => {
  shard.decide(({ share }) => share.alterOffsets("queue", topicOf("mails", 0)));
  const request = { groupId: "queue", memberId: "m", memberEpoch: 0, rackId: null, subscribedTopicNames: ["jobs"] };
  const client = { clientId: "c", clientHost: "/127.0.0.1", apiVersion: 1 };
  shard.decide(({ share }, nowMs) => share.heartbeat(request, client, nowMs));
  expect(listsAfterRestart()).toEqual({
    initializing: new Map([...topicOf("mails", 0), ...topicOf("jobs", 0, 1)]),
    initialized: new Map(),
  });
});

test("partitions of one topic that get their state one by one all stay listed", () => {
  for (const partition of [0, 1]) shard.decide(({ share }) => share.alterOffsets("queue", topicOf("jobs", partition)));
  expect(listsAfterRestart()).toEqual({ initializing: topicOf("jobs", 0, 1), initialized: new Map() });
  shard.decide(({ share }) => share.initialized("queue", topicOf("jobs", 0)));
  expect(listsAfterRestart()).toEqual({ initializing: topicOf("jobs", 1), initialized: topicOf("jobs", 0) });
  shard.decide(({ share }) => share.initialized("queue", topicOf("jobs", 1)));
  expect(listsAfterRestart()).toEqual({ initializing: new Map(), initialized: topicOf("jobs", 0, 1) });
});
