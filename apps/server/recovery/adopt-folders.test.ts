// Tests adoptions from a broker's start to the controller's decision. Broker 2 is fenced, and broker 3 is active.
import type { MetadataNode } from "@blumfeld/broker/metadata";
import { seededRandom, type Uuid } from "@blumfeld/core/base";
import {
  adoptTopic,
  bootstrapRecords,
  type DecideContext,
  MetadataDelta,
  MetadataImage,
} from "@blumfeld/core/controller";
import { encodePartitionMetadata } from "@blumfeld/core/log";
import {
  type AssignReplicasToDirsRequest,
  decodeMetadataRecord,
  ErrorCode,
  encodeMetadataRecord,
  type MetadataRecordInit,
} from "@blumfeld/core/protocol";
import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { FaultyDisk } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { configureNode } from "../options.ts";
import { adoptPendingFolders, pendingAdoptionsFile } from "./adopt-folders.ts";
import type { PlannedTopic } from "./adoption-plan.ts";
import { findFolders } from "./partition-folders.ts";

const uuidOf = (byte: number): Uuid => Buffer.alloc(16, byte).toString("base64url") as Uuid;
const { settings } = configureNode({ properties: { "log.dirs": "/data" } });
const topic = {
  name: "t",
  topicId: uuidOf(9),
  partitionCount: 2,
  replicationFactor: 2,
  configs: [{ name: "retention.ms", value: "7" }],
};
const stray = `t-1.${"a".repeat(32)}-stray`;
const starts = "/data/log-start-offset-checkpoint";

function brokerWith(folder: string, changes: Partial<PlannedTopic> = {}, isControllerOld = false) {
  const disk = new FaultyDisk();
  const image = new MetadataImage();
  const random = seededRandom(1);
  const errors: string[] = [];
  const apply = (records: readonly MetadataRecordInit[]): void => {
    for (const record of records) image.replay(decodeMetadataRecord(encodeMetadataRecord(record)), new MetadataDelta());
  };
  apply(bootstrapRecords(null, settings));
  for (const brokerId of [3, 2, 1]) {
    const value = {
      brokerId,
      fenced: brokerId < 3,
      incarnationId: uuidOf(1),
      brokerEpoch: 1n,
      endPoints: [],
      features: [],
      rack: null,
    };
    apply([{ type: "RegisterBrokerRecord", version: 0, value }]);
  }
  const request = (
    _: unknown,
    { adoptions, brokerId }: Pick<AssignReplicasToDirsRequest, "adoptions" | "brokerId">,
  ) => {
    if (isControllerOld) return { errorCode: ErrorCode.STALE_BROKER_EPOCH };
    const { answer, records } = adoptTopic(
      { image, settings, nextOffset: 0 } as DecideContext,
      brokerId,
      adoptions![0]!,
    );
    apply(records);
    return { adoptions: [answer] };
  };
  disk.makeDirectory(`/data/${folder}`);
  disk.writeFileAtomic(`/data/${folder}/partition.metadata`, encodePartitionMetadata(topic.topicId));
  disk.writeFileAtomic(starts, Buffer.from("0\n1\nt 1 5\n"));
  const topics = [{ ...topic, outcome: "adopted", leaderEpoch: 50, folders: findFolders(disk, ["/data"]), ...changes }];
  disk.writeFileAtomic(pendingAdoptionsFile("/data"), Buffer.from(JSON.stringify({ topics, producerIdMin: 900 })));
  disk.syncDirectory("/");
  const node = { image, settings, channel: { request }, quorum: { appliedOffset: 100 } } as unknown as MetadataNode;
  const logger = { ...silentLogger, warn() {}, error: (_: unknown, text: string) => void errors.push(text) };
  return {
    disk,
    image,
    errors,
    apply,
    start: () => adoptPendingFolders(node, { disk, random, logger, timers: systemTimers }),
    folders: () => findFolders(disk, ["/data"]).map(({ name }) => name),
    adoptOnBroker3(partitionIndex: number, other = {}): void {
      const partitions = [{ partitionIndex, leaderEpoch: 20 }];
      request(null, {
        brokerId: 3,
        adoptions: [{ ...topic, replicationFactor: 3, partitions, producerIdMin: 0n, ...other }],
      });
    },
  };
}

test("a stray folder becomes a topic, whose other partition waits for its own folder", async () => {
  const { adoptOnBroker3, disk, folders, image, start } = brokerWith(stray);
  await start();
  expect(folders()).toEqual(["t-1"]);
  expect(`${disk.readFile(starts)}`).toContain("t 1 0");
  expect(disk.status(pendingAdoptionsFile("/data"))).toBeNull();
  const { partitions } = image.topics.get("t")!;
  expect(partitions).toMatchObject([
    { leader: -1, isr: [], replicas: [1], lastKnownElr: [] },
    { leader: -1, isr: [1], replicas: [1, 3], lastKnownElr: [1], leaderEpoch: 50, partitionEpoch: 0 },
  ]);
  adoptOnBroker3(0);
  expect(partitions).toMatchObject([{ isr: [3], leaderEpoch: 20, partitionEpoch: 1 }, { isr: [1] }]);
  expect(image.configs.topic("t").get("retention.ms")).toBe("7");
  expect(image.configs.broker("").get("blumfeld.producer.id.min")).toBe("900");
});

