// Tests members of a streams group with a broker: tasks are divided among members and handed over when a member leaves. Each task belongs to one member at a
// time.

import { Admin, ClassicStreamsMember, StreamsMember, type StreamsStatus, type StreamsTasks } from "@blumfeld/client";
import { ClusterClient } from "@blumfeld/client/connection/cluster-client.ts";
import { ApiKey } from "@blumfeld/core/protocol";
import { afterAll, test as anyTest, beforeAll, expect } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { until } from "../../support/waiting.ts";
import { isOlderKafka, type Subject, startMsMax, startSubject } from "./subject.ts";

const test = anyTest.skipIf(isOlderKafka);

let broker: Subject;
let admin: Admin;
let bootstrapServers: string;

beforeAll(async () => {
  broker = await startSubject({
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.min.heartbeat.interval.ms": 50,
    "group.streams.heartbeat.interval.ms": 100,
  });
  bootstrapServers = broker.bootstrap;
  admin = new Admin({ bootstrapServers });
}, startMsMax);
afterAll(async () => {
  await admin.close();
  await broker.close();
});

const counting = {
  subtopologies: [{ id: "0", sourceTopics: ["lines"], changelogTopics: [{ name: "counts-changelog" }] }],
};

test("tasks are divided and handed over", { timeout: 30_000 }, async () => {
  await admin.createTopic({ name: "lines", partitions: 4 });
  const members: { member: StreamsMember; owned: Set<number> }[] = [];
  let sharedTwice = 0;
  const join = async (): Promise<(typeof members)[number]> => {
    const one = {
      member: new StreamsMember({ bootstrapServers, groupId: "counting", topology: counting }),
      owned: new Set<number>(),
    };
    members.push(one);
    await one.member.start({
      onTasks: async ({ active }: StreamsTasks) => {
        const wanted = new Set(active.map(({ partition }) => partition));
        // No other member may have a task until it is closed.
        await letTimePass(30, "closing a task is slow");
        for (const partition of one.owned) if (!wanted.has(partition)) one.owned.delete(partition);
        for (const partition of wanted) {
          if (members.some((other) => other !== one && other.owned.has(partition))) sharedTwice++;
          one.owned.add(partition);
        }
      },
    });
    return one;
  };
  const first = await join();
  await until(() => first.owned.size === 4);
  expect((await admin.listTopics()).map(({ name }) => name)).toContain("counts-changelog");
  const second = await join();
  await until(() => first.owned.size === 2 && second.owned.size === 2);
  expect(first.member.groupMetadata()).toMatchObject({ groupId: "counting", memberId: first.member.memberId });
  const [group] = await admin.describeStreamsGroups(["counting"]);
  expect(group).toMatchObject({ error: null, subtopologies: [{ id: "0", sourceTopics: ["lines"] }] });
  const tasks = group!.members.flatMap(({ active }) => active.map(({ partition }) => partition));
  expect(tasks.sort()).toEqual([0, 1, 2, 3]);
  first.owned.clear();
  await first.member.close();
  await until(() => second.owned.size === 4);
  expect(sharedTwice).toBe(0);
  await second.member.close();
});

test("what is missing is told, and the tasks come when it is there", { timeout: 30_000 }, async () => {
  const heard: StreamsStatus[] = [];
  let count = 0;
  const member = new StreamsMember({
    bootstrapServers,
    groupId: "early",
    topology: { subtopologies: [{ id: "0", sourceTopics: ["later"] }] },
  });
  await member.start({
    onTasks: ({ active }) => {
      count = active.length;
    },
    onStatus: (status) => heard.push(...status),
  });
  await until(() => heard.some(({ status }) => status === "missing-source-topics"));
  await admin.createTopic({ name: "later", partitions: 2 });
  await until(() => count === 2);
  await member.close();
});

