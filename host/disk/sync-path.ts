// Syncs a file or a directory through a descriptor that is opened for nothing else. Throws the system's errors.
import { close, closeSync, fsync, fsyncSync, open, openSync } from "node:fs";
import { promisify } from "node:util";

type Flags = "r" | "r+";

export function syncPath(path: string, flags: Flags): void {
  const descriptor = openSync(path, flags);
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Like `syncPath`, but runs on the thread pool. */
export async function syncPathAsync(path: string, flags: Flags): Promise<void> {
  const descriptor = await promisify(open)(path, flags);
  try {
    await promisify(fsync)(descriptor);
  } finally {
    await promisify(close)(descriptor);
  }
}
