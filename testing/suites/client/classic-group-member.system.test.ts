// Tests members of groups of other types than "consumer" with a real coordinator: Kafka Connect's group protocol, and a consumer that tries to join such a
// group.
import { Admin, ClassicGroupMember, Consumer } from "@blumfeld/client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { until } from "../../support/waiting.ts";
import { type Subject, startMsMax, startSubject } from "./subject.ts";

let broker: Subject;
let bootstrapServers: string;

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0, "group.min.session.timeout.ms": 100 });
  bootstrapServers = broker.bootstrap;
}, startMsMax);
afterAll(() => broker.close());

test("members agree on a protocol, share their work, and hand it over", { timeout: 30_000 }, async () => {
  const admin = new Admin({ bootstrapServers });
  const work = new Map<string, string>();
  const join = async (name: string, protocols: readonly string[]): Promise<ClassicGroupMember> => {
    const member = new ClassicGroupMember({
      bootstrapServers,
      groupId: "workers",
      protocolType: "connect",
      heartbeatIntervalMs: 100,
      sessionTimeoutMs: 2000,
    });
    await member.start({
      protocols: () => protocols.map((protocol) => ({ name: protocol, metadata: Buffer.from(name) })),
      assign: ({ members, protocol }) =>
        new Map(
          members.map(({ memberId, metadata }) => [
            memberId,
            Buffer.from(`${protocol} ${metadata} of ${members.length}`),
          ]),
        ),
      onAssigned: ({ assignment }) => void work.set(name, assignment.toString()),
      onRevoked: () => void work.delete(name),
    });
    return member;
  };
  const first = await join("a", ["sessioned", "compatible"]);
  expect([...work]).toEqual([["a", "sessioned a of 1"]]);
  const second = await join("b", ["compatible"]);
  await until(() => work.size === 2);
  expect([...work].sort()).toEqual([
    ["a", "compatible a of 2"],
    ["b", "compatible b of 2"],
  ]);
  expect(first.groupMetadata().generation).toBe(second.groupMetadata().generation);
  expect((await admin.listGroups()).find(({ groupId }) => groupId === "workers")).toMatchObject({
    protocolType: "connect",
  });

  const stranger = new Consumer({ bootstrapServers, groupId: "workers", groupProtocol: "classic" });
  stranger.subscribe(["any"]);
  await expect(stranger.poll(5000)).rejects.toMatchObject({ code: "INCONSISTENT_GROUP_PROTOCOL" });
  await stranger.close();

  await first.close();
  await until(() => work.get("b") === "compatible b of 1");
  await second.close();
  await admin.close();
});
