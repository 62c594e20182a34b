// A controller's work for a cluster of a million partitions, in a process of its own. `make DIRECTORY` creates the partitions, fences a broker and writes a
// snapshot; `load DIRECTORY` starts on the files that `make` left. It runs one node of the quorum on real files; the brokers exist only in the metadata. Prints
// one line of JSON.

import { startMetadata } from "@blumfeld/broker/test-support/metadata-fixture.ts";
import type { Uuid } from "@blumfeld/core/base";
import {
  createTopics,
  fenceBroker,
  imageRecords,
  MetadataDelta,
  MetadataImage,
  MetadataReplayer,
  registerBroker,
  supportedFeatures,
  unfenceBroker,
} from "@blumfeld/core/controller";
import { readMetadataBatches, writeSnapshotNow } from "@blumfeld/core/quorum";
import { FileDisk } from "@blumfeld/host/disk";

const brokerCount = 100;
const topicsPerRequest = 10;
/** Kafka allows at most 10,000 new partitions in one request. With this size, a request creates ten topics. */
const partitionsPerTopic = 1_000;
const logFolder = "__cluster_metadata-0";
const dayMs = 24 * 60 * 60 * 1000;

/** The simulated brokers send no heartbeats, so their sessions last a day. Snapshots are written only when they are measured. */
const properties = {
  "broker.session.timeout.ms": dayMs,
  "auto.leader.rebalance.enable": "false",
  "metadata.log.max.record.bytes.between.snapshots": 2 ** 40,
};

export type ControllerFigures = {
  make: { decidedPerSecond: number; snapshotSeconds: number; fenceSeconds: number; leaderCount: number };
  load: { loadSeconds: number; appliedPerSecond: number; residentBytes: number; partitionCount: number };
};

const seconds = (sinceMs: number): number => (performance.now() - sinceMs) / 1000;
const idOf = (number: number): Uuid => Buffer.alloc(16, number).toString("base64url") as Uuid;

async function make(directory: string, partitionCount: number): Promise<ControllerFigures["make"]> {
  const disk = new FileDisk();
  const { node } = await startMetadata({ disk, directory, properties });
  const { controller } = node;
  for (let id = 2; id <= brokerCount; id++) {
    await controller.execute((context) =>
      registerBroker(context, {
        brokerId: id,
        clusterId: context.clusterId,
        incarnationId: idOf(id),
        rack: null,
        endpoints: [{ name: "PLAINTEXT", host: `host-${id}`, port: 9092, securityProtocol: 0 }],
        features: supportedFeatures(false),
        directories: [idOf(100 + id)],
        cordonedDirectories: null,
        previousBrokerEpoch: -1,
        isOwnerHeard: false,
      }),
    );
    await controller.execute((context) => unfenceBroker(context, id));
  }
  const createdMs = performance.now();
  const topicCount = partitionCount / partitionsPerTopic;
  for (let first = 0; first < topicCount; first += topicsPerRequest) {
    const topics = Array.from({ length: Math.min(topicsPerRequest, topicCount - first) }, (_, at) => ({
      name: `topic-${first + at}`,
      numPartitions: partitionsPerTopic,
      replicationFactor: 3,
      assignments: [],
      configs: [],
    }));
    await controller.execute((context) => createTopics(context, { timeoutMs: 0, validateOnly: false, topics }));
  }
  const decidedPerSecond = (partitionCount + topicCount) / seconds(createdMs);

  const dead = 42;
  const ledBy = (): number => {
    let count = 0;
    for (const { partitions } of node.image.topicsByName.values())
      for (const { leader } of partitions) if (leader === dead) count++;
    return count;
  };
  const leaderCount = ledBy();
  const fencedMs = performance.now();
  await controller.execute((context) => fenceBroker(context, dead));
  const fenceSeconds = seconds(fencedMs);
  if (ledBy() > 0) throw new Error(`broker ${dead} still leads ${ledBy()} partitions`);

  const snapshotMs = performance.now();
  const { highestEpoch, highestOffset } = node.image;
  writeSnapshotNow(
    disk,
    `${directory}/${logFolder}`,
    {
      id: { endOffset: highestOffset + 1, epoch: highestEpoch },
      lastContainedMs: Date.now(),
      nowMs: Date.now(),
      quorum: { kraftVersion: node.kraftVersion, voters: node.quorum.voters },
    },
    imageRecords(node.image.copy()),
  );
  const snapshotSeconds = seconds(snapshotMs);
  await node.close();
  return { decidedPerSecond, snapshotSeconds, fenceSeconds, leaderCount };
}

async function load(directory: string): Promise<ControllerFigures["load"]> {
  const disk = new FileDisk();
  const startedMs = performance.now();
  const { node } = await startMetadata({ disk, directory, properties });
  const loadSeconds = seconds(startedMs);
  const { partitionCount } = node.image.topics;
  globalThis.gc?.();
  const residentBytes = process.memoryUsage.rss();
  await node.close();
  return { loadSeconds, residentBytes, partitionCount, appliedPerSecond: applyLog(disk, `${directory}/${logFolder}`) };
}

/** Checks, decodes and replays all batches, as a follower does that has to read the whole log. */
function applyLog(disk: FileDisk, path: string): number {
  const replayer = new MetadataReplayer(new MetadataImage());
  const segments = disk
    .listDirectory(path)
    .map(({ name }) => name)
    .filter((name) => name.endsWith(".log"));
  const startedMs = performance.now();
  let count = 0;
  for (const name of segments.sort()) {
    const file = disk.open(`${path}/${name}`, "read");
    for (const { baseOffset, epoch, records } of readMetadataBatches(file, 0, file.sizeBytes(), file.path, true)) {
      const delta = new MetadataDelta();
      records.forEach((record, index) => void replayer.replay(record, baseOffset + index, epoch, delta));
      count += records.length;
    }
    file.close();
  }
  return count / seconds(startedMs);
}

const [work, directory, partitionCount] = process.argv.slice(2);
const figures = work === "make" ? await make(directory!, Number(partitionCount)) : await load(directory!);
process.stdout.write(`${JSON.stringify(figures)}\n`);
