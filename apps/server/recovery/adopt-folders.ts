// Carries out the adoptions that `blum cluster recover` has planned. A broker does this at its start, when it has the
// cluster's metadata, and before it opens its logs or registers. So nobody can lead an adopted partition too early.
import { ownOrigin } from "@blumfeld/broker";
import type { MetadataNode } from "@blumfeld/broker/metadata";
import { type Disk, type Logger, type Random, sleep, type Timers } from "@blumfeld/core/base";
import { leaderNone, type PartitionFields } from "@blumfeld/core/controller";
import { checkpointBytesMax } from "@blumfeld/core/log";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { StartRefused } from "../base/start-refused.ts";
import type { PlannedTopic } from "./adoption-plan.ts";
import { FolderMoves } from "./folder-moves.ts";
import { type FoundFolder, pathOf, topicIdIn } from "./partition-folders.ts";

export interface PendingAdoptions {
  readonly producerIdMin: number;
  readonly topics: readonly PlannedTopic[];
}

interface AdoptionPorts {
  readonly disk: Disk;
  readonly random: Random;
  readonly timers: Timers;
  readonly logger: Logger;
}

const requestMsMax = 60_000;
const replayPollMs = 20;

export const pendingAdoptionsFile = (directory: string): string => `${directory}/pending-adoptions.json`;

export async function adoptPendingFolders(node: MetadataNode, ports: AdoptionPorts): Promise<void> {
  const { disk, logger } = ports;
  const { logDirectories, metadataLogDirectory, nodeId } = node.settings.shape;
  const file = pendingAdoptionsFile(metadataLogDirectory);
  if (disk.status(file) === null) return;
  const { producerIdMin, topics } = readPending(disk, file);
  const moves = new FolderMoves(ports, logDirectories);
  for (const planned of topics) {
    const folders = planned.folders.flatMap((folder) => located(disk, logDirectories, planned, folder));
    if (folders.length === 0) continue;
    if (planned.outcome !== "left") await offer(node, { ...planned, folders }, producerIdMin, ports);
    const topic = node.image.topics.byId.get(planned.topicId);
    if (topic === undefined) continue;
    const isAdopted = ({ partition }: FoundFolder): boolean => {
      const { isr, leaderEpoch } = topic.partitions[partition] ?? {};
      return leaderEpoch === planned.leaderEpoch && isr?.[0] === nodeId;
    };
    for (const folder of folders) {
      if (mayKeep(topic.partitions[folder.partition], nodeId)) moves.place(folder, topic);
      else if (!folder.isStray) {
        const fields = { partition: folder.name, folder: moves.putAside(folder.directory, folder.name) };
        logger.warn(
          fields,
          "the cluster has continued the partition without this copy, which is kept as a stray folder",
        );
      }
    }
    const adopted = folders.filter(isAdopted).map((folder) => ({ ...folder, topic: topic.name }));
    moves.commit(adopted);
    if (adopted.length > 0)
      logger.warn(
        { topic: topic.name },
        `${adopted.length} partitions of ${planned.name} were adopted as ${topic.name}`,
      );
  }
  moves.pruneCheckpoints();
  disk.removeFile(file);
  disk.syncDirectory(metadataLogDirectory);
}

function readPending(disk: Disk, file: string): PendingAdoptions {
  const text = disk.readFile(file, checkpointBytesMax).toString();
  try {
    return JSON.parse(text) as PendingAdoptions;
  } catch (error) {
    throw new StartRefused(
      "directory-foreign",
      `${file} has invalid JSON`,
      "run the same `blum cluster recover` again",
      error,
    );
  }
}

/** The disk may be mounted elsewhere by now, and an interrupted start may have moved the folder already. */
function located(
  disk: Disk,
  directories: readonly string[],
  { topicId }: PlannedTopic,
  folder: FoundFolder,
): FoundFolder[] {
  return directories
    .map((directory) => ({ ...folder, directory }))
    .filter(
      (each) => disk.status(pathOf(each)) !== null && [topicId, folder.topicId].includes(topicIdIn(disk, pathOf(each))),
    );
}

/** Two histories may have used one leader epoch for different records, so following a leader would not show that they differ. */
function mayKeep(partition: PartitionFields | undefined, nodeId: number): boolean {
  if (partition?.replicas.includes(nodeId) !== true) return false;
  // The node may still be listed as in sync or eligible, although another one has been leading without it.
  if (partition.leader !== leaderNone) return partition.leader === nodeId;
  const trusted = [...partition.isr, ...partition.elr];
  return trusted.includes(nodeId) || trusted.length === 0;
}

async function offer(
  node: MetadataNode,
  topic: PlannedTopic,
  producerIdMin: number,
  ports: AdoptionPorts,
): Promise<void> {
  const partitions = topic.folders.map(({ partition }) => ({
    partitionIndex: partition,
    leaderEpoch: topic.leaderEpoch,
  }));
  const adoptions = [{ ...topic, configs: [...topic.configs], partitions, producerIdMin: BigInt(producerIdMin) }];
  const request = { brokerId: node.settings.shape.nodeId, brokerEpoch: -1n, directories: [], adoptions };
  const answer = await node.channel.request(ApiKey.AssignReplicasToDirs, request, ownOrigin(requestMsMax));
  const { errorCode = ErrorCode.NONE } = answer;
  const result = answer.adoptions?.[0];
  while (node.quorum.appliedOffset < Number(result?.endOffset ?? 0)) await sleep(ports.timers, replayPollMs);
  const unanswered = `the active controller answered ${errorOf(errorCode).name}; it has to be Blumfeld 0.5 or later`;
  const problem = result === undefined ? unanswered : result.errorMessage;
  if (problem)
    ports.logger.error({ topic: topic.name }, `${topic.name} was not adopted, and its folders are kept: ${problem}`);
}
