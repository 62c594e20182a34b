// Makes a copy of a cluster's folder a rehearsal. It has the connectors and jobs of its original, with the addresses and
// passwords of production's systems.
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "@blumfeld/core/base";
import { FileDisk } from "@blumfeld/host/disk";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { connectionTo, type Surroundings } from "../services/surroundings.ts";

/** The file in the data directory that has the cluster's id, and the directory's path at its last start. */
const markName = "cluster-path";
const rehearsalSecondsMax = 15;

function markIn(directory: string): string | null {
  const file = join(directory, markName);
  return existsSync(file) ? readFileSync(file, "utf8") : null;
}

/** A bind mount shows one folder under two paths. */
function isSameFolder(one: string, other: string): boolean {
  const [first, second] = [one, other].map((path) => statSync(path, { bigint: true }));
  return first!.dev === second!.dev && first!.ino === second!.ino;
}

/** The folder from which this one was copied, if that still has the cluster. Null for one that was moved. */
export function originalOf(directory: string, clusterId: string): string | null {
  const mark = markIn(directory);
  if (mark === null || !mark.startsWith(`${clusterId}\n`)) return null;
  const former = mark.slice(clusterId.length + 1);
  if (!existsSync(former) || isSameFolder(former, directory)) return null;
  try {
    return markIn(former) === mark ? former : null;
  } catch {
    // Another user's folder is still there. A wrong rehearsal costs one command, while a second primary damages data.
    return former;
  }
}

export interface StartedFolder {
  /** How many brokers the folder has. */
  readonly brokerCount: number;
  readonly hasServices: boolean;
}

/** Call this when the brokers run, and before their services start. */
export async function rehearseIfCopied(io: CliIo, surroundings: Surroundings, folder: StartedFolder): Promise<void> {
  const { clusterId, dataDirectory } = surroundings;
  if (dataDirectory === null) return;
  const original = originalOf(dataDirectory, clusterId);
  try {
    if (original !== null) await rehearse(io, surroundings, original, folder.brokerCount);
  } catch (error) {
    // With the user's own listeners, this command may lack a login, or the other nodes may not run yet.
    const problem = `${dataDirectory} is a copy of ${original}, and could not be made a rehearsal: ${errorMessage(error)}`;
    const nextStep = `run \`blum standby role rehearsal --yes\` before any service starts, unless the copy replaces its original; then delete ${join(dataDirectory, markName)}`;
    if (folder.hasServices) throw new CliFailure(problem, `start it without --with, and ${nextStep}`);
    return io.error(`warning: ${problem}; ${nextStep}\n`);
  }
  const mark = `${clusterId}\n${realpathSync.native(dataDirectory)}`;
  if (markIn(dataDirectory) === mark) return;
  try {
    new FileDisk().writeFileAtomic(join(dataDirectory, markName), Buffer.from(mark));
  } catch (error) {
    // A cluster with a full disk must still start, so that its user can delete topics.
    io.error(`warning: a copy of ${dataDirectory} would not be recognized as one: ${errorMessage(error)}\n`);
  }
}

async function rehearse(io: CliIo, surroundings: Surroundings, original: string, brokerCount: number): Promise<void> {
  const [{ Cluster }, { roleOf, setRole }, { clientOptionsOf }, { roleText }] = await Promise.all([
    import("@blumfeld/standby/base"),
    import("@blumfeld/standby/role"),
    import("@blumfeld/terminal/connection/connection"),
    import("../standby/run-role.ts"),
  ]);
  const cluster = new Cluster(
    await clientOptionsOf(io, { ...connectionTo(surroundings), timeout: `${rehearsalSecondsMax}` }),
  );
  try {
    const { nodes } = await cluster.admin.describeCluster({ includeFencedBrokers: true });
    // One machine of a larger cluster has only moved to another disk.
    if (nodes.length > brokerCount || (await roleOf(cluster)) !== "primary") return;
    await setRole(cluster, "rehearsal");
    io.error(`${roleText("rehearsal", "is", `its folder is a copy of ${original}`)}\n`);
  } finally {
    await cluster.close();
  }
}
