// Recovers from a disk that the test writes: node 1 of three, with the topic `orders`.
import { seededRandom, type Uuid } from "@blumfeld/core/base";
import { bootstrapRecords, formatStorage, imageRecords } from "@blumfeld/core/controller";
import { encodePartitionMetadata, offsetFileName } from "@blumfeld/core/log";
import { copiedProducerIdMin, crc32c, RecordBatchBuilder } from "@blumfeld/core/model";
import { encodeMetadataRecord, type MetadataRecordInit } from "@blumfeld/core/protocol";
import { newLineage, snapshotFileName } from "@blumfeld/core/quorum";
import { silentLogger } from "@blumfeld/host/logging";
import { FaultyDisk } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { configureNode } from "../options.ts";
import { openNodeStorage } from "../storage.ts";
import type { PendingAdoptions } from "./adopt-folders.ts";
import { keptMetadataFolders } from "./metadata-swap.ts";
import { recoverNode } from "./recover-node.ts";
import type { RecoveryOptions } from "./recovery-report.ts";
import { StoredMetadata } from "./stored-metadata.ts";

const uuidOf = (byte: number): Uuid => Buffer.alloc(16, byte).toString("base64url") as Uuid;
const topicId = uuidOf(9);
const live = "/data/__cluster_metadata-0";
const segment = offsetFileName(0, ".log");
const stray = (name: string): string => `${name}.${"a".repeat(32)}-stray`;
const ofNode = {
  "log.dirs": "/data",
  listeners: "PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:11",
  "controller.quorum.voters": "1@127.0.0.1:11,2@127.0.0.1:12,3@127.0.0.1:13",
};
const settingsWith = (properties = {}) => configureNode({ properties: { ...ofNode, ...properties } }).settings;
const settings = settingsWith();
const alone = settingsWith({ "controller.quorum.voters": "1@127.0.0.1:11" });
const broker = settingsWith({
  "process.roles": "broker",
  listeners: "PLAINTEXT://127.0.0.1:1",
  "controller.quorum.voters": "2@127.0.0.1:12",
});

function batchOf(value: Buffer, baseOffset: number, leaderEpoch: number, producerId = -1): Buffer {
  const builder = new RecordBatchBuilder();
  builder.append(1000, null, value);
  return Buffer.from(builder.build({ baseOffset, leaderEpoch, producerId }));
}

const partition = (partitionId: number, replicas: number[], isr: number[]): MetadataRecordInit => ({
  type: "PartitionRecord",
  version: 0,
  value: {
    topicId,
    partitionId,
    replicas,
    isr,
    leader: isr[0]!,
    leaderEpoch: 5,
    partitionEpoch: 6,
    addingReplicas: [],
    removingReplicas: [],
  },
});

const records: MetadataRecordInit[] = [
  ...bootstrapRecords(null, settings),
  { type: "ProducerIdsRecord", version: 0, value: { brokerId: 1, brokerEpoch: 1n, nextProducerId: 3000n } },
  { type: "TopicRecord", version: 0, value: { name: "orders", topicId } },
  {
    type: "ConfigRecord",
    version: 0,
    value: { resourceType: 2, resourceName: "orders", name: "retention.ms", value: "7" },
  },
  partition(0, [2, 1], [2, 1]),
  partition(1, [3, 1], [3]),
  partition(2, [2, 3], [3]),
  { type: "TopicRecord", version: 0, value: { name: "deleted", topicId: uuidOf(8) } },
  { type: "RemoveTopicRecord", version: 0, value: { topicId: uuidOf(8) } },
];
const metadataLog = Buffer.concat(records.map((record, offset) => batchOf(encodeMetadataRecord(record), offset, 4)));

