// Tests a member of a group without a consumer around it. It joins and applies assignments only when a test tells it to.
import {
  ApiKey,
  type ConsumerGroupHeartbeatRequest,
  ErrorCode,
  type MetadataRequest,
  type MetadataResponse,
} from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { errorFromCode } from "../../base/errors.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import { ConsumerFixture, type Options, orders0, orders1, protocols } from "../../test-support/consumer-fixture.ts";
import { Outcome } from "../../test-support/outcome.ts";
import { type MembershipOwner, type Partitions, type RebalanceEvent, without } from "./membership.ts";
import { NegotiatedMembership } from "./negotiated-membership.ts";
import { resolveGroupOptions } from "./options.ts";
import { matchingTopics } from "./subscription.ts";

class Owner implements MembershipOwner {
  subscribed = ["orders"];
  partitions: Partitions = [];
  wakeCount = 0;
  revokeMs = 0;
  readonly revocations: string[] = [];
  readonly events: RebalanceEvent[] = [];

  topics = async (): Promise<readonly string[]> => this.subscribed;
  pattern = (): string | null => null;
  owned = (): Partitions => this.partitions;
  rebalanced = (event: RebalanceEvent): void => void this.events.push(event);
  wake = (): void => void this.wakeCount++;

  async revoke(partitions: Partitions, isLost: boolean): Promise<void> {
    this.revocations.push(`${isLost ? "lost" : "revoked"} ${partitions.map(({ partition }) => partition)}`);
    if (this.revokeMs > 0) await new Promise<void>((resolve) => fixture.cluster.time.after(this.revokeMs, resolve));
    this.partitions = without(this.partitions, partitions);
  }

  async take(partitions: Partitions): Promise<void> {
    this.partitions = [...this.partitions, ...partitions];
  }
}

let fixture: ConsumerFixture;
let client: ClusterClient;
let owner: Owner;
let member: NegotiatedMembership;

beforeEach(() => {
  fixture = new ConsumerFixture();
  owner = new Owner();
});
afterEach(() => fixture.close());

const heartbeat = ApiKey.ConsumerGroupHeartbeat;
const beats = (): ConsumerGroupHeartbeatRequest[] => fixture.bodies(heartbeat);
const epochs = (): number[] => beats().map(({ memberEpoch }) => memberEpoch);
const orders = (...partitions: number[]) => ({ topicId: fixture.cluster.topics.get("orders")!.id, partitions });
const unknown = { topicId: "topic9999999999999999A", partitions: [0] };
const stabilize = (): Promise<void> => fixture.until(member.ensureStable());
const questionsById = (): MetadataRequest[] =>
  fixture.bodies<MetadataRequest>(ApiKey.Metadata).filter(({ topics }) => topics?.[0]?.name === null);

function create(options: Options = {}): void {
  client = fixture.client();
  const resolved = resolveGroupOptions({ groupId: "g", ...options }, { rack: undefined })!;
  member = new NegotiatedMembership(client, resolved, owner);
}

/** Joins, and waits until the coordinator has been told of the partitions. */
async function join(options: Options = {}): Promise<void> {
  create(options);
  member.asking();
  await stabilize();
  member.asked();
  await fixture.advance(10);
  owner.wakeCount = 0;
}

/** Answers a heartbeat for each of these assignments, and all later ones with nothing new. */
function assign(...assignments: object[][]): void {
  const answer = { errorCode: 0, memberEpoch: 1, heartbeatIntervalMs: fixture.group.heartbeatIntervalMs };
  fixture.faults.clear();
  const next = () => {
    const topicPartitions = assignments.shift();
    return { answer: { ...answer, assignment: topicPartitions === undefined ? null : { topicPartitions } } };
  };
  fixture.faults.plan(heartbeat, next, Infinity);
}

