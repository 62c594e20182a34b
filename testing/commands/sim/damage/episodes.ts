// What happens to the disks in the damage simulation. Each episode begins with a whole cluster, and leaves every
// committed record on at least one disk.
import { recoverNode } from "blumfeld/recovery/recover-node";
import { type Harm, harms } from "../../../support/replicas/file-damage.ts";
import { fileNames, logBatches, logFolders, readStored } from "../../../support/replicas/stored-files.ts";
import { type ClusterNode, ClusterProcess } from "../cluster/cluster-node.ts";
import { InvariantBroken } from "../world.ts";
import { directoryOf, type Stage, scrubIntervalMs } from "./stage.ts";

const someNodes = (stage: Stage) => stage.shuffledNodes().slice(0, stage.world.pick([1, 1, 2, 3]));

function harmFiles(stage: Stage, victims: readonly ClusterNode[], choices: readonly Harm[]): void {
  const { nodes, world } = stage;
  stage.damage(nodes, (damage, directories) => {
    for (let count = world.between(2, 6); count > 0; count--) {
      const directory = directories[nodes.indexOf(world.pick(victims)!)]!;
      damage.inflict(directory, damage.anyFolder(directory), world.pick(choices)!);
    }
  });
}

/** The restart comes before, during or after the repair. */
async function perhapsRestart(stage: Stage): Promise<void> {
  const { nodes, world } = stage;
  if (world.chance(0.4)) return;
  if (world.chance(0.5)) {
    const isRepairing = ({ process }: ClusterNode) =>
      [...(process?.broker?.parts.partitions.all() ?? [])].some(({ log }) => log?.damage.length);
    await world.runUntil(world.nowMs + scrubIntervalMs, () => nodes.some(isRepairing));
  }
  await stage.pass(world.below(world.pick([30, 300])!));
  await stage.takeDown(someNodes(stage));
  await stage.startAll();
}

/** Copies the disk as a snapshot of its machine would, and returns what restores it. */
function snapshotOf(stage: Stage, node: ClusterNode): () => void {
  const directory = directoryOf(node);
  const files = ["", ...logFolders(directory)].flatMap((folder) =>
    fileNames(directory, folder).map((name) => ({ folder, name, bytes: readStored(directory, folder, name) })),
  );
  stage.world.trace.add(`${node.name}: its disk is copied`);
  return () => {
    stage.world.trace.add(`${node.name}: its disk goes back to the copy`);
    node.disk = node.newDisk();
    for (const { bytes, folder, name } of files) {
      node.disk.makeDirectory(`${directory.path}/${folder}`);
      node.disk.writeFileAtomic(`${directory.path}/${folder}/${name}`, bytes);
    }
    node.disk.crash();
  };
}

/** What an operator does with one good disk. A static quorum can also do without `blum cluster recover`. */
async function continueFrom(stage: Stage, survivor: ClusterNode, others: readonly ClusterNode[]): Promise<void> {
  const { world } = stage;
  survivor.kill();
  for (const node of others) stage.wipe(node);
  if (stage.isDynamic || world.chance(0.5)) {
    world.trace.add(`${survivor.name}: the cluster is recovered from its disk`);
    const ports = { disk: survivor.disk, random: world.random, clock: world.clockOf(new ClusterProcess("operator")) };
    recoverNode(survivor.settings(), { mode: "rebuild", isConfirmed: true }, ports);
    world.recoveredMs = world.nowMs;
  }
  survivor.start();
  await stage.startAll();
}

/**
 * Starts the only complete node after the others, which may have gone on without it. It then has to stop with all its
 * records, and the operator empties the other disks.
 */
async function startLast(stage: Stage, survivor: ClusterNode, others: readonly ClusterNode[]): Promise<void> {
  const directory = directoryOf(survivor);
  const folders = logFolders(directory).filter((folder) => /^(orders|late)/.test(folder));
  const counts = folders.map((folder) => logBatches(directory, folder).length);
  for (const node of others) node.start();
  await stage.pass(stage.world.pick([0, 2_000, 5_000, 8_000])!);
  for (const node of stage.nodes) node.expectedFailures.set(/keeps its data and stops/, () => {});
  survivor.start();
  // With an election, the survivor may get the lead of the other history.
  if (stage.world.chance(0.4)) {
    await stage.takeDown(others, false);
    await stage.startAll();
  }
  const hasStopped = () => stage.nodes.some(({ process }) => process === null);
  await stage.until(() => (survivor.isReady || hasStopped() ? null : `${survivor.name} neither serves nor stops`));
  for (const [index, folder] of folders.entries())
    if (logBatches(directory, folder).length < counts[index]!)
      throw new InvariantBroken(`${survivor.name} has given up the last copy of records in ${folder}`);
  if (hasStopped()) await continueFrom(stage, survivor, others);
  for (const node of stage.nodes) node.expectedFailures.clear();
}

