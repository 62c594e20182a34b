// The exclusive lock file of a log directory, Kafka's `.lock`. Uses a lock of the operating system where there is one (kernel-lock.ts). The file also describes
// its holder, for error messages and for processes that cannot use the system's lock. Such a process decides by these fields whether the holder is alive:
//
//   process id, start time of that process, the boot and container where the id is valid, "kernel" if the holder has the system's lock, "touched"
//
// A process id means nothing in another container, so the holder also touches the file regularly to show that it is alive.
import {
  closeSync,
  ftruncateSync,
  linkSync,
  readFileSync,
  readlinkSync,
  renameSync,
  statSync,
  unlinkSync,
  utimes,
  writeFileSync,
  writeSync,
} from "node:fs";
import { hostname } from "node:os";
import type { DiskLock } from "@blumfeld/core/base";
import { diskFailure } from "./disk-failure.ts";
import { kernelLockPid, takeKernelLock } from "./kernel-lock.ts";

/** A process that holds the lock touches the lock file every `touchMs`. If it has not done so for `silentMsMax`, it counts as dead. */
const touchMs = 1_000;
const silentMsMax = 4_000;
const lookMs = 100;

/** The locks of this process, by path. The holder's process id alone could not distinguish two brokers in one process. */
const heldHere = new Set<string>();
/** One timer touches all of them, so that many locks wake an idle process no more often than one. */
let touching: NodeJS.Timeout | undefined;

interface Holder {
  readonly pid: number;
  readonly start: string;
  /**
   * The boot and the container in which the lock's holder runs (see `ownPlace`). The holder's process id means something only there. Empty in lock files of
   * earlier versions.
   */
  readonly place: string;
  readonly hasKernelLock: boolean;
  /**
   * Whether the holder touches the lock file regularly, to show that it is alive. In earlier versions, a holder that had the operating system's lock on the
   * file did not touch it.
   */
  readonly isTouching: boolean;
}

/** Takes the exclusive lock file at `path`; null if another process holds it. `silentMs`: see `Disk.lock`. */
export function takeLock(path: string, silentMs?: number): DiskLock | null {
  if (heldHere.has(path)) return null;
  try {
    const kernel = takeKernelLock(path);
    if (kernel === "held") return null;
    if (kernel === "unsupported") return takeByText(path, silentMs);
    const { descriptor } = kernel;
    const holder = holderOf(readText(path) ?? "");
    if (holder !== null && !holder.hasKernelLock && isAlive(path, holder, silentMs)) {
      closeSync(descriptor);
      return null;
    }
    try {
      ftruncateSync(descriptor, 0);
      writeSync(descriptor, ownText(true), 0);
    } catch (error) {
      // Otherwise the next attempt would find the lock held, even after a full disk has got room.
      closeSync(descriptor);
      throw error;
    }
    return held(path, () => {
      // When the lock is released, its file is not deleted, as in Kafka: otherwise one process could lock the old file and another a new one.
      ftruncateSync(descriptor, 0);
      closeSync(descriptor);
    });
  } catch (error) {
    throw diskFailure(error, path, "lock");
  }
}

/** The holder of the lock file, for an error message; null if the file does not name it. */
export function lockHolder(path: string): string | null {
  const holder = holderOf(readText(path) ?? "");
  if (holder === null) {
    const pid = readText(path) === null ? 0 : kernelLockPid(path);
    return pid === 0 ? null : `process ${pid}`;
  }
  if (holder.pid === process.pid && heldHere.has(path)) return "this process";
  const isElsewhere = holder.place !== "" && holder.place !== ownPlace();
  return `process ${holder.pid}${isElsewhere ? " of another container or machine" : ""}`;
}

function held(path: string, free: () => void): DiskLock {
  if (heldHere.size === 0) touching = setInterval(touchAll, touchMs).unref();
  heldHere.add(path);
  let isReleased = false;
  return {
    release(): void {
      if (isReleased) return;
      isReleased = true;
      heldHere.delete(path);
      if (heldHere.size === 0) clearInterval(touching);
      free();
    },
  };
}

function takeByText(path: string, silentMs?: number): DiskLock | null {
  const own = ownText(false);
  for (let attempt = 0; attempt < 3; attempt++) {
    if (writeNew(path, own)) {
      return held(path, () => {
        if (readText(path) === own) unlinkSync(path);
      });
    }
    if (isHeldBySystem(path)) return null;
    const text = readText(path);
    if (text === null) continue;
    const holder = holderOf(text);
    if (holder !== null && isAlive(path, holder, silentMs)) return null;
    removeStale(path, text);
  }
  return null;
}

