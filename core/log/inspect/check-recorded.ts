// Compares a directory with what its broker has recorded about it. A scan cannot see a missing segment, or one that ends
// early between two batches.
import { type Disk, DiskError } from "../../base/index.ts";
import { type DirectoryInventory, validInventory } from "../directories/directory-inventory.ts";
import { decodeCleanShutdown } from "../files/checkpoint-files.ts";
import { damageFileName, directoryFile, fileSuffix, offsetFileName } from "../files/file-names.ts";
import { readIfThere, readSealed } from "../files/sealed-file.ts";
import type { DamagedRange } from "../segment/holes.ts";
import type { Findings } from "./finding.ts";

const recordsOf = (start: number, end: number): string => `the records of offsets ${start} to ${end - 1}`;

function recorded<Content>(disk: Disk, path: string, found: Findings): Content | null {
  try {
    const content = readSealed<Content>(disk, path);
    if (content === null && disk.status(path) !== null)
      found.add("mendable", path, null, "its checksum is wrong; a start continues without it");
    return content;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    found.add("damage", path, null, `it cannot be read: ${error.code}`);
    return null;
  }
}

/** Only for a directory with a clean-shutdown file. After a crash, the inventory may be outdated. */
export function checkInventory(disk: Disk, directory: string, found: Findings): void {
  const path = `${directory}/${directoryFile.inventory}`;
  const inventory = recorded<DirectoryInventory>(disk, path, found);
  if (inventory === null) return;
  const epoch = decodeCleanShutdown(readIfThere(disk, `${directory}/${directoryFile.cleanShutdown}`));
  for (const [folder, { endOffset, segments, stop }] of validInventory(inventory, epoch)) {
    if (stop === undefined) continue;
    for (const [index, [baseOffset, sizeBytes]] of segments.entries()) {
      const name = `${folder}/${offsetFileName(baseOffset, fileSuffix.log)}`;
      const foundBytes = disk.status(`${directory}/${name}`)?.sizeBytes ?? 0;
      const end = segments[index + 1]?.[0] ?? endOffset;
      if (foundBytes >= sizeBytes || end <= stop.logStartOffset) continue;
      const lost = `${foundBytes === 0 ? "" : "some of "}${recordsOf(baseOffset, end)}`;
      found.add("damage", path, null, `the stop left ${sizeBytes} bytes in ${name}, but ${foundBytes} are there`, lost);
    }
  }
}

/** Reports the ranges that the broker knew to be missing. A scan finds the other kinds of damage again. */
export function checkKnownDamage(disk: Disk, folder: string, found: Findings): void {
  const path = `${folder}/${damageFileName}`;
  const ranges = recorded<{ readonly ranges: readonly DamagedRange[] }>(disk, path, found)?.ranges ?? [];
  for (const { cause, endOffset, startOffset } of ranges)
    if (cause === "missing")
      found.add(
        "damage",
        path,
        null,
        "the broker has found a segment too short or missing",
        recordsOf(startOffset, endOffset),
      );
}