test("a member that was removed closes its tasks before it joins again, and cannot commit meanwhile", {
  timeout: 30_000,
}, async () => {
  await admin.createTopic({ name: "removed-lines", partitions: 1 });
  const events: string[] = [];
  let refusal: unknown = null;
  const groupId = "removing";
  const topology = { subtopologies: [{ id: "0", sourceTopics: ["removed-lines"] }] };
  await using member = new StreamsMember({ bootstrapServers, groupId, topology });
  await member.start({
    onTasks: async ({ active, isLost }) => {
      if (!isLost) return void events.push(`${active.length} tasks`);
      events.push("lost");
      refusal = await member.commit([{ topic: "removed-lines", partition: 0, offset: 0 }]).catch((error) => error);
      await letTimePass(1000, "closing the tasks takes several heartbeat intervals");
      events.push("closed");
    },
  });
  await until(() => events.length === 1);
  // Removes the member from its group with a request of another client, as if the member's heartbeats had not come for too long.
  const cluster = new ClusterClient({ bootstrapServers }, { allowAutoTopicCreation: false, topicIdleMsMax: 1000 });
  const leaving = { groupId, memberId: member.memberId, memberEpoch: -1, endpointInformationEpoch: -1 };
  await cluster.requestCoordinator("group", groupId, ApiKey.StreamsGroupHeartbeat, leaving, { timeoutMs: 1000 });
  cluster.close();
  await until(() => events.length === 4);
  expect(events).toEqual(["1 tasks", "lost", "closed", "1 tasks"]);
  expect(refusal).toMatchObject({ code: "UNKNOWN_MEMBER_ID" });
});

test("a member that is closed while it joins leaves nothing in the group", { timeout: 30_000 }, async () => {
  const groupId = "hasty";
  const member = new StreamsMember({ bootstrapServers, groupId, topology: counting });
  const joined = member.start({ onTasks: () => {} }).catch((error) => error);
  await member.close();
  await joined;
  expect(await admin.describeStreamsGroups([groupId])).toMatchObject([{ members: [] }]);
});

anyTest(
  "a member of a classic group that was removed closes its tasks first, and cannot commit meanwhile",
  {
    timeout: 30_000,
  },
  async () => {
    await admin.createTopic({ name: "classic-lines", partitions: 1 });
    const events: string[] = [];
    let refusal: unknown = null;
    const groupId = "classic-removing";
    const topology = { subtopologies: [{ id: "0", sourceTopics: ["classic-lines"] }] };
    await using member = new ClassicStreamsMember({ bootstrapServers, groupId, topology });
    await member.start({
      onTasks: async ({ active, isLost }) => {
        if (!isLost) return void events.push(`${active.length} tasks`);
        events.push("lost");
        refusal = await member.commit([{ topic: "classic-lines", partition: 0, offset: 0 }]).catch((error) => error);
        events.push("closed");
      },
    });
    await until(() => events.length === 1);
    const cluster = new ClusterClient({ bootstrapServers }, { allowAutoTopicCreation: false, topicIdleMsMax: 1000 });
    const leaving = { groupId, members: [{ memberId: member.groupMetadata().memberId }] };
    await cluster.requestCoordinator("group", groupId, ApiKey.LeaveGroup, leaving, { timeoutMs: 1000 });
    cluster.close();
    await until(() => events.length === 4);
    expect(events).toEqual(["1 tasks", "lost", "closed", "1 tasks"]);
    expect(refusal).toMatchObject({ code: "UNKNOWN_MEMBER_ID" });
    expect(await member.committed([{ topic: "classic-lines", partition: 0 }])).toEqual([null]);
  },
);

test("the classic leader divides the tasks again if the topology changes while it divides them", {
  timeout: 30_000,
}, async () => {
  await admin.createTopics([
    { name: "split-1", partitions: 1 },
    { name: "split-2", partitions: 2 },
  ]);
  const reading = (...sourceTopics: string[]) => ({ subtopologies: [{ id: "0", sourceTopics }] });
  let divide = () => {};
  const options = {
    bootstrapServers,
    groupId: "splitting",
    topology: reading("split-1"),
    /** The group's leader reads this option while it assigns the tasks. So the test can change the topology at that moment. */
    get standbyReplicas() {
      divide();
      return 0;
    },
  };
  await using member = new ClassicStreamsMember(options);
  divide = () => {
    divide = () => {};
    member.updateTopology(reading("split-1", "split-2"));
  };
  await member.start({ onTasks: () => {} });
  await until(() => member.tasks.active.length === 2);
});
