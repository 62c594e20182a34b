// Takes a lock file whose holder may be about to end, such as a process whose parent was just killed.

import { type DiskLock, sleep } from "@blumfeld/core/base";
import { systemTimers } from "../process/system-timers.ts";
import { takeLock } from "./file-lock.ts";

const retryMs = 50;

/** Takes the exclusive lock file at `path`. Resolves with null if another process still holds it after `waitMsMax`. */
export async function awaitLock(path: string, waitMsMax: number, signature?: string): Promise<DiskLock | null> {
  const endMs = performance.now() + waitMsMax;
  for (;;) {
    const lock = takeLock(path, undefined, signature);
    if (lock !== null || performance.now() >= endMs) return lock;
    await sleep(systemTimers, retryMs);
  }
}