describe("a member with the consumer protocol", () => {
  test("has no generation and has lost nothing before it joins, and no work afterwards", async () => {
    create(protocols.consumer);
    expect(member).toMatchObject({ isLost: false, isAsking: false, needsWork: true, committer: { generation: -1 } });
    await stabilize();
    expect(member).toMatchObject({ needsWork: false, isExchanging: false, committer: { generation: 1 } });
    expect(owner.revocations).toEqual([]);
  });

  test("sends a new subscription at once, and gives it as the reason of the rebalance", async () => {
    await join();
    owner.subscribed = [];
    member.rejoin("a test says so");
    expect([member.needsWork, owner.wakeCount]).toEqual([true, 1]);
    await stabilize();
    expect(beats()[2]).toMatchObject({ subscribedTopicNames: [], topicPartitions: null, rebalanceTimeoutMs: -1 });
    expect([owner.revocations, owner.events.at(-1)!.reason]).toEqual([["revoked 0,1"], "a test says so"]);
  });

  test("applies an assignment with a single heartbeat, which reports it", async () => {
    await join();
    assign([orders(0)]);
    await fixture.advance(120);
    const count = beats().length;
    await stabilize();
    await fixture.advance(10);
    expect(beats().slice(count)).toMatchObject([{ topicPartitions: [orders(0)] }]);
  });

  test("has one heartbeat in flight at a time", async () => {
    await join();
    const release = fixture.faults.hold(heartbeat);
    await fixture.advance(120);
    member.rejoin("a test says so");
    const stable = member.ensureStable();
    await fixture.advance(50);
    const releasedMs = fixture.cluster.time.nowMs;
    release();
    await fixture.until(stable);
    expect(fixture.cluster.requestsOf(heartbeat).at(-1)!.sentMs).toBeGreaterThan(releasedMs);
  });

  test("sends no regular heartbeat right behind one that has taken long", async () => {
    await join();
    const release = fixture.faults.hold(heartbeat);
    member.rejoin("a test says so");
    void member.ensureStable();
    await fixture.advance(200);
    release();
    await fixture.advance(50);
    expect(beats()).toHaveLength(3);
  });

  test("that has or is offered partitions keeps to the coordinator's interval", async () => {
    fixture.group.heartbeatIntervalMs = 5000;
    await join();
    await fixture.advance(4000);
    expect(beats()).toHaveLength(2);
  });

  test("asks early again after it has been removed, until it is offered partitions", async () => {
    fixture.group.heartbeatIntervalMs = 5000;
    owner.subscribed = [];
    await join();
    await fixture.advance(4000);
    member.onRefusedCommit(errorFromCode(ErrorCode.UNKNOWN_MEMBER_ID, "commit"));
    assign([], [], [orders(0)]);
    await stabilize();
    const count = beats().length;
    await fixture.advance(4000);
    expect([beats().length - count, member.needsWork, owner.events.some(({ isLost }) => isLost)]).toEqual([
      1,
      true,
      false,
    ]);
  });

  test("stays a member after a commit that is refused for another reason", async () => {
    await join();
    member.onRefusedCommit(errorFromCode(ErrorCode.GROUP_AUTHORIZATION_FAILED, "commit"));
    expect(member.isLost).toBe(false);
  });

  test("that is removed stops its heartbeats, and forgets the assignment that it has not applied", async () => {
    await join();
    assign([orders(0)]);
    await fixture.advance(120);
    member.onRefusedCommit(errorFromCode(ErrorCode.UNKNOWN_MEMBER_ID, "commit"));
    const count = beats().length;
    await fixture.advance(300);
    expect([beats().length, member.committer.generation]).toEqual([count, -1]);
    await stabilize();
    expect([owner.revocations, owner.partitions]).toEqual([["lost 0,1"], []]);
  });

  test("gives up its partitions if it is removed while a heartbeat that succeeds is in flight", async () => {
    await join();
    const release = fixture.faults.hold(heartbeat);
    await fixture.advance(120);
    member.onRefusedCommit(errorFromCode(ErrorCode.UNKNOWN_MEMBER_ID, "commit"));
    release();
    await fixture.advance(10);
    await stabilize();
    expect(owner.revocations).toEqual(["lost 0,1"]);
  });

  test("that is fenced while it changes its subscription joins again in the same call", async () => {
    await join();
    fixture.faults.refuse(heartbeat, ErrorCode.FENCED_MEMBER_EPOCH);
    member.rejoin("a test says so");
    await stabilize();
    expect([owner.revocations, owner.partitions]).toEqual([["lost 0,1"], [orders0, orders1]]);
  });

  test("whose program is too slow leaves, warns, and has lost its partitions", async () => {
    await join({ pollIntervalMsMax: 150 });
    await fixture.advance(500);
    expect([epochs().at(-1), member.isLost, fixture.warnings.length]).toEqual([-1, true, 1]);
  });

  test("whose program takes buffered messages is not too slow", async () => {
    await join({ pollIntervalMsMax: 150 });
    for (let count = 0; count < 5; count++) {
      member.watch.wasAsked = true;
      await fixture.advance(100);
    }
    expect(member.isLost).toBe(false);
  });

  test("passes on an error that is not Kafka's, and does not keep it", async () => {
    create();
    const { topics } = owner;
    owner.topics = () => Promise.reject(Object.assign(new Error("a bad pattern"), { code: "GROUP_ID_NOT_FOUND" }));
    await expect(stabilize()).rejects.toThrow("a bad pattern");
    owner.topics = topics;
    await stabilize();
    expect(owner.events).toMatchObject([{ protocol: "consumer" }]);
  });
});