function nodeWith(folders: Readonly<Record<string, Uuid>> = { "orders-0": topicId, "orders-1": topicId }) {
  const disk = new FaultyDisk();
  const ports = {
    disk,
    random: seededRandom(1),
    clock: { wallMs: () => 2000, monotonicMs: () => 0 },
    logger: silentLogger,
  };
  formatStorage({
    ...ports,
    nowMs: 0,
    nodeId: 1,
    clusterId: "ID",
    logDirectories: ["/data"],
    metadataDirectory: "/data",
    standalone: null,
  });
  disk.makeDirectory(live);
  disk.writeFileAtomic(`${live}/${segment}`, metadataLog);
  for (const [name, id] of Object.entries(folders)) {
    disk.makeDirectory(`/data/${name}`);
    disk.writeFileAtomic(`/data/${name}/partition.metadata`, encodePartitionMetadata(id));
    disk.writeFileAtomic(`/data/${name}/${segment}`, batchOf(Buffer.from("a"), 41, 7));
  }
  for (const path of ["/", "/data"]) disk.syncDirectory(path);
  const recover = (options: Partial<RecoveryOptions> = {}, own = settings) =>
    recoverNode(own, { mode: "rebuild", isConfirmed: true, ...options }, ports);
  return {
    disk,
    recover,
    append(...more: MetadataRecordInit[]) {
      const batches = more.map((record, at) => batchOf(encodeMetadataRecord(record), records.length + at, 4));
      disk.writeFileAtomic(`${live}/${offsetFileName(records.length, ".log")}`, Buffer.concat(batches));
    },
    start: () => openNodeStorage(settings, ports),
    outcomes: (options: Partial<RecoveryOptions> = {}) =>
      recover(options).partitions.map((row) => `${row.topic}-${row.partition} ${row.outcome}`),
    orders: () => new StoredMetadata(disk, live).image.topics.get("orders")?.partitions,
    pending: () => JSON.parse(`${disk.readFile("/data/pending-adoptions.json")}`) as PendingAdoptions,
  };
}

test("the plan names the losses and the next steps, and writes nothing", () => {
  const { disk, recover } = nodeWith();
  disk.faults = { writeError: 1, renameError: 1 };
  const report = recover({ isConfirmed: false });
  expect(report).toMatchObject({
    executed: false,
    quorum: "static",
    metadata: { endOffset: records.length, epoch: 4 },
  });
  expect(report.losses.join("\n")).toMatch(
    /^Whatever .*T00:00:01.*\nAll records of 1 .*\nThe last records of 1 .*\nAny damaged .*not checked.*fsck` on \/data .*$/,
  );
  expect(report.nextSteps.join("\n")).toMatch(
    /^Stop nodes 2, 3.*\nStart node 1\. The.*\nOn nodes 2, 3.*-id ID`.*\nIf one.*\nRestart.*\nRestart.*fenced.*\nWait.*$/,
  );
});

test("only the survivor is in sync, its records are committed, and all counters leap", () => {
  const { disk, orders, outcomes } = nodeWith();
  expect(outcomes()).toEqual(["orders-0 leads", "orders-1 leads-behind", "orders-2 lost"]);
  expect(orders()).toMatchObject([
    { leader: -1, replicas: [2, 1], isr: [1], leaderEpoch: 10_007, partitionEpoch: 10_006 },
    { isr: [1], lastKnownElr: [1] },
    { isr: [], lastKnownElr: [3], leaderEpoch: 10_005 },
  ]);
  const { endOffset, epoch, image, voterIds } = new StoredMetadata(disk, live);
  expect([endOffset, epoch, image.nextProducerId, voterIds]).toEqual([
    100_000_000 + records.length,
    104,
    10_003_000,
    null,
  ]);
  expect(`${disk.readFile("/data/replication-offset-checkpoint")}`).toContain("orders 1 42");
});

test("the logs of other survivors are compared", () => {
  const { disk, orders, outcomes } = nodeWith();
  expect(outcomes({ survivors: [3] })).toEqual(["orders-0 leads", "orders-1 compared", "orders-2 compared"]);
  expect(orders()?.[1]).toMatchObject({ isr: [], lastKnownElr: [3] });
  expect(`${disk.readFile("/data/replication-offset-checkpoint")}`).not.toContain("orders 1");
});

test("nodes that are not replaced lose their replicas", () => {
  const { orders, recover } = nodeWith();
  recover({ without: [2, 3] }, alone);
  expect(orders()?.map(({ replicas }) => replicas)).toEqual([[1], [1], [1]]);
});

