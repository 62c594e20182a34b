import { DiskError } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { useFileRules } from "@blumfeld/testing/support/file-rules.ts";
import { DesktopDisk } from "@blumfeld/testing/support/log/desktop-disk.ts";
import { expect, test, vi } from "vitest";
import { StateDirectory } from "./state-directory.ts";

async function openAll(disk: MemoryDisk, ...stores: string[]): Promise<void> {
  const directory = new StateDirectory("/state", "app", disk);
  directory.claim();
  // A lock in memory leaves no file.
  disk.writeFileAtomic("/state/app/.lock", Buffer.alloc(0));
  for (const store of stores) await directory.open("0_0", store, "disk", false).close();
}

test("stores whose names differ in case are refused only where they would share their files", async () => {
  await openAll(new MemoryDisk(), "Totals", "TOTALS");
  await openAll(DesktopDisk.create(), "Totals", "Totals", "others");
  await expect(openAll(DesktopDisk.create(), "Totals", "TOTALS")).rejects.toThrow("Totals and TOTALS would share");
});

test("applications whose ids differ in case are refused only where they would share a folder", async () => {
  const claimAll = (disk: MemoryDisk, ...ids: string[]): void => {
    for (const id of ids) {
      const directory = new StateDirectory("/state", id, disk);
      directory.claim();
      directory.close();
    }
  };
  claimAll(new MemoryDisk(), "shop", "SHOP", "Shop");
  const disk = DesktopDisk.create();
  claimAll(disk, "Other", "Shop", "Shop");
  expect(() => claimAll(disk, "shop")).toThrow("Shop and shop would share");
  await expect(new StateDirectory("/state", "SHOP", disk).removeAll()).rejects.toThrow("Shop and SHOP would share");
});

test("a store does not get the files of an earlier run's store whose name differs in case", async () => {
  const disk = DesktopDisk.create();
  const run = async (store: string): Promise<void> => {
    const directory = new StateDirectory("/state", "app", disk);
    try {
      await directory.open("0_0", store, "disk", false).close();
    } finally {
      directory.close();
    }
  };
  await run("Totals");
  await expect(run("totals")).rejects.toThrow("Totals and totals would share");
  await disk.removeAsync("/state/app/0_0/Totals");
  await run("totals");
  await expect(run("Totals")).rejects.toThrow("totals and Totals would share");
});

test("a store may have the name of the task's own file", async () => {
  const directory = new StateDirectory("/state", "app", new MemoryDisk());
  await directory.open("0_0", "last-used", "disk", false).close();
  directory.markComplete("0_0", 7);
  expect(directory.lastUsedMs("0_0")).toBe(7);
});

test.each([
  [true, "EPERM", undefined],
  [true, "EIO", "EIO"],
  [false, "EPERM", "EPERM"],
])("unused state stays for the next clean-up if its rename fails (%#)", async (pinsOpenFiles, code, thrown) => {
  useFileRules({ pinsOpenFiles });
  const disk = new MemoryDisk();
  const directory = new StateDirectory("/state", "app", disk);
  await directory.open("0_0", "totals", "disk", false).close();
  directory.markComplete("0_0", 7);
  vi.spyOn(disk, "rename").mockImplementationOnce((path) => {
    throw new DiskError(code, path, "rename");
  });
  const cleanUp = () => directory.removeUnused(() => false, Number.POSITIVE_INFINITY).catch((error) => error.code);
  expect([await cleanUp(), directory.lastUsedMs("0_0")]).toEqual([thrown, 7]);
  expect([await cleanUp(), directory.lastUsedMs("0_0")]).toEqual([undefined, null]);
});
