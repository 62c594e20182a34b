// Reads a stopped node's disks, checks the options against them, and decides what a recovery does. Changes nothing.
import type { Disk, Random } from "@blumfeld/core/base";
import { bootstrapRecords, MetadataDelta, type MetadataImage, readBootstrap } from "@blumfeld/core/controller";
import { producerIdMinSetting } from "@blumfeld/core/model";
import { type BrokerSettings, formatHostAndPort } from "@blumfeld/core/model/settings";
import type { MetadataRecord } from "@blumfeld/core/protocol";
import { otherBootstrapServers } from "../base/format-options.ts";
import { StartRefused } from "../base/start-refused.ts";
import { type PlannedTopic, planAdoptions } from "./adoption-plan.ts";
import { leaps } from "./leaps.ts";
import { keptMetadataFolders, metadataFolderIn, refuseUnfinishedRecovery } from "./metadata-swap.ts";
import { type FoundFolder, findFolders } from "./partition-folders.ts";
import { type RebuiltPartition, type Remains, rebuildPartitions, topicOf } from "./rebuilt-metadata.ts";
import type { RecoveryOptions } from "./recovery-report.ts";
import { StoredMetadata } from "./stored-metadata.ts";
import { suspendRetention } from "./suspended-retention.ts";

export interface RecoveryPlan extends Remains {
  readonly mode: RecoveryOptions["mode"];
  readonly clusterId: string;
  readonly settings: BrokerSettings;
  /** The node that leads a rebuilt quorum first. */
  readonly controller: BrokerSettings;
  readonly stored: StoredMetadata;
  readonly isDynamic: boolean;
  readonly voterIds: readonly number[];
  readonly rebuilt: readonly RebuiltPartition[];
  readonly adoptions: readonly PlannedTopic[];
  readonly nextProducerId: number;
  /** The topics whose retention is turned off, with their former values. */
  readonly suspended: readonly string[];
}

const refusal = (message: string, nextStep: string): StartRefused => new StartRefused("unsupported", message, nextStep);

export function planRecovery(
  { disk, random }: { readonly disk: Disk; readonly random: Random },
  settings: BrokerSettings,
  clusterId: string,
  options: RecoveryOptions,
): RecoveryPlan {
  const { controller = settings, mode, without = [] } = options;
  const { isBroker, logDirectories, metadataLogDirectory, nodeId } = settings.shape;
  if (mode === "adopt") refuseUnfinishedRecovery(disk, metadataLogDirectory);
  const kept = keptMetadataFolders(disk, metadataLogDirectory).map((path) => new StoredMetadata(disk, path));
  const current = new StoredMetadata(disk, metadataFolderIn(disk, metadataLogDirectory));
  // The folder is empty after --join, until the node has reached its cluster.
  const stored = current.seenOffset > 0 ? current : (kept.find(({ endOffset }) => endOffset > 0) ?? current);
  const { image } = stored;
  if (image.features.metadataVersion <= 0) bootstrap(disk, settings, image);
  const suspended = mode !== "adopt" && stored.seenOffset > stored.endOffset ? suspendRetention(image) : [];
  const images = [image, ...kept.map((each) => each.image)];
  const folders = findFolders(disk, isBroker ? logDirectories.filter((path) => disk.status(path) !== null) : []);
  if (mode === "rebuild" && stored.endOffset === 0 && folders.length === 0)
    throw refusal(
      `node ${nodeId} has neither readable metadata nor partitions`,
      "run this on a node that has kept its disk",
    );
  const brokerIds = [...image.brokers.keys()].filter((id) => !without.includes(id));
  const survivors = (options.survivors ?? (isBroker ? [] : brokerIds)).filter((id) => id !== nodeId);
  const heirId = isBroker ? nodeId : (brokerIds[0] ?? -1);
  const remains = { image, nodeId, folders, survivors, without, heirId };
  const rebuilt = mode === "rebuild" ? rebuildPartitions(remains) : [];
  const used = new Set(rebuilt.map(({ folder }) => folder));
  const isInUse = (folder: FoundFolder): boolean =>
    used.has(folder) || (!folder.isStray && topicOf(image, folder)?.partitions[folder.partition] !== undefined);
  const isJoining = mode === "join" || (mode === "adopt" && stored !== current);
  const offered = folders.filter((folder) => isJoining || !isInUse(folder));
  const staticIds = controller.shape.quorumVoters.map((voter) => voter.nodeId);
  const plan = {
    ...remains,
    mode,
    clusterId,
    settings,
    controller,
    stored,
    rebuilt,
    suspended,
    isDynamic: stored.voterIds !== null || (controller.shape.isController && staticIds.length === 0),
    voterIds: stored.voterIds ?? staticIds,
    adoptions: planAdoptions({ settings, options, random, stored, images }, offered),
    nextProducerId: producerIdMax(images, folders) + leaps.producerId,
  };
  if (mode === "rebuild") checkRebuild(plan);
  if (mode === "join") checkJoin(settings);
  const missing = options.topics?.find((topic) => !plan.adoptions.some(({ name }) => name === topic));
  if (missing !== undefined)
    throw refusal(`node ${nodeId} has no folder of ${missing} to adopt`, "omit --topic to list the folders");
  return plan;
}

