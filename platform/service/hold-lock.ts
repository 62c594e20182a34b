// Makes sure that only one process at a time uses something on disk, such as the state of SQL jobs.
import type { DiskLock } from "@blumfeld/core/base";
import { awaitLock, FileDisk } from "@blumfeld/host/disk";
import { ServiceRefused } from "./http/service-refused.ts";

/** Longer than a service takes to stop with the default `shutdown.graceful.ms`. */
const waitMsMax = 15_000;

/**
 * Takes the lock file at `path`, and waits for a holder that is just ending. Throws ServiceRefused with `nextStep` if
 * the holder stays. `isLockSigned` finds the `signature` until another process takes the lock.
 */
export async function holdLock(path: string, nextStep: string, signature?: string): Promise<DiskLock> {
  const lock = await awaitLock(path, waitMsMax, signature);
  if (lock !== null) return lock;
  const holder = new FileDisk().lockHolder(path) ?? "another process";
  throw new ServiceRefused(`${path} is still locked by ${holder} after ${waitMsMax / 1000} s`, nextStep);
}
