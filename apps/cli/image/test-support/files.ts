// What the image's tests mount into their imagined container.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { ContainerDisk } from "../image-volumes.ts";

/** The beginnings of JAAS entries. */
export const plain = "org.apache.kafka.common.security.plain.PlainLoginModule required";
export const scram = "org.apache.kafka.common.security.scram.ScramLoginModule required";

/** A folder with these files, which is removed after the test. */
export function newFolder(files: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-image-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

export const fileWith = (text: string): string => join(newFolder({ file: text }), "file");

export interface DiskEntry {
  /** The image itself is on the device 0. */
  readonly dev?: number;
  readonly uid?: number;
  /** The error with which writing fails. */
  readonly code?: string;
}

/** A disk with these paths, as the user 1000 sees it. */
export function diskWith(paths: Readonly<Record<string, DiskEntry>> = {}): ContainerDisk {
  const entries: Record<string, DiskEntry> = { "/": {}, "/var/lib": {}, ...paths };
  return {
    uid: 1000,
    exists: (path) => path in entries,
    stat: (path) => ({ dev: entries[path]!.dev ?? 0, uid: entries[path]!.uid ?? 0 }),
    access(path) {
      const { code } = entries[path]!;
      if (code !== undefined) throw Object.assign(new Error(code), { code });
    },
  };
}
