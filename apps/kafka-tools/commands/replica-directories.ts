// Handles "log_dirs" in a reassignment file: the log directory for each replica on its broker. Starts the moves and reports their progress with the texts of
// Kafka's tool.

import type { Admin, LogDirDescription } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { JsonPartition } from "./partition-json.ts";

export interface WantedDirectory {
  readonly topic: string;
  readonly partition: number;
  readonly brokerId: number;
  readonly path: string;
}

/** In the JSON file of `kafka-reassign-partitions`, this text may stand in place of a directory's path. The broker then chooses the directory. */
export const anyDirectory = "any";
const retryMs = 100;
const throttleSetting = "replica.alter.log.dirs.io.max.bytes.per.second";

/**
 * Returns the log directories that the JSON file of `kafka-reassign-partitions` names for the replicas of one partition. Throws CliFailure if the file does not
 * name as many directories as there are replicas.
 */
export function wantedDirectoriesOf(
  { log_dirs: directories, partition, topic }: JsonPartition,
  replicas: readonly number[],
): WantedDirectory[] {
  if (directories === undefined) return [];
  if (!Array.isArray(directories) || directories.length !== replicas.length)
    throw new CliFailure(
      `Size of replicas list [${replicas.join(", ")}] is different from size of log dirs list [${directories}] for partition ${topic}-${partition}`,
    );
  const paths = directories.map(String);
  return replicas.flatMap((brokerId, index) =>
    paths[index] === anyDirectory ? [] : [{ topic, partition, brokerId, path: paths[index]! }],
  );
}

/**
 * Starts the moves. A broker that does not have a replica yet answers with an error, but remembers the directory and later creates the replica there. The
 * request is repeated until the broker has the replica and confirms the directory, or until `timeoutMs` have passed.
 */
export async function startDirectoryMoves(
  io: CliIo,
  admin: Admin,
  wanted: readonly WantedDirectory[],
  timeoutMs: number,
): Promise<void> {
  const untilMs = performance.now() + timeoutMs;
  for (let left = wanted; left.length > 0;) {
    const results = await admin.moveReplicas(left);
    const refused = results.find(({ error }) => error !== null && error.code !== "REPLICA_NOT_AVAILABLE");
    if (refused !== undefined)
      throw new CliFailure(`Failed to alter dir for ${replicaName(refused)}: ${refused.error!.message}`);
    for (const { brokerId, error, partition, path, topic } of results)
      if (error === null)
        io.out(
          `Successfully started moving log directory to ${path} for replica ${topic}-${partition} with broker ${brokerId} \n`,
        );
    left = results.filter(({ error }) => error !== null);
    if (left.length > 0 && performance.now() >= untilMs)
      throw new CliFailure(
        `Timed out before log directory move${left.length === 1 ? "" : "s"} could be started for: ${left.map(replicaName).join(",")}`,
        "run --execute with --additional again, or raise --timeout",
      );
    if (left.length > 0) await sleep(systemTimers, retryMs);
  }
}

/** Prints the state of each move. Returns true if no move is in progress any more. */
export async function printDirectoryMoves(
  io: CliIo,
  admin: Admin,
  wanted: readonly WantedDirectory[],
): Promise<boolean> {
  if (wanted.length === 0) return true;
  const directories = await admin.describeLogDirs([...new Set(wanted.map(({ brokerId }) => brokerId))]);
  let isDone = true;
  for (const one of wanted) {
    const { isMoving, text } = stateOf(one, directories);
    isDone &&= !isMoving;
    io.out(`${text}\n`);
  }
  return isDone;
}

/** Sets the throttle for moves between directories of one broker, in bytes per second. Null removes it. */
export async function throttleDirectoryMoves(
  admin: Admin,
  brokerIds: readonly number[],
  bytesPerSecond: number | null,
): Promise<void> {
  const change =
    bytesPerSecond === null
      ? { name: throttleSetting, operation: "delete" as const }
      : { name: throttleSetting, operation: "set" as const, value: String(bytesPerSecond) };
  const altered = await admin.alterConfigs(
    brokerIds.map((id) => ({ type: "broker" as const, name: String(id), changes: [change] })),
  );
  const refused = altered.find(({ error }) => error !== null);
  if (refused !== undefined) throw refused.error!;
}

function replicaName({ brokerId, partition, topic }: Omit<WantedDirectory, "path">): string {
  return `${topic}-${partition}-${brokerId}`;
}

function stateOf(
  wanted: WantedDirectory,
  directories: readonly LogDirDescription[],
): { readonly text: string; readonly isMoving: boolean } {
  const { brokerId, partition, path, topic } = wanted;
  const where = (isFuture: boolean): string | undefined =>
    directories.find(
      (directory) =>
        directory.brokerId === brokerId &&
        directory.replicas.some(
          (replica) => replica.topic === topic && replica.partition === partition && replica.isFuture === isFuture,
        ),
    )?.path;
  const current = where(false);
  const future = where(true);
  const name = `Partition ${topic}-${partition}`;
  const ended = (text: string) => ({ text, isMoving: false });
  if (future === path)
    return { text: `Reassignment of replica ${replicaName(wanted)} is still in progress.`, isMoving: true };
  if (future !== undefined)
    return ended(`${name} on broker ${brokerId} is being moved to log dir ${future} instead of ${path}.`);
  if (current === path) return ended(`Reassignment of replica ${replicaName(wanted)} completed successfully.`);
  if (current !== undefined)
    return ended(`${name} on broker ${brokerId} is not being moved from log dir ${current} to ${path}.`);
  return ended(`${name} cannot be found in any live log directory on broker ${brokerId}.`);
}
