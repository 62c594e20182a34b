// Syncs a directory, so that a new name in it survives a power failure. Every directory sync of the project goes through
// this file. Where the system cannot sync directories, names are as durable as the file system makes them by itself.
import { fileRulesOf } from "../system/file-rules.ts";
import { syncPath, syncPathAsync } from "./sync-path.ts";

/** Returns when the names in the directory are on the device. Throws the system's error. */
export function syncDirectory(path: string): void {
  try {
    syncPath(path, "r");
  } catch (error) {
    throwUnlessUnsupported(error);
  }
}

/** Like `syncDirectory`, but runs on the thread pool. */
export function syncDirectoryAsync(path: string): Promise<void> {
  return syncPathAsync(path, "r").catch(throwUnlessUnsupported);
}

function throwUnlessUnsupported(error: unknown): void {
  const { code = "", syscall } = error as NodeJS.ErrnoException;
  const codes = fileRulesOf().noDirectorySyncCodes;
  if (syscall !== "fsync" || !codes.includes(code)) throw error;
}
