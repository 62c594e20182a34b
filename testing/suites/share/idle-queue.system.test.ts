// A queue outlives the absence of its workers. No interval is set here, so this also shows that housekeeping is eager.
import { Admin, Producer } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { ShareMember, shareProperties } from "./share-member.ts";

test("the check for expired groups removes an unused consumer group and keeps a queue", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0, properties: shareProperties });
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: "jobs", partitions: 1 });
  const first = await ShareMember.joined(broker.port, "workers", "jobs");
  onTestFinished(() => first.close());
  await first.fetch({ waitMs: 100 });
  first.memberEpoch = -1;
  await first.beat();
  await producer.send({ topic: "jobs", value: "job" });

  const member = { groupId: "unused", memberId: "m", rebalanceTimeoutMs: 1000 };
  const join = { ...member, memberEpoch: 0, subscribedTopicNames: ["jobs"], topicPartitions: [] };
  for (const request of [join, { ...member, memberEpoch: -1 }])
    expect(await first.connection.ask(ApiKey.ConsumerGroupHeartbeat, 1, request)).toMatchObject({ errorCode: 0 });
  const groupIds = async (): Promise<string[]> => {
    const { groups } = await first.connection.ask(ApiKey.ListGroups, 5, { statesFilter: [], typesFilter: [] });
    return groups.map(({ groupId }) => groupId);
  };
  await expect.poll(groupIds).not.toContain("unused");
  expect(await groupIds()).toEqual(["workers"]);

  const second = await ShareMember.joined(broker.port, "workers", "jobs");
  onTestFinished(() => second.close());
  expect((await second.fetchSome()).values).toEqual(["job"]);
});
