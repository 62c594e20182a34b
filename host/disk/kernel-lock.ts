// A lock on a whole file, held by the operating system and released when the process ends, across containers and hosts. This lock and the one that Java's
// FileChannel.tryLock takes exclude each other. On macOS and Windows, opening the file takes the lock. On Linux Node.js has no call for it, so the optional
// package koffi calls fcntl.
// The lock belongs to the descriptor, not to the process: two brokers in one process exclude each other, and other uses of the file do not release it.

import { closeSync, constants, fstatSync, openSync, statSync } from "node:fs";
import { endianness } from "node:os";
import { requireInstalled } from "@blumfeld/core/base";
import { fileRulesOf, type OpenLock } from "../system/file-rules.ts";
import { block, pausesMs } from "./refused-rename.ts";

/**
 * The descriptor that now has the lock, or why there is none. "held": another descriptor has the lock. "unsupported": the system, the file system or this
 * installation has no such lock.
 */
export type KernelLockOutcome = { readonly descriptor: number } | "held" | "unsupported";

const packageName = "koffi";
/**
 * Constants for fcntl on Linux with 64-bit addresses: F_OFD_GETLK, F_OFD_SETLK, F_WRLCK, sizeof(struct flock), and the position of the process id in that
 * structure.
 */
const getLockCommand = 36;
const setLockCommand = 37;
const writeLock = 1;
const flockBytes = 32;
const flockPidAt = 24;

interface LinuxLocks {
  set(descriptor: number): "taken" | "held" | "unsupported";
  /** The id of the process whose lock prevents `descriptor` from getting one; 0 if there is none, or if it is unknown. */
  holderPid(descriptor: number): number;
}

let linuxLocks: LinuxLocks | null = null;

/** Takes the system's lock on the file at `path`, which is created if it is missing. Throws the system's error if the file cannot be opened. */
export function takeKernelLock(path: string, mayWait = false): KernelLockOutcome {
  const { openLock } = fileRulesOf();
  if (openLock?.isMandatory) return takeMandatoryLock(path, openLock, mayWait);
  for (;;) {
    const descriptor = openLock === null ? openAndLock(path) : openLocked(path, openLock);
    if (typeof descriptor !== "number") return descriptor;
    // The previous holder may have removed the file after it was opened here. This lock is then on a file that no other process finds, so try again with the
    // new file.
    if (statSync(path, { throwIfNoEntry: false })?.ino === fstatSync(descriptor).ino) return { descriptor };
    closeSync(descriptor);
  }
}

/**
 * The id of the process that holds the lock; 0 if there is none, or if it is unknown. Asks the system, because Java's Kafka does not write its id into the
 * file.
 */
export function kernelLockPid(path: string): number {
  linuxLocks ??= loadLinuxLocks();
  if (linuxLocks === null) return 0;
  const descriptor = openSync(path, "r+");
  try {
    return linuxLocks.holderPid(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function takeMandatoryLock(path: string, lock: OpenLock, mayWait: boolean): KernelLockOutcome {
  let descriptor = openLocked(path, lock);
  // A virus scanner that reads the file looks like a holder for a moment.
  for (const pauseMs of mayWait ? pausesMs : []) {
    if (descriptor !== "held") break;
    block(pauseMs);
    descriptor = openLocked(path, lock);
  }
  if (typeof descriptor !== "number") return descriptor;
  // A runtime or a file system that ignores the flag would let everybody have the lock.
  const second = openLocked(path, lock);
  if (typeof second !== "number") return { descriptor };
  closeSync(second);
  closeSync(descriptor);
  return "unsupported";
}

function openLocked(path: string, { flags, heldCode }: OpenLock): number | "held" | "unsupported" {
  try {
    return openSync(path, constants.O_RDWR | constants.O_CREAT | flags, 0o644);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === heldCode) return "held";
    if (code === "ENOTSUP" || code === "EOPNOTSUPP") return "unsupported";
    throw error;
  }
}

function openAndLock(path: string): number | "held" | "unsupported" {
  linuxLocks ??= loadLinuxLocks();
  if (linuxLocks === null) return "unsupported";
  const descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o644);
  const outcome = linuxLocks.set(descriptor);
  if (outcome === "taken") return descriptor;
  closeSync(descriptor);
  return outcome;
}

interface Koffi {
  load(path: null): { func(definition: string): (descriptor: number, command: number, lock: Buffer) => number };
  errno(): number;
  readonly os: { readonly errno: Readonly<Record<string, number>> };
}

function loadLinuxLocks(): LinuxLocks | null {
  const is64Bit = ["x64", "arm64", "riscv64", "loong64", "ppc64"].includes(process.arch);
  if (process.platform !== "linux" || !is64Bit || endianness() !== "LE") return null;
  let koffi: Koffi;
  let fcntl: ReturnType<ReturnType<Koffi["load"]>["func"]>;
  try {
    koffi = requireInstalled(packageName) as Koffi;
    fcntl = koffi.load(null).func("int fcntl(int descriptor, int command, void *lock)");
  } catch {
    return null;
  }
  // The structure for a lock on the whole file: its offset and length are 0, which means from the first byte to the end, even if the file grows.
  const wholeFile = (): Buffer => {
    const lock = Buffer.alloc(flockBytes);
    lock.writeInt16LE(writeLock, 0);
    return lock;
  };
  return {
    set(descriptor) {
      if (fcntl(descriptor, setLockCommand, wholeFile()) === 0) return "taken";
      const { EACCES, EAGAIN } = koffi.os.errno;
      return [EACCES, EAGAIN].includes(koffi.errno()) ? "held" : "unsupported";
    },
    holderPid(descriptor) {
      const lock = wholeFile();
      const isAnswered = fcntl(descriptor, getLockCommand, lock) === 0 && lock.readInt16LE(0) === writeLock;
      return isAnswered ? Math.max(lock.readInt32LE(flockPidAt), 0) : 0;
    },
  };
}
