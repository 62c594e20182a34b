// The data directories of a machine's further brokers, which lie beside those of the first.
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";

export const coreDirectory = (path: string, core: number): string => `${resolve(path)}-core-${core}`;

const hasReplicas = (path: string): boolean =>
  existsSync(path) && readdirSync(path).some((name) => /-\d+$/.test(name) && name !== "__cluster_metadata-0");

/** Throws CliFailure if a broker that `count` cores would not start still has replicas. */
export function refuseFewerCores(settings: BrokerSettings, count: number): void {
  const { logDirectories, nodeId } = settings.shape;
  const left: number[] = [];
  for (let core = count; logDirectories.some((path) => existsSync(coreDirectory(path, core))); core++)
    if (logDirectories.some((path) => hasReplicas(coreDirectory(path, core)))) left.push(core);
  if (left.length === 0) return;
  const ids = left.map((core) => nodeId + core * settings.get("blumfeld.cores.id.step"));
  throw new CliFailure(
    `this start would omit brokers that still have replicas: ${ids.join(", ")} (as in ${coreDirectory(logDirectories[0]!, left[0]!)})`,
    `start with --cores ${left.at(-1)! + 1}, and empty each of them first: blum cluster drain ${ids[0]}`,
    exitCode.usage,
  );
}

const mountTable = "/proc/self/mountinfo";

/** Two volumes of a container are often on the same device, so on Linux the table of mounts is asked too. */
function isMountPoint(path: string): boolean {
  if (statSync(path).dev !== statSync(dirname(path)).dev) return true;
  return existsSync(mountTable) && mountPointsIn(readFileSync(mountTable, "utf8")).includes(realpathSync(path));
}

/** The fifth field of each line is the mount point, with octal escapes for spaces and backslashes. */
export function mountPointsIn(table: string): string[] {
  const unescaped = (field: string): string =>
    field.replaceAll(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));
  return table.split("\n").flatMap((line) => line.split(" ").slice(4, 5).map(unescaped));
}

/** Beside a mount point, a new directory would be on another volume, or in a container on none. */
export function refuseMountPoints({ shape }: BrokerSettings, count: number): void {
  for (const path of [...shape.logDirectories, shape.metadataLogDirectory].map((one) => resolve(one))) {
    const further = Array.from({ length: count - 1 }, (_, index) => coreDirectory(path, index + 1));
    const missing = further.find((directory) => !existsSync(directory));
    if (missing !== undefined && existsSync(path) && isMountPoint(path))
      throw new CliFailure(
        `${path} is a mount point, so ${missing} would not be on its volume`,
        "move the data into a folder on that volume and name it in log.dirs, or create or mount each core's directory yourself",
        exitCode.usage,
      );
  }
}
