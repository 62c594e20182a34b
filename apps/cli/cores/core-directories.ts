// The data directories of a machine's further brokers, which lie beside those of the first.
import { existsSync, readdirSync, statSync } from "node:fs";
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

/** Beside a mount point, a new directory would be on another volume, or in a container on none. */
export function refuseMountPoints({ shape }: BrokerSettings, count: number): void {
  for (const path of [...shape.logDirectories, shape.metadataLogDirectory].map((one) => resolve(one))) {
    const last = coreDirectory(path, count - 1);
    if (count > 1 && existsSync(path) && !existsSync(last) && statSync(path).dev !== statSync(dirname(path)).dev)
      throw new CliFailure(
        `${path} is a mount point, so ${last} would not be on its volume`,
        "move the data into a folder on that volume and name it in log.dirs, or create or mount each core's directory yourself",
        exitCode.usage,
      );
  }
}
