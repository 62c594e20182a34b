// The events of disks. A site has one broker, so it must rebuild what follows from its records, and report the rest.
import { readFileSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { seededRandom } from "@blumfeld/core/base";
import { FileDisk } from "@blumfeld/host/disk";
import { FileDamage, type Harm, harms } from "../../../support/replicas/file-damage.ts";
import {
  type DataDirectory,
  fileNames,
  flawOf,
  logFolders,
  metadataFolder,
} from "../../../support/replicas/stored-files.ts";
import { ordersTopic } from "../parts/part.ts";
import { housekeeping, poll } from "../waiting.ts";
import type { World } from "../world.ts";
import type { WorldEvent } from "./event.ts";

type Below = (bound: number) => number;

const seeds = Array.from({ length: 1000 }, (_, seed) => seed);
const derivedFiles = /(index|\.snapshot|leader-epoch-checkpoint)$/;

function diskEvent(
  name: string,
  text: string,
  happen: (world: World, directory: DataDirectory, below: Below) => Promise<void>,
): WorldEvent {
  return {
    name,
    draw(choose) {
      const random = seededRandom(choose(seeds));
      const directoryOf = ({ machine }: World) => ({
        name: "broker",
        disk: new FileDisk(),
        path: join(machine.site.folder, "data"),
      });
      return { text, happen: (world) => happen(world, directoryOf(world), (bound) => random.below(bound)) };
    },
  };
}

/** Lets the broker check its files, and requires that exactly these folders then have lost records. */
async function requireLosses(world: World, folders: readonly string[]): Promise<void> {
  await using admin = world.users.admin();
  const { nodeId } = (await admin.describeCluster()).nodes[0]!;
  await admin.scrub(nodeId);
  async function look(): Promise<string> {
    const { isScrubbing, ranges } = (await admin.describeDamage(nodeId))!;
    const open = ranges.filter(({ state }) => state !== "repaired");
    return isScrubbing
      ? "a running check"
      : open.map((range) => `${range.topic}-${range.partition} ${range.state}`).join();
  }
  const wanted = folders.map((folder) => `${folder} lost`).join();
  const found = await poll(look, (text) => text === wanted);
  if (found !== wanted) throw new Error(`the broker reports [${found}] instead of [${wanted}]`);
}

function whileFrozen<Result>({ machine }: World, action: () => Result): Result {
  const pid = machine.site.pidOf("broker");
  process.kill(pid, "SIGSTOP");
  try {
    return action();
  } finally {
    process.kill(pid, "SIGCONT");
  }
}

async function requireWhole(world: World, directory: DataDirectory): Promise<void> {
  await requireLosses(world, []);
  const look = async () =>
    whileFrozen(world, () => logFolders(directory).flatMap((folder) => flawOf(directory, folder, true) ?? []));
  const flaws = await poll(look, ({ length }) => length === 0);
  if (flaws.length > 0) throw new Error(`the broker reports no damage, but: ${flaws.join("; ")}`);
}

function harmDerivedFiles(directory: DataDirectory, below: Below, choices: readonly Harm[]): void {
  const damage = new FileDamage([directory], below);
  for (const folder of logFolders(directory))
    damage.inflict(directory, folder, choices[below(choices.length)]!, derivedFiles);
}

/** For records that have a copy outside the cluster's disks. */
function flipRecord(directory: DataDirectory, folder: string, below: Below) {
  return new FileDamage([directory, { ...directory, name: "copy" }], below).inflict(
    directory,
    folder,
    "flip",
    /\.log$/,
  );
}

function segmentsOf(directory: DataDirectory) {
  return logFolders(directory).flatMap((folder) =>
    fileNames(directory, folder)
      .filter((name) => name.endsWith(".log"))
      .map((name) => join(directory.path, folder, name))
      .flatMap((file) => {
        const status = statSync(file, { throwIfNoEntry: false });
        return status === undefined ? [] : { file, ino: status.ino, size: status.size };
      }),
  );
}

/**
 * Cuts each segment to the size that it had at its last sync, or when the operating system last wrote it back by itself.
 * The services' own folders keep everything, so they are ahead.
 */
function dropUnsynced(world: World, directory: DataDirectory, writtenBack: ReturnType<typeof segmentsOf>): void {
  const lines = readFileSync(join(world.folder, "synced.txt"), "utf8").trimEnd().split("\n");
  const syncedBytes = new Map(lines.map((line) => line.split(" ").map(Number) as [number, number]));
  const oldBytes = new Map(writtenBack.map(({ ino, size }) => [ino, size]));
  for (const { file, ino, size } of segmentsOf(directory)) {
    const keptBytes = Math.max(syncedBytes.get(ino) ?? 0, oldBytes.get(ino) ?? 0);
    if (keptBytes < size) truncateSync(file, keptBytes);
  }
}

export const diskEvents: readonly WorldEvent[] = [
  diskEvent(
    "blackout",
    "the machine loses its power, and the newest writes that it has not synced",
    async (world, directory) => {
      const { site } = world.machine;
      const writtenBack = segmentsOf(directory);
      await world.placeOrders();
      await world.judgeOutputs();
      await site.kill();
      dropUnsynced(world, directory, writtenBack);
      await site.start();
    },
  ),
  diskEvent("rot", "bits flip in the metadata log, and beside every log", async (world, directory, below) => {
    whileFrozen(world, () => {
      harmDerivedFiles(directory, below, ["flip"]);
      flipRecord(directory, metadataFolder, below);
    });
    await requireWhole(world, directory);
  }),
  diskEvent("miscopy", "during a stop, a file beside every log is damaged or lost", async (world, directory, below) => {
    await world.machine.site.stop();
    harmDerivedFiles(directory, below, harms);
    await world.machine.site.start();
    await requireWhole(world, directory);
  }),
  diskEvent("mend", "the only copy of an order is damaged, and put back later", async (world, directory, below) => {
    await world.judgeOutputs();
    await housekeeping();
    const file = whileFrozen(world, () => flipRecord(directory, `${ordersTopic}-0`, below));
    if (file === null) return;
    await using admin = world.users.admin();
    const [start] = await admin.listOffsets([{ topic: ordersTopic, partition: 0, spec: "earliest" }]);
    // The loss of deleted records is none.
    if (file.lost![0] < start!.offset) return requireWhole(world, directory);
    // A wrong leader epoch is repaired without a copy.
    await requireLosses(world, file.field === "leader epoch" ? [] : [file.folder]);
    await world.machine.site.stop();
    const segment = directory.disk.open(join(directory.path, file.folder, file.name), "append");
    segment.write([file.before], 0);
    segment.close();
    await world.machine.site.start();
    await requireWhole(world, directory);
  }),
];
