// The exclusive lock file of a log directory, Kafka's `.lock`. Uses a lock of the operating system where there is one (kernel-lock.ts). The file also describes
// its holder, for error messages and for processes that cannot use the system's lock. Such a process decides by these fields whether the holder is alive:
//
//   process id, start time of that process, the boot and container where the id is valid, "kernel" if the holder has the system's lock, "asked"
//
// A process id means nothing in another container, so the holder also shows that it is alive (lock-liveness.ts).

import {
  closeSync,
  ftruncateSync,
  linkSync,
  readFile,
  readlinkSync,
  renameSync,
  statSync,
  truncate,
  unlinkSync,
  utimes,
  writeFileSync,
  writeSync,
} from "node:fs";
import { hostname } from "node:os";
import type { DiskLock } from "@blumfeld/core/base";
import { fileRulesOf } from "../system/file-rules.ts";
import { diskFailure } from "./disk-failure.ts";
import { kernelLockPid, takeKernelLock } from "./kernel-lock.ts";
import { isTouched, question, readText, respondsToQuestion, signEveryMs } from "./lock-liveness.ts";

/** The locks of this process by path, each with its sign of life. The holder's process id alone could not distinguish two brokers in one process. */
const heldHere = new Map<string, () => void>();
/** One timer serves all of them, so that many locks wake an idle process no more often than one. */
let signing: NodeJS.Timeout | undefined;

/** How long a holder whose process id is in use may be silent, for example after Ctrl+Z or in a debugger. */
const suspendedMsMax = 600_000;

interface Holder {
  readonly pid: number;
  readonly start: string;
  /**
   * The boot and the container in which the lock's holder runs (see `ownPlace`). The holder's process id means something only there. Empty in lock files of
   * earlier versions.
   */
  readonly place: string;
  readonly hasKernelLock: boolean;
  /** How the holder shows that it is alive. Earlier versions with the system's lock touch the file, or give no sign. */
  readonly sign: "touched" | "asked" | "none";
}

/**
 * Takes the exclusive lock file at `path`; null if another process holds it. `silentMs`: see `Disk.lock`. A `signature` is
 * a word that stays in the file until the next holder takes it, even if that is of a version without signatures.
 */
export function takeLock(path: string, silentMs?: number, signature?: string): DiskLock | null {
  const signed = signature === undefined ? "" : `${signature}\n`;
  if (heldHere.has(path)) return null;
  try {
    const kernel = takeKernelLock(path, silentMs === undefined);
    if (kernel === "held") return null;
    if (kernel === "unsupported") return takeByText(path, signed, silentMs);
    const { descriptor } = kernel;
    const own = ownText(true) + signed;
    try {
      const holder = holderOf(readText(descriptor) ?? "");
      if (holder !== null && !holder.hasKernelLock && isAlive(path, holder, silentMs)) {
        closeSync(descriptor);
        return null;
      }
      ftruncateSync(descriptor, 0);
      writeSync(descriptor, own, 0);
    } catch (error) {
      // Otherwise the next attempt would find the lock held, even after a full disk has got room.
      closeSync(descriptor);
      throw error;
    }
    return held(
      path,
      () => respond(path, own),
      () => {
        // When the lock is released, its file is not deleted, as in Kafka: otherwise one process could lock the old file and another a new one.
        if (signed !== "") writeSync(descriptor, signed, 0);
        ftruncateSync(descriptor, signed.length);
        closeSync(descriptor);
      },
    );
  } catch (error) {
    throw diskFailure(error, path, "lock");
  }
}

/** Whether the lock's present or last holder has given this signature. */
export const isLockSigned = (path: string, signature: string): boolean =>
  readText(path)?.split("\n").includes(signature) === true;

