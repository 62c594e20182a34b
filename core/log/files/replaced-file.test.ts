import { FaultyDisk } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { ReplacedFile } from "./replaced-file.ts";

const path = "/data/checkpoint";

/** A file with the content "old". `before` is called while an operation waits for the thread pool. */
function setUp(before: (operation: string) => void = () => {}) {
  const disk = new FaultyDisk({ later: async (operation) => before(operation) });
  disk.makeDirectory("/data");
  disk.writeFileAtomic(path, Buffer.from("old"));
  const found = () => [disk.readFile(path).toString(), disk.listDirectory("/data").length];
  return { disk, file: new ReplacedFile(disk), found };
}

test("replacements take effect in the order of their calls, also after one has failed", async () => {
  const { disk, file, found } = setUp();
  disk.failNext("sync", /tmp$/, "EIO");
  const calls = ["a long one", "two", "3"].map((text) => file.replaceAsync(path, Buffer.from(text)));
  expect((await Promise.allSettled(calls)).map(({ status }) => status)).toEqual(["rejected", "fulfilled", "fulfilled"]);
  expect([found(), file.overtake()]).toEqual([["3", 1], false]);
});

test.each(["open", "write", "sync", "rename"])("a synchronous write during the %s is not undone", async (step) => {
  const { disk, file, found } = setUp((operation) => {
    if (operation !== step) return;
    expect(file.overtake()).toBe(true);
    disk.writeFileAtomic(path, Buffer.from("newest"));
  });
  const calls = ["older", "queued"].map((text) => file.replaceAsync(path, Buffer.from(text)));
  expect([await Promise.all(calls), found()]).toEqual([
    [false, false],
    ["newest", 1],
  ]);
});

test("a missing folder is an error only while the replacement is wanted", async () => {
  let isWanted = true;
  const { disk, file } = setUp((operation) => {
    if (operation !== "rename") return;
    disk.rename("/data", "/deleted");
    isWanted = false;
  });
  expect(await file.replaceAsync(path, Buffer.from("new"), () => isWanted)).toBe(false);
  await expect(file.replaceAsync(path, Buffer.from("new"))).rejects.toMatchObject({ code: "ENOENT" });
});