describe("the names of assigned topics", () => {
  test("are not asked for if the metadata has them, and are kept when it no longer does", async () => {
    create();
    member.asking();
    await fixture.until(client.metadata.waitForTopic("orders", Infinity));
    await stabilize();
    const both = orders(0, 1);
    await fixture.advance(10);
    fixture.cluster.topics.delete("orders");
    await fixture.until(client.metadata.refresh());
    fixture.faults.refuse(heartbeat, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, Infinity);
    await fixture.advance(500);
    expect([questionsById(), beats().at(-1)!.topicPartitions]).toMatchObject([[], [both]]);
  });

  test("are asked for once, without creating topics, and their metadata is refreshed from then on", async () => {
    await join();
    await fixture.advance(300);
    expect([member.needsWork, owner.wakeCount]).toEqual([false, 0]);
    expect(questionsById()).toMatchObject([{ allowAutoTopicCreation: false }]);
    await fixture.until(client.metadata.refresh());
    expect(client.metadata.topicNames()).toEqual(["orders"]);
  });

  test.each([{ errorCode: ErrorCode.UNKNOWN_TOPIC_ID, name: "" }, { name: null }])(
    "are not taken from the answer %j",
    async (fields) => {
      const change = ({ topics }: MetadataResponse) => topics.map((topic) => Object.assign(topic, fields));
      fixture.faults.alter(ApiKey.Metadata, change, Infinity);
      await join();
      expect(owner.partitions).toEqual([]);
      await fixture.advance(150);
      expect(member.needsWork).toBe(true);
    },
  );

  async function joinWithUnknownTopic(): Promise<void> {
    fixture.group.heartbeatIntervalMs = 20;
    assign([orders(0), unknown]);
    await join();
  }

  test("that no broker knows make the member wake the program after a pause", async () => {
    await joinWithUnknownTopic();
    await fixture.advance(150);
    expect([member.needsWork, owner.wakeCount]).toEqual([true, 1]);
  });

  test.each([true, false])("do not bring back an assignment that was replaced (applied: %s)", async (isApplied) => {
    await joinWithUnknownTopic();
    assign([orders(1)]);
    await fixture.advance(40);
    if (isApplied) await stabilize();
    await fixture.advance(150);
    await stabilize();
    expect(owner.partitions).toEqual([orders1]);
  });

  test("do not bring back the assignment of a member that was removed", async () => {
    await joinWithUnknownTopic();
    member.onRefusedCommit(errorFromCode(ErrorCode.UNKNOWN_MEMBER_ID, "commit"));
    await fixture.advance(150);
    await stabilize();
    expect(owner.partitions).toEqual([]);
  });

  test("are not waited for after leaving", async () => {
    await joinWithUnknownTopic();
    await fixture.until(member.leave());
    await fixture.advance(150);
    expect(owner.wakeCount).toBe(0);
  });
});