test("a stray folder that is the last copy takes the place of another topic's folder", () => {
  const { disk, orders, pending, recover } = nodeWith({ [stray("orders-2")]: topicId, "orders-2": uuidOf(7) });
  recover();
  expect(orders()?.[2]).toMatchObject({ replicas: [2, 3, 1], isr: [1] });
  expect(`${disk.readFile("/data/orders-2/partition.metadata")}`).toContain(topicId);
  const { name } = pending().topics[0]!.folders[0]!;
  expect(`${disk.readFile(`/data/${name}/partition.metadata`)}`).toContain(uuidOf(7));
});

test("a broker's metadata makes a new controller the only voter", () => {
  const { disk, recover } = nodeWith();
  const controller = settingsWith({ "node.id": 2, "log.dirs": "/new", "controller.quorum.voters": "" });
  expect(recover({ controller }, broker).nextSteps[0]).toContain("Move /new to the machine of controller 2");
  for (const folder of [live, "/new/__cluster_metadata-0"])
    expect(new StoredMetadata(disk, folder).voterIds).toEqual([2]);
  expect(`${disk.readFile("/new/meta.properties")}`).toContain("cluster.id=ID");
});

test.each([
  [{ without: [2] }, settings, "still has nodes of --without"],
  [{ without: [1] }, settings, "node 1, which survives"],
  [{ survivors: [7] }, settings, "the unknown node 7"],
  [{ controller: alone }, settings, "is a controller itself"],
  [{}, broker, "is only a broker"],
  [{ topics: ["other"] }, settings, "no folder of other"],
  [{ mode: "join" as const }, alone, "no cluster to join"],
  [{}, settingsWith({ "node.id": 2 }), "belongs to node 1"],
  [{}, settingsWith({ "log.dirs": "/other" }), "nothing to recover"],
])("options that do not fit the disk are refused (%#)", (options, own, message) => {
  const { recover, start } = nodeWith();
  expect(() => recover(options, own)).toThrow(message);
  start();
  expect(recover).toThrow("is in use");
});

test("metadata counts up to its damage, and the topics behind it are adopted", () => {
  const { disk, orders, pending, recover } = nodeWith();
  disk.flipBit(`${live}/${segment}`, metadataLog.indexOf("orders"), 0);
  expect(recover().losses.join()).toMatch(/The settings of orders.*wrong checksum.*cannot be used/);
  expect(orders()).toBeUndefined();
  expect(pending().topics).toMatchObject([{ topicId, outcome: "adopted", partitionCount: 2, leaderEpoch: 10_007 }]);
  expect(pending().topics[0]!.configs).toContainEqual({ name: "retention.ms", value: "-1" });
});

test.each([
  [false, { "retention.ms": "7" }],
  [true, { "retention.ms": "-1", "retention.bytes": "-1" }],
])("retention is off if later metadata is lost (%s)", (isDamaged, configs) => {
  const { disk, recover } = nodeWith();
  if (isDamaged) disk.flipBit(`${live}/${segment}`, metadataLog.indexOf("deleted"), 0);
  expect(recover().losses.join().includes("orders (retention.ms=7)")).toBe(isDamaged);
  expect(Object.fromEntries(new StoredMetadata(disk, live).image.configs.topic("orders"))).toEqual(configs);
});

test("without metadata, a node needs partitions", () => {
  const empty = nodeWith({});
  const full = nodeWith({ "__consumer_offsets-3": topicId });
  for (const { disk } of [empty, full]) disk.removeFile(`${live}/${segment}`);
  expect(empty.recover).toThrow("neither readable metadata nor partitions");
  expect(full.recover().losses[0]).toContain("no metadata can be read");
  expect(full.pending().topics).toMatchObject([{ partitionCount: 50, configs: [{ value: "compact" }] }]);
});

