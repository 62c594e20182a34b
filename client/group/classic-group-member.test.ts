// Tests groups that share work of any kind among their members, in simulated time. No part of the work may ever have two owners, even while members join, leave
// or cannot reach the coordinator.
import { ApiKey } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { ModelGroup } from "../test-support/model-group.ts";
import { type ClassicGroupListener, ClassicGroupMember, type JoinedGroup } from "./classic-group-member.ts";
import type { ClassicGroupMemberOptions } from "./options.ts";

const sessionTimeoutMs = 6000;
let cluster: ModelCluster;
let group: ModelGroup;
let members: ClassicGroupMember[];
/** The client ids of members that cannot reach any broker. */
let cut: Set<string>;
/** For each part of the work, by its name: the member that works on it. A member stops working when its signal aborts. */
let owners: Map<string, string>;
let doubles: string[];
let reported: string[];

beforeEach(() => {
  cluster = new ModelCluster(1);
  group = new ModelGroup(cluster.time);
  cut = new Set();
  cluster.fault = (request) => (cut.has(request.clientId ?? "") ? "silence" : group.answer(request));
  members = [];
  owners = new Map();
  doubles = [];
  reported = [];
});
afterEach(async () => {
  await cluster.time.until(Promise.all(members.map((member) => member.close())));
  expect(cluster.network.openCount).toBe(0);
  expect(doubles).toEqual([]);
});

const sleep = (ms: number): Promise<void> => new Promise((resolve) => void cluster.time.after(ms, resolve));

/** Assigns everything to the member with the smallest name, and nothing to the others. */
function assign({ members: all }: JoinedGroup): Map<string, Uint8Array> {
  const [first] = [...all].sort((a, b) => (a.metadata.toString() < b.metadata.toString() ? -1 : 1));
  return new Map([[first!.memberId, Buffer.from("all")]]);
}

function listener(name: string, isCooperative = false): ClassicGroupListener {
  return {
    protocols: () => [{ name: "v1", metadata: Buffer.from(name), isCooperative }],
    assign,
    onAssigned: ({ assignment, signal }) => {
      const share = assignment.toString();
      if (share === "") return;
      if (owners.has(share)) doubles.push(`${share}: ${owners.get(share)} and ${name}`);
      owners.set(share, name);
      signal.addEventListener("abort", () => void owners.delete(share));
    },
    onRevoked: async ({ isLost }) => {
      reported.push(`${name} ${isLost ? "lost" : "revoked"}`);
      await sleep(500);
    },
    onError: (error) => reported.push(`${name}: ${(error as Error).message}`),
  };
}

function member(clientId: string, options: Partial<ClassicGroupMemberOptions> = {}): ClassicGroupMember {
  const one = new ClassicGroupMember({
    bootstrapServers: cluster.bootstrapServers,
    ports: cluster.ports,
    clientId,
    groupId: "crawlers",
    protocolType: "crawler",
    heartbeatIntervalMs: 1000,
    sessionTimeoutMs,
    ...options,
  });
  members.push(one);
  return one;
}

test("work moves when a member joins, and back at once when it leaves", async () => {
  const { time } = cluster;
  const second = member("b");
  await time.until(second.start(listener("b")));
  expect([...owners]).toEqual([["all", "b"]]);
  const first = member("a");
  await time.until(first.start(listener("a")));
  expect([...owners]).toEqual([["all", "a"]]);
  expect(second.groupMetadata()).toMatchObject({ groupId: "crawlers", generation: 2, memberId: "member-1" });
  await time.until(first.close());
  await time.advance(2500);
  expect([...owners]).toEqual([["all", "b"]]);
  expect(reported).toEqual(["b revoked", "b revoked"]);
});

test("a member that no longer reaches its coordinator stops before another one begins, and joins again", async () => {
  const { time } = cluster;
  await time.until(member("a").start(listener("a")));
  await time.until(member("b").start(listener("b")));
  await time.advance(10_000);
  expect([...owners]).toEqual([["all", "a"]]);
  cut.add("a");
  await time.advance(sessionTimeoutMs + 3000);
  expect([...owners]).toEqual([["all", "b"]]);
  expect(reported).toContain("a lost");
  cut.clear();
  await time.advance(120_000);
  expect([...owners]).toEqual([["all", "a"]]);
});

test("a member whose coordinator was silent joins with its old id, so that nobody waits for that to expire", async () => {
  const { time } = cluster;
  await time.until(member("a").start(listener("a")));
  const joinIds = () => cluster.requestsOf(ApiKey.JoinGroup).map(({ body }) => (body as { memberId: string }).memberId);
  const before = joinIds();
  cut.add("a");
  await time.advance(sessionTimeoutMs + 1000);
  expect(reported).toEqual(["a lost"]);
  cut.clear();
  await time.advance(120_000);
  expect(joinIds()[before.length]).toBe(before.at(-1));
  expect([...owners]).toEqual([["all", "a"]]);
});

test("a cooperative member works on while the group rebalances", async () => {
  const { time } = cluster;
  await time.until(member("a").start(listener("a", true)));
  const before = owners.get("all");
  const joining = member("b").start(listener("b", true));
  await time.advance(900);
  expect([before, owners.get("all")]).toEqual(["a", "a"]);
  await time.until(joining);
  expect([[...owners], reported]).toEqual([[["all", "a"]], []]);
});

test("an error of the program ends its membership, and others go on", async () => {
  const { time } = cluster;
  const broken = { ...listener("a"), assign: () => Promise.reject(new Error("no plan")) };
  await expect(time.until(member("a").start(broken))).rejects.toThrow("no plan");
  await time.until(member("b").start(listener("b")));
  expect([...owners]).toEqual([["all", "b"]]);
  const late = { ...listener("c"), onAssigned: () => Promise.reject(new Error("disk full")) };
  await expect(time.until(member("c").start(late))).rejects.toThrow("disk full");
  await time.advance(3000);
  expect([group.memberIds.length, [...owners]]).toEqual([1, [["all", "b"]]]);
});

test("wrong options are refused by name", () => {
  expect(() => member("a", { groupId: "" })).toThrow("groupId is empty");
  expect(() => member("a", { protocolType: "" })).toThrow("protocolType is empty");
  expect(() => member("a", { heartbeatIntervalMs: 6000 })).toThrow(
    "heartbeatIntervalMs=6000 is not below sessionTimeoutMs=6000",
  );
});
