import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test, vi } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import { FolderStore } from "./folder-store.ts";

test(
  "a file is synced before it gets its name, and each new name is synced in its folder",
  withFakes(async () => {
    const disk = new MemoryDisk();
    const folder = new FolderStore(disk, "/backup");
    const steps: string[] = [];
    const open = disk.openAsync.bind(disk);
    vi.spyOn(disk, "syncDirectoryAsync").mockImplementation(async (path) => void steps.push(path));
    vi.spyOn(disk, "openAsync").mockImplementation(async (path, mode) => {
      const file = await open(path, mode);
      return Object.assign(file, {
        syncAsync: async () => void steps.push(path),
        close: () => void steps.push("close"),
      });
    });
    await folder.create("a/file", [Buffer.from("abc")]);
    await folder.create("a/empty", []);
    expect(steps).toEqual(["/", "/backup", "/backup/draft.tmp", "close", "/backup/a", "close", "/backup/a"]);
    disk.open("/backup/draft.tmp", "create").close();
    expect([await folder.create("a/next", [Buffer.of(1)]), [...(await folder.sizes("a"))].join(" ")]).toEqual([
      true,
      "empty,0 file,3 next,1",
    ]);
    const memories = [2, 3].map((size) => Buffer.alloc(size, "-"));
    for (const memory of memories) expect(String(await folder.read("a/file", undefined, memory))).toBe("abc");
    expect(memories.join()).toBe("--,abc");
  }),
);
