// The lock of a gateway's folder. It also shows whether the last gateway there has kept the cluster's copies current.
import { dirname } from "node:path";
import type { Disk, DiskLock } from "@blumfeld/core/base";
import { isLockSigned } from "@blumfeld/host/disk";
import { holdLock } from "@blumfeld/service";
import { gatewayMark } from "../failover/folder-marks.ts";

const signature = "failover";
const nextStep = "stop the gateway that uses this folder, or choose another one in state.dir";

/** Creates the folder of the jobs, and keeps other gateways out of it. They would run the same jobs a second time. */
export async function lockJobs(disk: Disk, directory: string, hasFailover: boolean): Promise<DiskLock> {
  if (disk.status(directory) === null) {
    disk.makeDirectory(directory);
    disk.syncDirectory(dirname(directory));
  }
  const path = `${directory}/.lock`;
  const wasSigned = isLockSigned(path, signature);
  const lock = await holdLock(path, nextStep, hasFailover ? signature : undefined);
  try {
    // The lock no longer shows it, and this process may end before it reaches the cluster.
    const mark = gatewayMark.read(disk, directory);
    if (mark?.lock === "signed" && !wasSigned) gatewayMark.write(disk, directory, { ...mark, lock: "foreign" });
    return lock;
  } catch (error) {
    lock.release();
    throw error;
  }
}