/** What clients wrote to a second history would be lost with it, so they wait until only one is left. */
function holdClients(stage: Stage): Promise<void> {
  stage.areClientsHeld = true;
  return stage.pass(1_000);
}

export const episodes = {
  async "no damage"(stage) {
    const [node] = stage.shuffledNodes();
    if (stage.world.chance(0.5)) await stage.takeDown(someNodes(stage));
    else {
      stage.world.trace.add(`${node.name} loses power`);
      stage.hasLostPower = true;
      node.kill({ writes: stage.world.pick(["tail", "all", "any"] as const)!, names: "tail" });
    }
    await stage.startAll();
  },

  async "bits flip"(stage) {
    harmFiles(stage, someNodes(stage), ["flip"]);
    await perhapsRestart(stage);
  },

  async "every replica is damaged"(stage) {
    stage.damage(stage.nodes, (damage, directories) => {
      for (const folder of [damage.anyFolder(directories[0]!), damage.anyFolder(directories[0]!)])
        for (const directory of directories) damage.inflict(directory, folder, "flip", /\.log$/);
    });
    await perhapsRestart(stage);
  },

  async "files are harmed at rest"(stage) {
    const victims = someNodes(stage);
    await stage.takeDown(victims);
    harmFiles(stage, victims, harms);
    await stage.startAll();
    if (stage.world.chance(0.3)) await perhapsRestart(stage);
  },

  async "a copy is interrupted"(stage) {
    await stage.takeDown(stage.nodes, true);
    stage.damage(stage.nodes, (damage, directories) => {
      const directory = stage.world.pick(directories)!;
      for (const folder of logFolders(directory)) damage.inflict(directory, folder, "shorten", /\.log$/);
    });
    await stage.startAll();
  },

  async "a new disk copies damaged ones"(stage) {
    const [renewed, ...others] = stage.shuffledNodes();
    await stage.untilMetadataIsEverywhere();
    stage.damage(others, (damage, directories) => {
      for (const directory of [...directories, ...directories])
        damage.inflict(directory, damage.anyFolder(directory), "flip", /\d\.(log|checkpoint)$/);
    });
    stage.wipe(renewed);
    await stage.startAll();
  },

  async "a disk goes back"(stage) {
    const [node] = stage.shuffledNodes();
    if (stage.world.chance(0.5)) await stage.takeDown([node], true);
    const restore = snapshotOf(stage, node);
    await stage.startAll();
    await stage.untilWhole();
    await stage.done(stage.witnesses.addTopic(), "a new topic");
    await stage.pass(stage.world.between(500, 3_000));
    await stage.untilMetadataIsEverywhere();
    if (stage.world.chance(0.5)) await stage.takeDown(stage.nodes, false);
    else await stage.takeDown([node]);
    restore();
    await stage.startAll();
  },

  async "a restored voter meets an absent one"(stage) {
    const [complete, restored, absent] = stage.shuffledNodes();
    await stage.takeDown([absent], true);
    const restore = snapshotOf(stage, restored);
    await stage.done(stage.witnesses.addTopic(), "a new topic");
    await holdClients(stage);
    await stage.takeDown([complete, restored], false);
    restore();
    await startLast(stage, complete, [restored, absent]);
    stage.areClientsHeld = false;
  },

  async "two disks are empty"(stage) {
    const [survivor, ...others] = stage.shuffledNodes();
    await holdClients(stage);
    await stage.untilMetadataIsEverywhere();
    await stage.takeDown(stage.nodes, false);
    for (const node of others) stage.wipe(node);
    await (stage.isDynamic ? continueFrom : startLast)(stage, survivor, others);
    stage.areClientsHeld = false;
  },
} satisfies Record<string, (stage: Stage) => Promise<void>>;

export type EpisodeName = keyof typeof episodes;