function touchAll(): void {
  const now = new Date();
  // Errors are ignored here: if the device fails, the next write of records fails too and reports it.
  for (const path of heldHere) utimes(path, now, now, () => {});
}

function writeNew(path: string, text: string): boolean {
  try {
    writeFileSync(path, text, { flag: "wx" });
    return true;
  } catch (error) {
    if ((error as { code?: string }).code === "EEXIST") return false;
    throw error;
  }
}

function readText(path: string): string | null {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return null;
  }
}

function ownText(hasKernelLock: boolean): string {
  return `${process.pid} ${processStart(process.pid)} ${ownPlace()}${hasKernelLock ? " kernel touched" : ""}\n`;
}

function holderOf(text: string): Holder | null {
  const [pidText, start = "", place = "", mark, touched] = text.trim().split(" ");
  const pid = Number(pidText);
  if (!Number.isSafeInteger(pid) || pid <= 0) return null;
  const hasKernelLock = mark === "kernel";
  return { pid, start, place, hasKernelLock, isTouching: !hasKernelLock || touched === "touched" };
}

function isAlive(path: string, { isTouching, pid, place, start }: Holder, silentMs?: number): boolean {
  // If the lock's holder runs in another container, or ran before the machine's last boot, its process id means nothing here. Then the holder counts as alive
  // if it still touches the lock file regularly. Some earlier versions of Blumfeld never touch the file, so a holder of such a version always counts as alive.
  if (place !== "" && place !== ownPlace())
    return !isTouching || (silentMs === undefined ? isTouched(path) : Date.now() - statSync(path).mtimeMs < silentMs);
  // `heldHere` has only the locks that this thread holds, by the paths that were given. So the holder is this process if it has the same start time. Otherwise
  // it was an earlier process with the same id: containers reuse ids.
  if (pid === process.pid) return start !== "" && start === processStart(pid);
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as { code?: string }).code === "ESRCH") return false;
  }
  const startNow = processStart(pid);
  return start === "" || startNow === "" || start === startNow;
}

/**
 * Waits until the process that holds the lock touches its file, which shows that it is alive, or until `silentMsMax` is over. Blocks the event loop: without
 * its log directory a node has nothing else to do.
 */
function isTouched(path: string): boolean {
  const before = statSync(path, { throwIfNoEntry: false })?.mtimeMs;
  const sleeper = new Int32Array(new SharedArrayBuffer(4));
  for (let waitedMs = 0; waitedMs < silentMsMax; waitedMs += lookMs) {
    Atomics.wait(sleeper, 0, 0, lookMs);
    if (statSync(path, { throwIfNoEntry: false })?.mtimeMs !== before) return true;
  }
  return false;
}

/** The process's start time: the 22nd field of /proc/PID/stat. Empty if there is no such file. */
function processStart(pid: number): string {
  const stat = readText(`/proc/${pid}/stat`);
  return stat === null ? "" : (stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19] ?? "");
}

/** Returns a text that all processes of this container have in common until the machine restarts. A process id has a meaning only among them. */
function ownPlace(): string {
  const boot = (readText("/proc/sys/kernel/random/boot_id") ?? "").trim();
  let container: string;
  try {
    container = readlinkSync("/proc/self/ns/pid");
  } catch {
    container = hostname();
  }
  return `${boot}/${container}`.replaceAll(/\s/g, "");
}

/**
 * Renames the stale file before deleting it. Otherwise two processes could both find it stale, and the slower one would delete the new file of the faster
 * one.
 */
function removeStale(path: string, expected: string): void {
  const aside = `${path}.${process.pid}`;
  try {
    renameSync(path, aside);
  } catch {
    return;
  }
  if (readText(aside) !== expected) {
    try {
      linkSync(aside, path);
    } catch {
      // The lock file was renamed although it belongs to another process, and it cannot be put back: a third process has created a new one meanwhile. The owner
      // of the renamed file notices that when it releases the lock.
    }
  }
  unlinkSync(aside);
}

function isHeldBySystem(path: string): boolean {
  const locks = readText("/proc/locks");
  if (locks === null || locks === "") return false;
  const { ino } = statSync(path);
  return locks.split("\n").some((line) => line.split(/\s+/)[5]?.endsWith(`:${ino}`));
}