test("deleted and continued topics are adopted only by name", () => {
  const folders = {
    "orders-0": topicId,
    [stray("orders-0")]: topicId,
    [stray("deleted-0")]: uuidOf(8),
    [stray("new-1")]: uuidOf(7),
  };
  const { outcomes, pending } = nodeWith(folders);
  expect(outcomes({ mode: "adopt" })).toEqual(["deleted-0 left", "new-0 vacant", "new-1 adopted", "orders-0 left"]);
  expect(outcomes({ mode: "adopt", topics: ["deleted", "orders"] }).slice(0, 3)).toEqual([
    "deleted-0 adopted",
    "new-1 left",
    "orders-0 copied",
  ]);
  expect(pending().topics.map((topic) => topic.topicId)).not.toContain(topicId);
  expect(nodeWith().recover({ mode: "adopt" })).toMatchObject({ executed: false, nextSteps: [] });
});

test.each(["rebuild", "join"] as const)("a %s can be repeated after a power cut at any step", (mode) => {
  for (let count = 0, isDone = false; !isDone; count++) {
    const { disk, orders, pending, recover, start } = nodeWith();
    disk.stopAfter(count);
    try {
      isDone = recover({ mode }).executed;
    } catch (error) {
      if (!disk.hasStopped) throw error;
    }
    disk.crash({ writes: "any", names: "any" });
    if (orders() === undefined && disk.status("/data/pending-adoptions.json") === null)
      expect(start).toThrow("was interrupted");
    recover({ mode });
    start();
    const kept = keptMetadataFolders(disk, "/data").map((folder) => new StoredMetadata(disk, folder).endOffset);
    expect(kept).toContain(records.length);
    if (mode === "rebuild") expect(orders()?.map(({ isr }) => isr)).toEqual([[1], [1], []]);
    else
      expect(pending()).toMatchObject({
        producerIdMin: 10_003_000,
        topics: [{ topicId, outcome: "offered", partitionCount: 3, replicationFactor: 2, configs: [{ value: "7" }] }],
      });
  }
});

test.each([
  ["orders-0", ["log-inventory", "cleaner-offset-checkpoint.sealed"]],
  [stray("orders-0"), []],
])("what the last stop has recorded does not undo the recovery of %s", (folder, remaining) => {
  const { disk, recover } = nodeWith({ [folder]: topicId });
  const names = [".kafka_cleanshutdown", "log-inventory", "cleaner-offset-checkpoint.sealed"];
  for (const name of names) disk.writeFileAtomic(`/data/${name}`, Buffer.from("x"));
  recover();
  expect(names.filter((name) => disk.status(`/data/${name}`) !== null)).toEqual(remaining);
});

test("the plan names committed metadata that is missing behind the last batch", () => {
  const { disk, recover } = nodeWith();
  const losses = () => recover({ isConfirmed: false }).losses.join();
  expect(losses()).not.toContain("earlier values");
  const lineage = newLineage({ endOffset: 100, epoch: 4 }, seededRandom(1), 0).toString("base64");
  const mark = Buffer.from(JSON.stringify({ lineage }));
  disk.writeFileAtomic(`${live}/quorum-committed`, Buffer.from(`${mark}\n${crc32c(mark)}\n`));
  expect(losses()).toMatch(new RegExp(`earlier values.*from offset ${records.length} to 99 `));
});

test.each([5000, copiedProducerIdMin + 5000])("producers are fenced up to a leap above the id %i of a log", (id) => {
  const { disk, recover } = nodeWith();
  disk.writeFileAtomic(`/data/orders-0/${segment}`, batchOf(Buffer.from("a"), 41, 7, id));
  recover();
  const { configs, nextProducerId } = new StoredMetadata(disk, live).image;
  expect([nextProducerId, configs.broker("").get("blumfeld.transaction.producer.id.min")]).toEqual([
    10_005_000,
    "10005000",
  ]);
});

const registration = (brokerId: number): MetadataRecordInit => ({
  type: "RegisterBrokerRecord",
  version: 1,
  value: {
    brokerId,
    incarnationId: uuidOf(brokerId),
    brokerEpoch: 1n,
    endPoints: [],
    features: [],
    rack: null,
    fenced: false,
    inControlledShutdown: true,
  },
});

