// Reads and creates small files with secrets, such as keys. They are read at each use, so that a replaced file takes effect without a restart.

import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  linkSync,
  openSync,
  readSync,
  realpathSync,
  rmSync,
  statSync,
} from "node:fs";
import { dirname } from "node:path";
import { mebibyte } from "@blumfeld/core/base";
import { FileDisk, writePrivateFile } from "../disk/index.ts";
import { renameFile } from "../disk/refused-rename.ts";

/** The largest file that is read. No key file is larger than this. */
const secretFileBytesMax = mebibyte;

/** Reads the file as text. Throws the system's error, or an error if the file is larger than `secretFileBytesMax`. */
export function readSecretFile(path: string): string {
  const file = openSync(path, "r");
  try {
    const buffer = Buffer.alloc(secretFileBytesMax + 1);
    let length = 0;
    for (let read = -1; read !== 0 && length < buffer.length; length += read)
      read = readSync(file, buffer, length, buffer.length - length, null);
    if (length > secretFileBytesMax) throw new Error(`${path} is larger than ${secretFileBytesMax} bytes`);
    return buffer.toString("utf8", 0, length);
  } finally {
    closeSync(file);
  }
}

/** Creates a file that only its owner can read, unless it exists. No reader ever sees a part of it, even after a crash. */
export function createSecretFile(path: string, text: string): void {
  const draft = `${path}.${process.pid}.tmp`;
  try {
    writePrivateFile(draft, text, { flush: true });
    linkSync(draft, path);
    new FileDisk().syncDirectory(dirname(path));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  } finally {
    rmSync(draft, { force: true });
  }
}

/**
 * Like `createSecretFile`, but replaces an existing file, which keeps its owner and mode. A new one belongs to the owner
 * of its folder, so that a service can read what root has written for it.
 */
export function replaceSecretFile(path: string, text: string): void {
  const isNew = !existsSync(path);
  const file = isNew ? path : realpathSync(path);
  const { gid, mode, uid } = statSync(isNew ? dirname(file) : file);
  const draft = `${file}.${process.pid}.tmp`;
  try {
    writePrivateFile(draft, text, { flush: true });
    if (process.getuid?.() === 0) chownSync(draft, uid, gid);
    if (!isNew) chmodSync(draft, mode);
    renameFile(draft, file);
    new FileDisk().syncDirectory(dirname(file));
  } finally {
    rmSync(draft, { force: true });
  }
}