/** Without any metadata, the cluster begins as it was formatted, and all of its topics are adopted. */
function bootstrap(disk: Disk, settings: BrokerSettings, image: MetadataImage): void {
  const first = readBootstrap(disk, settings.shape.metadataLogDirectory);
  if (first !== null && "kind" in first) throw refusal(first.message, "");
  for (const record of bootstrapRecords(first, settings)) image.replay(record as MetadataRecord, new MetadataDelta());
}

function producerIdMax(images: readonly MetadataImage[], folders: readonly FoundFolder[]): number {
  const ids = images.flatMap(({ configs, nextProducerId }) => [
    nextProducerId,
    Number(configs.broker("").get(producerIdMinSetting) ?? 0),
  ]);
  return folders.reduce((max, folder) => Math.max(max, folder.producerIdMax), Math.max(...ids));
}

function checkRebuild({
  controller,
  heirId,
  image,
  isDynamic,
  nodeId,
  settings,
  survivors,
  voterIds,
  without,
}: RecoveryPlan): void {
  const { isController, nodeId: controllerId, quorumVoters } = controller.shape;
  if (controller !== settings && settings.shape.isController)
    throw refusal(`node ${nodeId} is a controller itself`, "omit --controller");
  if (!isController)
    throw refusal(
      `node ${controllerId} is only a broker, and a cluster needs a controller`,
      "name the server.properties of a new controller with --controller, which then gets this broker's metadata",
    );
  const needed = without.find((id) => [nodeId, controllerId, ...survivors].includes(id));
  if (needed !== undefined) throw refusal(`--without has node ${needed}, which survives`, "remove it from that list");
  const replicaIds = [...image.topics.byName.values()].flatMap(({ partitions }) =>
    partitions.flatMap(({ replicas }) => replicas),
  );
  const known = new Set([...image.brokers.keys(), ...replicaIds, ...voterIds]);
  const unknown = survivors.find((id) => !known.has(id));
  if (unknown !== undefined)
    throw refusal(`--survivors has the unknown node ${unknown}`, `choose from ${[...known].sort().join(", ")}`);
  if (heirId < 0 && replicaIds.length > 0)
    throw refusal("no broker would remain for the topics", "remove a broker from --without");
  const staying = quorumVoters.filter((voter) => !without.includes(voter.nodeId));
  if (isDynamic || staying.length === quorumVoters.length) return;
  const voters = staying.map((voter) => `${voter.nodeId}@${formatHostAndPort(voter.host, voter.port)}`);
  throw refusal(
    "controller.quorum.voters still has nodes of --without, and the quorum would wait for them",
    `set controller.quorum.voters=${voters.join(",")} on every node, and run this command again`,
  );
}

function checkJoin(settings: BrokerSettings): void {
  const { isController, nodeId, quorumVoters } = settings.shape;
  if (
    !isController ||
    quorumVoters.some((voter) => voter.nodeId !== nodeId) ||
    otherBootstrapServers(settings).length > 0
  )
    return;
  throw refusal(
    `the settings of node ${nodeId} name no other controller, so it has no cluster to join`,
    "add the cluster's controllers to controller.quorum.voters or controller.quorum.bootstrap.servers",
  );
}
