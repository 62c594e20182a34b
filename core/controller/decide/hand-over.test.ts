// Tests elections around brokers that are alive, but sick or demoted. The partition t-0 has the replicas 1, 2 and 3.
import { beforeEach, expect, test } from "vitest";
import { seededRandom, type Uuid } from "../../base/index.ts";
import { parseBrokerSettings } from "../../model/settings/index.ts";
import {
  decodeMetadataRecord,
  ErrorCode,
  encodeMetadataRecord,
  type MetadataRecordInit,
} from "../../protocol/index.ts";
import { bootstrapRecords } from "../bootstrap.ts";
import { MetadataDelta, MetadataImage } from "../image/index.ts";
import { type HealthReport, ReportedHealth } from "../reported-health.ts";
import { supportedFeatures } from "./features-table.ts";
import {
  alterPartition,
  alterPartitionReassignments,
  balanceLeaders,
  type DecideContext,
  electAfterReports,
  fenceBroker,
  handOver,
  registerBroker,
  resumeReassignments,
  unfenceBroker,
} from "./index.ts";

const cooldownMs = 1000;
const uuidOf = (byte: number): Uuid => Buffer.alloc(16, byte).toString("base64url") as Uuid;
const topicId = uuidOf(99);
const fullDisk = (id: number): Partial<HealthReport> => ({ sickDirectories: [uuidOf(id)] });

let context: DecideContext;
let health: ReportedHealth;
let nowMs: number;

function apply({ records }: { readonly records: readonly MetadataRecordInit[] }): void {
  for (const record of records)
    context.image.replay(decodeMetadataRecord(encodeMetadataRecord(record)), new MetadataDelta());
}

beforeEach(() => {
  nowMs = 0;
  health = new ReportedHealth({ monotonicMs: () => nowMs, cooldownMs });
  const parsed = parseBrokerSettings(
    new Map([
      ["process.roles", "controller"],
      ["node.id", "9"],
      ["controller.listener.names", "CONTROLLER"],
      ["listeners", "CONTROLLER://localhost:9093"],
      ["controller.quorum.voters", "9@localhost:9093"],
      ["min.insync.replicas", "2"],
    ]),
  );
  if (!parsed.ok) throw new Error(parsed.problems[0]!.message);
  const features = supportedFeatures(false);
  const node = {
    nodeId: 9,
    clusterId: "cluster",
    kraftVersion: 1,
    supportedFeatures: features,
    settings: parsed.settings,
  };
  context = {
    ...node,
    image: new MetadataImage(),
    random: seededRandom(1),
    nowMs,
    nextOffset: 0,
    brokerHealth: health,
  };
  apply({ records: bootstrapRecords(null, parsed.settings).slice(1, -1) });
  const replicas = [1, 2, 3];
  for (const brokerId of replicas) {
    const own = { brokerId, incarnationId: uuidOf(brokerId), directories: [uuidOf(brokerId)] };
    const same = { clusterId: "cluster", endpoints: [], features, rack: null, cordonedDirectories: null };
    apply(registerBroker(context, { ...own, ...same, previousBrokerEpoch: -1, isOwnerHeard: false }));
    apply(unfenceBroker(context, brokerId));
  }
  const lists = {
    replicas,
    isr: replicas,
    removingReplicas: [],
    addingReplicas: [],
    directories: replicas.map(uuidOf),
  };
  const partition = { topicId, partitionId: 0, ...lists, leader: 1, leaderEpoch: 0, partitionEpoch: 0 };
  apply({ records: [{ type: "TopicRecord", version: 0, value: { name: "t", topicId } }] });
  apply({ records: [{ type: "PartitionRecord", version: 2, value: partition }] });
});

const partition = () => context.image.topics.partition("t", 0)!;
const state = (): string => `leader ${partition().leader}, in sync ${partition().isr}`;

