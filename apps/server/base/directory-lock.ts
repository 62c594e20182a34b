// Locks a data directory, or says who is using it.
import type { Disk, DiskLock } from "@blumfeld/core/base";
import { StartRefused } from "./start-refused.ts";

/** Kafka's name for the lock file of a log directory. */
export const lockFileName = ".lock";

export function lockDirectory(
  disk: Disk,
  path: string,
  nextStep = "stop that broker, or choose another directory with --data",
): DiskLock {
  disk.makeDirectory(path);
  const file = `${path}/${lockFileName}`;
  const lock = disk.lock(file);
  if (lock !== null) return lock;
  const holder = disk.lockHolder?.(file) ?? null;
  throw new StartRefused(
    "directory-in-use",
    `${path} is in use: another broker holds its ${lockFileName}${holder === null ? "" : ` (${holder})`}`,
    nextStep,
  );
}
