import { tmpdir } from "node:os";
import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { followMovedNode } from "./moved-node.ts";

const own = "/new/node-1/data";
const old = "/old/node-1/data";
const file = "/new/node-1/server.properties";
const lastPathFile = "/new/node-1/last-path";
const textWith = (path: string): string => `# my note\nlog.dirs=${path}\nnode.id=1\n`;

/** `other` is the log.dirs of the server.properties in the other place, if that place exists. */
function diskWith(stored: string, lastPath: string | null, other: string | null): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(`${own}/meta.properties`);
  disk.writeFileAtomic(file, Buffer.from(textWith(stored)));
  if (lastPath !== null) disk.writeFileAtomic(lastPathFile, Buffer.from(lastPath));
  if (other === null) return disk;
  disk.makeDirectory(old);
  disk.writeFileAtomic("/old/node-1/server.properties", Buffer.from(textWith(other)));
  return disk;
}

test.each([
  ["moved", old, old, null, own],
  ["copied", old, old, old, own],
  ["left in place", own, null, null, own],
  ["given a copy on another disk", old, own, old, old],
  ["given a copy on another disk under an earlier release", old, null, own, old],
  ["given a disk that is not mounted", old, own, null, old],
  ["given another name", "/big/logs", null, null, "/big/logs"],
  ["given two disks", `/big,${old}`, null, null, `/big,${old}`],
])("log.dirs of a node that was %s", (_, stored, lastPath, other, expected) => {
  const disk = diskWith(stored, lastPath, other);
  expect(followMovedNode(disk, file, own)).toBe(stored === expected ? null : stored);
  expect(String(disk.readFile(file))).toBe(textWith(expected));
  expect(String(disk.readFile(lastPathFile))).toBe(own);
});

test.each([null, old])("without a recorded path, the user decides which data counts (%#)", (other) => {
  expect(() => followMovedNode(diskWith(old, null, other), file, own)).toThrow(`${old}, but the node also has data`);
});

test("a start by another path to the same folder does not hide a later move", () => {
  const stored = tmpdir().replaceAll("\\", "/");
  const disk = diskWith(stored, null, null);
  expect(followMovedNode(disk, file, `${stored}/.`)).toBeNull();
  expect(followMovedNode(disk, file, own)).toBe(stored);
});
