// Recovers a cluster or its stray folders from the disks of one stopped node. docs/run/recovery.md describes the cases.
import type { Clock, Disk, DiskLock, Random } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { metadataLogFolder, newLineage, writeQuorumState, writeSnapshotNow } from "@blumfeld/core/quorum";
import { FileDisk } from "@blumfeld/host/disk";
import { systemClock, systemRandom } from "@blumfeld/host/process";
import { controllerEndpointsOf } from "../base/format.ts";
import { diskRefused } from "../base/start-refused.ts";
import { type PendingAdoptions, pendingAdoptionsFile } from "./adopt-folders.ts";
import { FolderMoves } from "./folder-moves.ts";
import { leaps } from "./leaps.ts";
import { beginSwap, finishSwap } from "./metadata-swap.ts";
import { claimDirectories, ensureMetadataDirectory } from "./node-directories.ts";
import { isLedHere, rebuiltRecords } from "./rebuilt-metadata.ts";
import { lossesOf, nextStepsOf, partitionReports } from "./recovery-advice.ts";
import { planRecovery, type RecoveryPlan } from "./recovery-plan.ts";
import type { RecoveryOptions, RecoveryReport } from "./recovery-report.ts";

interface RecoveryPorts {
  readonly disk: Disk;
  readonly random: Random;
  readonly clock: Pick<Clock, "wallMs">;
}

/** Throws StartRefused if a directory is in use, or if the options do not fit the disk. */
export function recoverNode(
  settings: BrokerSettings,
  options: RecoveryOptions,
  ports: RecoveryPorts = { disk: new FileDisk(), random: systemRandom, clock: systemClock },
): RecoveryReport {
  const locks: DiskLock[] = [];
  try {
    const clusterId = claimDirectories(ports.disk, settings, locks);
    const plan = planRecovery(ports, settings, clusterId, options);
    if (plan.controller !== settings) claimDirectories(ports.disk, plan.controller, locks, clusterId);
    const { endOffset, epoch, writtenMs } = plan.stored;
    const partitions = partitionReports(plan);
    const hasWork = plan.mode !== "adopt" || plan.adoptions.some(({ outcome }) => outcome !== "left");
    const executed = hasWork && options.isConfirmed === true;
    return {
      mode: plan.mode,
      clusterId,
      nodeId: plan.nodeId,
      quorum: plan.isDynamic ? "dynamic" : "static",
      metadata: { endOffset, epoch, writtenMs },
      partitions,
      losses: lossesOf(plan, partitions),
      nextSteps: hasWork ? nextStepsOf(plan, partitions) : [],
      kept: executed ? carryOut(plan, ports) : [],
      executed,
    };
  } catch (error) {
    throw diskRefused(error);
  } finally {
    for (const lock of locks) lock.release();
  }
}

/** Returns the folders of the replaced metadata. */
function carryOut(plan: RecoveryPlan, ports: RecoveryPorts): string[] {
  const { disk, random } = ports;
  const { adoptions, clusterId, controller, mode, settings } = plan;
  const nodes = mode === "adopt" ? [] : [...new Set([settings, controller])];
  const directories = nodes.map(({ shape }) => shape.metadataLogDirectory);
  for (const directory of directories) disk.makeDirectory(directory);
  const kept = directories.map((directory) => beginSwap(disk, random, directory));
  for (const node of nodes) ensureMetadataDirectory(disk, random, node, clusterId);
  const moves = new FolderMoves(ports, settings.shape.logDirectories);
  if (mode === "rebuild") {
    placeFolders(plan, moves);
    writeMetadata(plan, directories, ports);
  }
  if (settings.shape.isBroker) {
    // A rebuilt cluster has the producer ids in its snapshot.
    const pending: PendingAdoptions = {
      topics: adoptions.map((topic) => ({ ...topic, folders: topic.folders.map((folder) => moves.follow(folder)) })),
      producerIdMin: mode === "rebuild" ? 0 : plan.nextProducerId,
    };
    disk.writeFileAtomic(
      pendingAdoptionsFile(settings.shape.metadataLogDirectory),
      Buffer.from(JSON.stringify(pending)),
    );
  }
  for (const directory of directories.toReversed()) finishSwap(disk, directory);
  return kept;
}

function placeFolders({ rebuilt }: RecoveryPlan, moves: FolderMoves): void {
  const led = [];
  for (const { folder, outcome, topic } of rebuilt) {
    if (folder === undefined) continue;
    moves.place(folder, topic);
    if (isLedHere(outcome)) led.push({ ...folder, topic: topic.name });
  }
  moves.commit(led);
}

function writeMetadata(
  plan: RecoveryPlan,
  directories: readonly string[],
  { clock, disk, random }: RecoveryPorts,
): void {
  const { clusterId, controller, isDynamic, stored, voterIds } = plan;
  const id = { endOffset: stored.seenOffset + leaps.metadataOffset, epoch: stored.epoch + leaps.quorumEpoch };
  const voter = {
    id: controller.shape.nodeId,
    directoryId: ensureMetadataDirectory(disk, random, controller, clusterId),
    endpoints: controllerEndpointsOf(controller),
  };
  const nowMs = clock.wallMs();
  const quorum = isDynamic ? { kraftVersion: 1, voters: [voter] } : null;
  const head = { id, nowMs, lastContainedMs: nowMs, quorum, lineage: newLineage(id, random, nowMs) };
  const state = { leaderId: -1, leaderEpoch: id.epoch, votedId: -1, votedDirectoryId: null, voterIds };
  for (const directory of directories) {
    const folder = `${directory}/${metadataLogFolder}`;
    writeSnapshotNow(disk, folder, head, rebuiltRecords(plan, plan.rebuilt, plan.nextProducerId));
    writeQuorumState(disk, folder, state, quorum?.kraftVersion ?? 0);
  }
}