/** A heartbeat, after which the controller looks at every broker. */
function report(brokerId: number, troubles: Partial<HealthReport>): string {
  if (health.onHeartbeat(brokerId, { sickDirectories: [], unreachableBrokers: [], ...troubles }))
    apply(resumeReassignments(context, brokerId));
  for (const id of [1, 2, 3]) apply(handOver(context, id));
  return state();
}

function demote(brokerId: number): void {
  const value = { resourceType: 4, resourceName: `${brokerId}`, name: "blumfeld.leader.demoted", value: "true" };
  apply({ records: [{ type: "ConfigRecord", version: 0, value }] });
}

test("a leader hands over only when none of its followers can reach it", () => {
  expect(report(2, { unreachableBrokers: [1] })).toBe("leader 1, in sync 1,2,3");
  expect(report(3, { unreachableBrokers: [1] })).toBe("leader 2, in sync 1,2,3");
  expect(health.cutOffFrom(1)).toEqual([2, 3]);
});

test("it does so also if it has taken them out of the in-sync replicas by then", () => {
  const isr = [{ brokerId: 1, brokerEpoch: -1 }];
  const partitions = [{ partitionIndex: 0, leaderEpoch: 0, partitionEpoch: 0, leaderRecoveryState: 0, isr }];
  apply(alterPartition(context, { brokerId: 1, brokerEpoch: 0, topics: [{ topicId, partitions }] }));
  expect(report(2, { unreachableBrokers: [1] })).toBe("leader 1, in sync 1");
  expect(report(3, { unreachableBrokers: [1] })).toBe("leader 2, in sync 2");
});

test("sick disks leave the in-sync replicas down to the minimum, and the last sick leader stays", () => {
  expect(report(1, fullDisk(1))).toBe("leader 2, in sync 2,3");
  expect(report(2, fullDisk(2))).toBe("leader 3, in sync 2,3");
  expect(report(3, fullDisk(3))).toBe("leader 3, in sync 2,3");
});

test("a replica returns to the in-sync replicas when its disk is well, and leads again after the cooldown", () => {
  const rejoin = (): number => {
    const { leaderEpoch, partitionEpoch } = partition();
    const isr = [1, 2, 3].map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
    const partitions = [{ partitionIndex: 0, leaderEpoch, partitionEpoch, leaderRecoveryState: 0, isr }];
    const decision = alterPartition(context, { brokerId: 2, brokerEpoch: 0, topics: [{ topicId, partitions }] });
    apply(decision);
    return decision.answer.topics![0]!.partitions![0]!.errorCode!;
  };
  report(1, fullDisk(1));
  expect(rejoin()).toBe(ErrorCode.INELIGIBLE_REPLICA);
  report(1, {});
  expect(rejoin()).toBe(ErrorCode.NONE);
  apply(balanceLeaders(context));
  expect(state()).toBe("leader 2, in sync 1,2,3");
  nowMs = cooldownMs;
  apply(balanceLeaders(context));
  expect(state()).toBe("leader 1, in sync 1,2,3");
});

test("a replica with a sick disk returns if too few are in sync without it", () => {
  report(1, fullDisk(1));
  apply(fenceBroker(context, 3));
  const { leaderEpoch, partitionEpoch } = partition();
  const isr = [2, 1].map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
  const partitions = [{ partitionIndex: 0, leaderEpoch, partitionEpoch, leaderRecoveryState: 0, isr }];
  apply(alterPartition(context, { brokerId: 2, brokerEpoch: 0, topics: [{ topicId, partitions }] }));
  expect(report(1, fullDisk(1))).toBe("leader 2, in sync 2,1");
});

test("a failover passes over a demoted broker, which leads only instead of a sick one or of none", () => {
  demote(2);
  apply(fenceBroker(context, 1));
  expect(state()).toBe("leader 3, in sync 2,3");
  expect(report(3, fullDisk(3))).toBe("leader 2, in sync 2,3");
});