describe("leaving", () => {
  test("ends the heartbeats and the generation, also for a program that is too slow", async () => {
    await join({ pollIntervalMsMax: 50 });
    await fixture.until(member.leave());
    await fixture.advance(300);
    await stabilize();
    expect([epochs(), member.committer.generation]).toEqual([[0, 1, -1], -1]);
  });

  test("waits for the heartbeat that joins, and no assignment of its answer is taken", async () => {
    const release = fixture.faults.hold(heartbeat);
    create({ pollIntervalMsMax: 50 });
    const joining = member.ensureStable();
    await fixture.advance(50);
    const leaving = member.leave();
    await fixture.advance(50);
    const releasedMs = fixture.cluster.time.nowMs;
    release();
    await fixture.until(Promise.all([joining, leaving]));
    await fixture.advance(300);
    expect([epochs(), owner.partitions]).toEqual([[0, -1], []]);
    expect(fixture.cluster.requestsOf(heartbeat)[1]!.sentMs).toBeGreaterThan(releasedMs);
  });

  test("drops a heartbeat that waits for its turn, and the error of the one in flight", async () => {
    await join();
    const release = fixture.faults.hold(heartbeat);
    fixture.faults.refuse(heartbeat, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    await fixture.advance(120);
    member.rejoin("a test says so");
    const stable = member.ensureStable();
    const leaving = member.leave();
    release();
    await fixture.until(Promise.all([stable, leaving]));
    await stabilize();
    expect(epochs()).toEqual([0, 1, 1, -1]);
  });

  test.each(["leave", "close"])("by %s ends an attempt to join without its error", async (how) => {
    const release = fixture.faults.hold(heartbeat);
    fixture.faults.refuse(heartbeat, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    create();
    const joining = new Outcome(member.ensureStable());
    await fixture.advance(50);
    if (how === "leave") void member.leave();
    else client.close();
    release();
    await fixture.advance(50);
    expect(joining.state).toBe("resolved");
  });

  test("while the protocol is being chosen keeps the member from joining", async () => {
    create();
    await fixture.until(Promise.all([member.ensureStable(), member.leave()]));
    expect(beats()).toEqual([]);
  });
});

describe("the classic protocol", () => {
  test("is chosen if the coordinator lacks the heartbeat of the other, whatever the cluster's features say", async () => {
    const change = (answer: { apiKeys: { apiKey: number }[] }) =>
      Object.assign(answer, { apiKeys: answer.apiKeys.filter(({ apiKey }) => apiKey !== heartbeat) });
    fixture.faults.alter(ApiKey.ApiVersions, change, Infinity);
    create();
    await stabilize();
    expect([owner.events[0]!.protocol, owner.revocations]).toEqual(["classic", []]);
  });

  test("is not tried a second time after its own refusal", async () => {
    fixture.group.groupVersion = 0;
    const answer = { errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL, protocolName: "", leader: "", memberId: "" };
    fixture.faults.plan(ApiKey.JoinGroup, () => ({ answer: { ...answer, members: [] } }));
    create();
    await expect(stabilize()).rejects.toMatchObject({ code: "INCONSISTENT_GROUP_PROTOCOL" });
  });

  test("divides by the assignor that the coordinator has chosen, with the metadata that it has", async () => {
    const never = { name: "never", protocol: "eager", assign: () => new Map() } as const;
    fixture.faults.plan(ApiKey.JoinGroup, () => undefined);
    fixture.faults.plan(ApiKey.JoinGroup, async (request) => {
      const { answer } = (await fixture.group.answer(request)) as { answer: object };
      return { answer: { ...answer, protocolName: "range" } };
    });
    create({ assignors: [never, "range"] });
    await fixture.until(client.metadata.waitForTopic("orders", Infinity));
    await stabilize();
    expect([owner.partitions, fixture.bodies(ApiKey.Metadata).length]).toEqual([[orders0, orders1], 1]);
  });

  test("counts as exchanging from its JoinGroup to its assignment", async () => {
    const release = fixture.faults.hold(ApiKey.SyncGroup);
    create(protocols.eager);
    const stable = member.ensureStable();
    await fixture.advance(50);
    expect(member.isExchanging).toBe(true);
    release();
    await fixture.until(stable);
    expect(member.isExchanging).toBe(false);
  });

  test("takes nothing of an assignment if the member is removed while it gives up partitions", async () => {
    fixture.cluster.createTopic("other", 1);
    await join(protocols.cooperative);
    member.asking();
    owner.subscribed = ["other"];
    owner.revokeMs = 300;
    member.rejoin("a test says so");
    const stable = member.ensureStable();
    await fixture.advance(50);
    fixture.group.expel("member-1");
    await fixture.until(stable);
    expect(owner.events.slice(1)).toMatchObject([{ isLost: true, memberId: "member-2", owned: [{ topic: "other" }] }]);
  });
});

test("a pattern matches neither internal topics nor refused ones, and creates none", async () => {
  for (const name of ["internal", "refused"]) fixture.cluster.createTopic(name, 1);
  fixture.faults.alter<MetadataResponse>(ApiKey.Metadata, ({ topics }) => {
    Object.assign(topics[1]!, { isInternal: true });
    Object.assign(topics[2]!, { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
  });
  expect(await fixture.until(matchingTopics(fixture.client(), /.*/))).toEqual(["orders"]);
  expect(fixture.bodies(ApiKey.Metadata)).toMatchObject([{ allowAutoTopicCreation: false }]);
});