test("a copy of a partition that the cluster has continued is put aside", async () => {
  const { adoptOnBroker3, folders, image, start } = brokerWith("t-1");
  adoptOnBroker3(1);
  await start();
  expect(image.topics.get("t")!.partitions[1]).toMatchObject({ isr: [3], leaderEpoch: 20 });
  expect(image.configs.broker("").has("blumfeld.producer.id.min")).toBe(false);
  expect(folders()).toEqual([expect.stringMatching(/^t-1.*-stray$/)]);
});

test.each([
  [3, /-stray$/],
  [1, /^t-1$/],
])("a copy that is still listed as in sync, with the leader %i, becomes %s", async (leader, name) => {
  const { adoptOnBroker3, apply, folders, start } = brokerWith("t-1");
  adoptOnBroker3(1);
  const value = { topicId: topic.topicId, partitionId: 1, leader, isr: [3, 1] };
  apply([{ type: "PartitionChangeRecord", version: 0, value }]);
  await start();
  expect(folders()).toEqual([expect.stringMatching(name)]);
});

test("a topic whose name is taken gets another one and keeps its start offset, wherever the power fails", async () => {
  for (let count = 0, isDone = false; !isDone; count++) {
    const { adoptOnBroker3, disk, folders, start } = brokerWith("t-1");
    for (const byte of [7, 8]) adoptOnBroker3(0, { topicId: uuidOf(byte) });
    disk.stopAfter(count);
    await start().catch(() => expect(disk.hasStopped).toBe(true));
    isDone = !disk.hasStopped;
    disk.crash({ writes: "any", names: "any" });
    await start();
    expect(folders()).toEqual(["t-recovered2-1"]);
    expect(`${disk.readFile(starts)}`).toBe("0\n1\nt-recovered2 1 5\n");
  }
});

test.each([
  [{}, true, /Blumfeld 0.5 or later/],
  [{ name: "__taken" }, false, /already exists/],
  [{ partitionCount: 10_001 }, false, /not 1 to 10000/],
  [{ configs: [{ name: "retention.ms", value: "x" }] }, false, /retention.ms/],
  [{ outcome: "left" as const }, false, /^$/],
])("the folder stays if its topic is not adopted: %o", async (changes, isControllerOld, message) => {
  const { adoptOnBroker3, errors, folders, start } = brokerWith(stray, changes, isControllerOld);
  adoptOnBroker3(0, { name: "__taken", topicId: uuidOf(8) });
  await start();
  expect(errors.join()).toMatch(message);
  expect(folders()).toEqual([stray]);
});

test.each([
  [[3], [1], /^t-1$/],
  [[], [], /^t-1$/],
  [[], [3], /-stray$/],
])("without a leader, with %j in sync and %j eligible, a copy becomes %s", async (isr, elr, name) => {
  const { adoptOnBroker3, apply, folders, start } = brokerWith("t-1");
  adoptOnBroker3(1);
  const value = { topicId: topic.topicId, partitionId: 1, isr, eligibleLeaderReplicas: elr };
  apply([{ type: "PartitionChangeRecord", version: 2, value }]);
  await start();
  expect(folders()).toEqual([expect.stringMatching(name)]);
});

test("a copy on a node that is no replica is put aside", async () => {
  const { adoptOnBroker3, folders, start } = brokerWith("t-1");
  adoptOnBroker3(1, { replicationFactor: 1 });
  await start();
  expect(folders()).toEqual([expect.stringMatching(/-stray$/)]);
});

test.each([
  [null, 20, true],
  [[3, 1], 20, false],
  [[1, 3], 50, false],
])(
  "with %j in sync before, a copy that is offered in epoch %i counts as committed: %s",
  async (isr, leaderEpoch, isCommitted) => {
    const { adoptOnBroker3, apply, disk, start } = brokerWith("t-1", { leaderEpoch });
    if (isr !== null) {
      adoptOnBroker3(1);
      apply([{ type: "PartitionChangeRecord", version: 0, value: { topicId: topic.topicId, partitionId: 1, isr } }]);
    }
    await start();
    disk.crash({ writes: "all", names: "all" });
    expect(disk.readFile("/data/replication-offset-checkpoint").includes("t 1")).toBe(isCommitted);
    expect(disk.status(pendingAdoptionsFile("/data"))).toBeNull();
  },
);