/** The holder of the lock file, for an error message; null if the file does not name it. */
export function lockHolder(path: string): string | null {
  if (heldHere.has(path)) return "this process";
  const holder = holderOf(readText(path) ?? "");
  if (holder === null) {
    const pid = readText(path) === null ? 0 : kernelLockPid(path);
    return pid === 0 ? null : `process ${pid}`;
  }
  const isElsewhere = holder.place !== "" && holder.place !== ownPlace();
  return `process ${holder.pid}${isElsewhere ? " of another container or machine" : ""}`;
}

function held(path: string, sign: () => void, free: () => void): DiskLock {
  if (heldHere.size === 0) signing = setInterval(signAll, signEveryMs).unref();
  heldHere.set(path, sign);
  let isReleased = false;
  return {
    release(): void {
      if (isReleased) return;
      isReleased = true;
      heldHere.delete(path);
      if (heldHere.size === 0) clearInterval(signing);
      free();
    },
  };
}

function takeByText(path: string, signed: string, silentMs?: number): DiskLock | null {
  const own = ownText(false) + signed;
  for (let attempt = 0; attempt < 3; attempt++) {
    if (writeNew(path, own)) {
      return held(
        path,
        () => touch(path, own),
        () => {
          if (!readText(path)?.startsWith(own)) return;
          if (signed === "") unlinkSync(path);
          else writeFileSync(path, signed);
        },
      );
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

function signAll(): void {
  for (const sign of heldHere.values()) sign();
}

/** Throws from the timer if the lock is lost. That ends the process, because two writers would damage the data. */
function touch(path: string, own: string): void {
  const text = readText(path) ?? "";
  const other = text.startsWith(own) ? null : holderOf(text);
  if (other !== null)
    throw new Error(`process ${other.pid} has taken over the lock ${path}; stop it before you start this one again`);
  const now = new Date();
  // Errors are ignored here: if the device fails, the next write of records fails too and reports it.
  utimes(path, now, now, () => {});
}

/** Removes another process's question. Opens the file anew, because a network file system may cache an open one. */
function respond(path: string, own: string): void {
  if (fileRulesOf().openLock?.isMandatory) return;
  readFile(path, "latin1", (error, text) => {
    // Errors are ignored for the same reason as in `touch`.
    if (error === null && text.startsWith(own + question) && heldHere.has(path)) truncate(path, own.length, () => {});
  });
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

function ownText(hasKernelLock: boolean): string {
  return `${process.pid} ${processStart(process.pid)} ${ownPlace()}${hasKernelLock ? " kernel asked" : ""}\n`;
}

function holderOf(text: string): Holder | null {
  const [pidText, start = "", place = "", mark, word] = text.split("\n")[0]!.trim().split(" ");
  const pid = Number(pidText);
  if (!Number.isSafeInteger(pid) || pid <= 0) return null;
  const hasKernelLock = mark === "kernel";
  const named = word === "touched" || word === "asked" ? word : "none";
  return { pid, start, place, hasKernelLock, sign: hasKernelLock ? named : "touched" };
}

function isAlive(path: string, { pid, place, sign, start }: Holder, silentMs?: number): boolean {
  const givesSign = (withinMs = silentMs): boolean =>
    sign === "none" || (sign === "asked" ? respondsToQuestion : isTouched)(path, withinMs);
  // If the lock's holder runs in another container, or ran before the machine's last boot, its process id means nothing here.
  if (place !== "" && place !== ownPlace()) return givesSign();
  // `heldHere` has only the locks that this thread holds, by the paths that were given. So the holder is this process if it has the same start time. Otherwise
  // it was an earlier process with the same id: containers reuse ids.
  if (pid === process.pid) return start !== "" && start === processStart(pid);
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as { code?: string }).code === "ESRCH") return false;
  }
  const startNow = processStart(pid);
  if (start !== "" && startNow !== "") return start === startNow;
  // Only Linux tells the start time. Elsewhere, the id may belong to another program by now.
  return place === "" || givesSign(suspendedMsMax) || givesSign();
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
  if (readText(aside)?.replaceAll(question, "") !== expected.replaceAll(question, "")) {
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
