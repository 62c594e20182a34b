import { bytesSource } from "@blumfeld/core/tiering";
import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { DirectoryStorage } from "./directory-storage.ts";

test("nothing is written into a bare mount point, and writing resumes when the share is back", async () => {
  let mount = "share";
  const disk = Object.assign(new MemoryDisk(), {
    identityOf: () => ({ ids: ["id"] as const, createdMs: null, mount }),
  });
  const storage = new DirectoryStorage(disk, "/mnt/bucket");
  const put = (key: string) => storage.put(key, bytesSource(Buffer.from(key)));
  await put("topic/one");

  mount = "root";
  disk.rename("/mnt/bucket", "/hidden");
  await expect(put("topic/two")).rejects.toThrow("mount its volume again");
  disk.makeDirectory("/mnt/bucket");
  await expect(put("topic/two")).rejects.toThrow("mount its volume again");
  expect(disk.listDirectory("/mnt/bucket")).toEqual([]);

  mount = "share, mounted again";
  disk.rename("/hidden/topic", "/mnt/bucket/topic");
  await put("topic/two");
  expect(disk.listDirectory("/mnt/bucket/topic")).toHaveLength(2);
});
