import { bytesSource } from "@blumfeld/core/tiering";
import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { FaultyDisk } from "../simulated/index.ts";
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

test("a topic with the longest name is stored and listed under its key", async () => {
  const storage = new DirectoryStorage(new FaultyDisk(), "/bucket");
  const folder = `${"t".repeat(249)}-${"i".repeat(22)}/0/`;
  await storage.put(`${folder}one`, bytesSource(Buffer.from("1")));
  const keys: string[] = [];
  for await (const { key } of storage.list(folder)) keys.push(key);
  expect([keys, String(await storage.readWhole(keys[0]!, 1))]).toEqual([[`${folder}one`], "1"]);
});
