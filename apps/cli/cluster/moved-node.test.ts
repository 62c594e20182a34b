import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { followMovedNode } from "./moved-node.ts";

const own = "/new/node-1/data";
const old = "/old/node-1/data";
const meta = `${own}/meta.properties`;

test.each([
  ["moved", old, [meta], own],
  ["copied", old, [meta, old, "/old/node-1/server.properties"], own],
  ["left in place", own, [meta], own],
  ["given another disk", old, [meta, old], old],
  ["given a disk that is not mounted", old, [], old],
  ["given another name", "/big/logs", [meta], "/big/logs"],
  ["given two disks", `/big,${old}`, [meta], `/big,${old}`],
])("log.dirs of a node that was %s", (_, stored, paths, expected) => {
  const disk = new MemoryDisk();
  for (const path of [own, ...paths]) disk.makeDirectory(path);
  const file = "/new/node-1/server.properties";
  const textWith = (path: string): string => `# my note\nlog.dirs=${path}\nnode.id=1\n`;
  disk.writeFileAtomic(file, Buffer.from(textWith(stored)));
  expect(followMovedNode(disk, file, own)).toBe(stored === expected ? null : stored);
  expect(String(disk.readFile(file))).toBe(textWith(expected));
});
