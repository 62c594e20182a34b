// Files and folders that other users must not read. Windows ignores modes, so there icacls sets the access list.
import { execFileSync } from "node:child_process";
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, statSync, writeFileSync } from "node:fs";
import { resolve, win32 } from "node:path";
import { RecentMap } from "@blumfeld/core/base";
import { fileRulesOf } from "../system/file-rules.ts";

/** Security identifiers are used because the names of accounts depend on the system's language. */
const sids = { system: "S-1-5-18", administrators: "S-1-5-32-544", owner: "S-1-3-4" };
const programMsMax = 30_000;
/** The identities of the folders that were handled, by path. Some callers ask at every checkpoint. */
const handledFolders = new RecentMap<string, string>(1024);
let userSid: string | undefined;

/** Creates the folder and its parents if they are missing. */
export function makePrivateFolder(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  restrictAccessList(path);
}

/** A new file is restricted before it gets its text. An existing one keeps its permissions. */
export function writePrivateFile(path: string, text: string, { flag = "w", flush = false } = {}): void {
  const isNew = !existsSync(path);
  const file = openSync(path, flag, 0o600);
  try {
    if (isNew) restrictAccessList(path);
    writeFileSync(file, text);
    if (flush) fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Removes inherited access on a system without modes. A failure is a warning, because some disks have no such lists. */
export function restrictAccessList(path: string): void {
  if (fileRulesOf().hasModes) return;
  try {
    const status = statSync(path);
    if (status.isDirectory()) {
      const identity = `${status.ino} ${status.birthtimeMs}`;
      if (handledFolders.get(path) === identity) return;
      handledFolders.set(path, identity);
    }
    // The owner is only the second choice: what an elevated process creates belongs to the administrators.
    userSid ??= /"(S-1-[\d-]+)"/.exec(run("whoami.exe", ["/user", "/fo", "csv", "/nh"]))?.[1] ?? sids.owner;
    const rights = status.isDirectory() ? "(OI)(CI)F" : "F";
    const grants = [userSid, sids.system, sids.administrators].map((sid) => `*${sid}:${rights}`);
    run("icacls.exe", [resolve(path), "/inheritance:r", "/grant:r", ...grants]);
  } catch (error) {
    process.emitWarning(
      `other users may be able to read ${path}: ${(error as Error).message.trim()}; keep it on an NTFS disk, in your user's folder`,
    );
  }
}

function run(program: string, words: readonly string[]): string {
  const file = win32.join(process.env.SystemRoot ?? "C:\\Windows", "System32", program);
  return execFileSync(file, words, { encoding: "utf8", stdio: "pipe", timeout: programMsMax, windowsHide: true });
}