test("a demoted broker hands over, and a preferred election does not bring it back", () => {
  demote(1);
  expect(report(1, {})).toBe("leader 2, in sync 1,2,3");
  apply(balanceLeaders(context));
  expect(state()).toBe("leader 2, in sync 1,2,3");
});

const damage: Partial<HealthReport> = { damagedReplicas: [{ topicId, partitionId: 0 }] };

test("a damaged leader gives way to a sound replica, even a demoted one, stays in sync, and returns when repaired", () => {
  expect(report(1, { damagedReplicas: [{ topicId, partitionId: 1 }] })).toBe("leader 1, in sync 1,2,3");
  demote(3);
  const { fingerprint } = health;
  report(2, damage);
  expect(health.fingerprint).not.toBe(fingerprint);
  expect(report(1, damage)).toBe("leader 3, in sync 1,2,3");
  expect(balanceLeaders(context).records).toEqual([]);
  report(1, {});
  apply(balanceLeaders(context));
  expect(partition().leader).toBe(1);
});

test("a failover prefers the sound replica, but a damaged one to a sick one", () => {
  report(2, damage);
  apply(fenceBroker(context, 1));
  expect(partition().leader).toBe(3);
  expect(report(3, damage)).toBe("leader 3, in sync 2,3");
  expect(report(3, fullDisk(3))).toBe("leader 2, in sync 2,3");
  health.clear();
  expect(health.isDamaged(2, topicId, 0)).toBe(false);
});

test("a damaged leader that is alone in sync gives way only to an eligible replica that is sound", () => {
  const isr = [{ brokerId: 1, brokerEpoch: -1 }];
  const partitions = [{ partitionIndex: 0, leaderEpoch: 0, partitionEpoch: 0, leaderRecoveryState: 0, isr }];
  apply(alterPartition(context, { brokerId: 1, brokerEpoch: 0, topics: [{ topicId, partitions }] }));
  for (const id of [3, 2, 1]) expect(report(id, damage)).toBe("leader 1, in sync 1");
  expect(report(3, {})).toBe("leader 3, in sync 3");
});

test.each([
  [10, 3],
  [11, 2],
])("with nobody in sync, a damaged log of %i records against a sound one of 10: %i leads", (endOffset, leader) => {
  report(2, damage);
  const value = { topicId, partitionId: 0, leader: -1, isr: [] };
  apply({ records: [{ type: "PartitionChangeRecord", version: 2, value }] });
  const reportOf = ({ id }: { id: number }) => ({
    lastEpoch: 0,
    endOffset: [0, endOffset, 10][id - 1]!,
    isOverdue: false,
  });
  apply(electAfterReports({ ...context, replicaReports: { reportOf } }, null));
  expect(partition().leader).toBe(leader);
});

function reassign(replicas: number[] | null): number | undefined {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas }] }];
  const decision = alterPartitionReassignments(context, { topics, allowReplicationFactorChange: true } as never);
  apply(decision);
  return decision.answer.responses![0]!.partitions![0]!.errorCode;
}

test.each(["the same", "a new"])(
  "a reassignment to damaged replicas ends when %s controller hears of a repair",
  (which) => {
    for (const id of [2, 3]) report(id, damage);
    reassign([2, 3]);
    if (which === "a new") health.clear();
    expect(report(1, {})).toBe("leader 1, in sync 1,2,3");
    report(3, {});
    expect(partition().replicas).toEqual([2, 3]);
  },
);

test("a reassignment cannot be cancelled while only an added replica is sound", () => {
  const value = { topicId, partitionId: 0, isr: [1, 2], addingReplicas: [2, 3] };
  apply({ records: [{ type: "PartitionChangeRecord", version: 2, value }] });
  report(1, damage);
  expect(reassign(null)).toBe(ErrorCode.INVALID_REPLICA_ASSIGNMENT);
  report(1, {});
  expect([reassign(null), partition().replicas]).toEqual([ErrorCode.NONE, [1]]);
});
