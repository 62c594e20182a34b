// What tells a directory from a copy of it.
import { readFileSync, statSync } from "node:fs";
import type { DirectoryIdentity } from "@blumfeld/core/base";

export function directoryIdentity(path: string): DirectoryIdentity {
  const { birthtimeMs, birthtimeNs, ctimeNs, dev, ino } = statSync(path, { bigint: true });
  // Where the system does not know the time of creation, Node reports 0 or the time of the last change.
  const hasBirthTime = birthtimeNs > 0n && birthtimeNs !== ctimeNs;
  const boot = bootId();
  return {
    // Some network and overlay file systems number their inodes anew at each mount, so the time is preferred.
    ids: hasBirthTime ? [`created ${birthtimeNs}`, `inode ${ino}`] : [`inode ${ino}`],
    createdMs: hasBirthTime ? Number(birthtimeMs) : null,
    mount: boot === null ? null : `${boot}/${dev}`,
  };
}

/** Linux draws this id when it boots, and all containers of a machine see the same. */
function bootId(): string | null {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return null;
  }
}
