import { MemoryDisk } from "@blumfeld/host/disk";
import { DesktopDisk } from "@blumfeld/testing/support/log/desktop-disk.ts";
import { expect, test } from "vitest";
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
