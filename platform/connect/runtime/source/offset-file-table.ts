// Keeps the offsets of a standalone worker in a file, which is written again at each change. After a crash the file has either the old or the new offsets.
import type { ProducerRecord } from "@blumfeld/client";
import { type Disk, DiskError } from "@blumfeld/core/base";
import { decodeOffsetFile, encodeOffsetFile } from "../../topics/offset-file.ts";
import type { OffsetRecord, OffsetTable } from "./offset-store.ts";

const fileBytesMax = 1024 * 1024 * 1024;

/**
 * Opens the file in which a worker without a group stores the offsets of its sources, and calls `onRecord` for each of them. Throws a TypeError if the file
 * exists and has another format.
 */
export function openOffsetFile(disk: Disk, path: string, onRecord: (record: OffsetRecord) => void): OffsetTable {
  const rows = readRows(disk, path);
  for (const [key, value] of rows) onRecord(recordOf(key, value));
  return {
    write: async (records) => {
      for (const record of records) {
        const [key, value] = [decodePart(record.key), decodePart(record.value)];
        if (key === null) throw new TypeError("an offset needs a key");
        rows.set(key, value);
        onRecord(recordOf(key, value));
      }
      disk.writeFileAtomic(path, encodeOffsetFile(rows));
    },
    readToEnd: async () => {},
    close: async () => {},
  };
}

function readRows(disk: Disk, path: string): Map<string, string | null> {
  try {
    const file = disk.readFile(path, fileBytesMax);
    return file.length === 0 ? new Map() : decodeOffsetFile(file);
  } catch (error) {
    if (error instanceof DiskError && error.code === "ENOENT") return new Map();
    throw error;
  }
}

const recordOf = (key: string, value: string | null): OffsetRecord => ({ keyText: () => key, valueText: () => value });

function decodePart(part: ProducerRecord["key"]): string | null {
  if (part === null || part === undefined) return null;
  return typeof part === "string" ? part : Buffer.from(part as Uint8Array).toString();
}
