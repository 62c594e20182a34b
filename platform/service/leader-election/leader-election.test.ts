// Tests elections in virtual time: at every moment at most one instance leads, whoever joins, leaves or loses the network, and every instance learns the
// leader.

import { ModelCluster } from "@blumfeld/client/test-support/model-cluster.ts";
import { ModelGroup } from "@blumfeld/client/test-support/model-group.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import { elect, encodeCandidate, encodeResult } from "./candidates.ts";
import { LeaderElection, type LeaderElectionOptions } from "./leader-election.ts";

let cluster: ModelCluster;
let group: ModelGroup;
let cut: Set<string>;
let elections: LeaderElection[];
/** The instances that may write at this moment. */
let writers: Set<string>;
let mostWriters: number;

beforeEach(() => {
  cluster = new ModelCluster(1);
  group = new ModelGroup(cluster.time);
  cut = new Set();
  cluster.fault = (request) => (cut.has(request.clientId ?? "") ? "silence" : group.answer(request));
  elections = [];
  writers = new Set();
  mostWriters = 0;
});
afterEach(async () => {
  await cluster.time.until(Promise.all(elections.map((election) => election.close())));
  expect(mostWriters).toBeLessThan(2);
});

async function join(host: string, options: Partial<LeaderElectionOptions> = {}): Promise<LeaderElection> {
  const election = await cluster.time.until(
    LeaderElection.join({
      client: { bootstrapServers: cluster.bootstrapServers, ports: cluster.ports, clientId: host },
      groupId: "schema-registry",
      heartbeatIntervalMs: 1000,
      sessionTimeoutMs: 6000,
      address: { scheme: "http", host, port: 8081 },
      onLeader: (leader) => {
        if (leader?.isSelf !== true) return;
        writers.add(host);
        mostWriters = Math.max(mostWriters, writers.size);
        leader.signal.addEventListener("abort", () => void writers.delete(host));
      },
      ...options,
    }),
  );
  elections.push(election);
  return election;
}

const seen = (): (string | undefined)[] => elections.map(({ leader }) => leader?.url);

test("the instances agree, and elect again when the leader leaves", async () => {
  const { time } = cluster;
  await join("b");
  expect(seen()).toEqual(["http://b:8081"]);
  const leader = await join("a");
  await join("c");
  await time.advance(3000);
  expect(seen()).toEqual(["http://a:8081", "http://a:8081", "http://a:8081"]);
  expect([leader.leader!.isSelf, [...writers]]).toEqual([true, ["a"]]);
  await time.until(leader.close());
  await time.advance(3000);
  expect(seen()).toEqual(["http://b:8081", undefined, "http://b:8081"]);
});

test("a leader that loses the network stops before the next one begins", async () => {
  const { time } = cluster;
  await join("a");
  await join("b");
  await time.advance(3000);
  for (let round = 0; round < 5; round++) {
    cut.add("a");
    await time.advance(15_000);
    expect([[...writers], elections[0]!.leader, elections[1]!.leader!.isSelf]).toEqual([["b"], null, true]);
    cut.delete("a");
    await time.advance(60_000);
    expect([...writers]).toEqual(["a"]);
  }
});

test("instances that may not lead only follow, and two with one address have no leader", async () => {
  const { time } = cluster;
  await join("a", { isEligible: false });
  expect(seen()).toEqual([undefined]);
  await join("b");
  await time.advance(3000);
  expect(seen()).toEqual(["http://b:8081", "http://b:8081"]);
  await join("b");
  await time.advance(3000);
  expect([seen(), writers.size]).toEqual([[undefined, undefined, undefined], 0]);
});

test("a leader that cannot take over is elected again later", async () => {
  let failures = 2;
  const onLeader = (leader: unknown): void => {
    if (leader !== null && failures-- > 0) throw new Error("the topic has no leader");
  };
  const election = await join("a", { onLeader });
  expect(election.leader).toBeNull();
  await cluster.time.advance(5000);
  expect([election.leader?.isSelf, failures]).toEqual([true, -1]);
});

test("members write what Confluent's Schema Registry reads", () => {
  const candidate = { scheme: "http", host: "sr1", port: 8081, isEligible: true };
  const identity = { version: 1, host: "sr1", port: 8081, master_eligibility: true, scheme: "http" };
  expect(JSON.parse(encodeCandidate(candidate).toString())).toEqual(identity);
  const result = encodeResult(elect(new Map([["sr-1-uuid", candidate]])));
  expect(JSON.parse(result.toString())).toEqual({
    version: 1,
    error: 0,
    master: "sr-1-uuid",
    master_identity: identity,
  });
});
