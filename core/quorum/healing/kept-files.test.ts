import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { mebibyte } from "../../base/index.ts";
import { keepCopy, keepCopyAsync, keptFiles, moveAside, readWhole, removeExpired } from "./kept-files.ts";

test("copies of one moment do not overwrite each other, and each stays for a week", async () => {
  const disk = new MemoryDisk();
  const at = (nowMs: number) => ({ disk, clock: { wallMs: () => nowMs, monotonicMs: () => nowMs } });
  const bytes = Buffer.alloc(mebibyte + 5, "abcdefg");
  disk.makeDirectory("/log");
  for (const name of ["a.log", "b.log"]) disk.writeFileAtomic(`/log/${name}`, bytes);
  keepCopy(at(5.5), "/log/a.log");
  await keepCopyAsync(at(5), "/log/a.log");
  moveAside(at(5), "/log/a.log");
  const kept = [5, 6, 7].map((timeMs) => ({ path: `/log/a.log.${timeMs}.damaged`, original: "a.log", timeMs }));
  expect([keptFiles(disk, "/log"), disk.status("/log/a.log")]).toEqual([kept, null]);
  expect(kept.every(({ path }) => readWhole(disk, path).equals(bytes))).toBe(true);
  await removeExpired(at(7 * 86_400_000 + 6), "/log");
  expect(keptFiles(disk, "/log")).toEqual(kept.slice(1));
});