test("a controller's recovery fences the brokers that remain, and takes them for survivors", () => {
  const { append, disk, recover } = nodeWith({});
  append(registration(2), registration(3));
  const controller = settingsWith({
    "process.roles": "controller",
    listeners: "CONTROLLER://127.0.0.1:11",
    "controller.quorum.voters": "1@127.0.0.1:11",
  });
  const steps = recover({ without: [3] }, controller).nextSteps.join("\n");
  expect(steps).toContain("On node 2, run");
  expect(steps).not.toMatch(/format empty|If one of those/);
  const kept = [...imageRecords(new StoredMetadata(disk, live).image)].filter(
    ({ type }) => type === "RegisterBrokerRecord",
  );
  expect(kept).toMatchObject([{ value: { brokerId: 2, fenced: true, inControlledShutdown: false } }]);
});

test.each([
  ["orders-0", "orders-0 leads"],
  [stray("orders-0"), "orders-0 lost"],
])("without its topic's id, the folder %s is known by its name only if it is in use", (folder, outcome) => {
  const { disk, outcomes } = nodeWith({ [folder]: topicId });
  disk.removeFile(`/data/${folder}/partition.metadata`);
  disk.writeFileAtomic("/data/orders-1", Buffer.from("no folder"));
  expect(outcomes()[0]).toBe(outcome);
});

test("a log ends in its last segment", () => {
  const { disk, recover } = nodeWith();
  disk.writeFileAtomic(`/data/orders-0/${offsetFileName(42, ".log")}`, batchOf(Buffer.from("b"), 42, 8));
  expect(recover().partitions[0]!.folder!.endOffset).toBe(43);
});

test("a broker that joins keeps its directory's id, and offers its topics with their settings and later epochs", () => {
  const { disk, pending, recover } = nodeWith({ "orders-0": topicId, [stray("deleted-0")]: uuidOf(8) });
  disk.writeFileAtomic(`/data/orders-0/${segment}`, batchOf(Buffer.from("a"), 41, 1));
  const properties = `${disk.readFile("/data/meta.properties")}`;
  expect(recover({ mode: "join" }, broker).losses.join()).not.toContain("The settings of");
  expect(pending().topics[0]!.leaderEpoch).toBe(10_005);
  expect(`${disk.readFile("/data/meta.properties")}`).toBe(properties);
});

test("a directory of another cluster is refused, also as the new controller's", () => {
  const { disk, recover } = nodeWith();
  disk.makeDirectory("/new");
  disk.writeFileAtomic("/new/meta.properties", Buffer.from("version=1\nnode.id=2\ncluster.id=OTHER\n"));
  const controller = settingsWith({ "node.id": 2, "log.dirs": "/new", "controller.quorum.voters": "" });
  expect(() => recover({ controller }, broker)).toThrow("of cluster OTHER");
  expect(() => recover({}, settingsWith({ "log.dirs": "/data,/new" }))).toThrow("of cluster OTHER");
});

test("a refusal of --without names the voters that remain", () => {
  const nextStep = expect.stringContaining("voters=1@127.0.0.1:11,3@127.0.0.1:13 ");
  expect(() => nodeWith().recover({ without: [2] })).toThrow(expect.objectContaining({ nextStep }));
});

test("an older snapshot replaces a damaged one, and the internal topics keep their retention", () => {
  const { append, disk, recover } = nodeWith();
  append(
    { type: "TopicRecord", version: 0, value: { name: "__consumer_offsets", topicId: uuidOf(5) } },
    { type: "TopicRecord", version: 0, value: { name: "plain", topicId: uuidOf(6) } },
    {
      type: "ConfigRecord",
      version: 0,
      value: { resourceType: 2, resourceName: "plain", name: "segment.ms", value: "9" },
    },
  );
  recover();
  disk.writeFileAtomic(`${live}/${snapshotFileName({ endOffset: 200_000_000, epoch: 105 })}`, Buffer.alloc(100, 1));
  expect(recover().losses.join()).toContain("are: orders (retention.ms=7), plain (the defaults).");
});
