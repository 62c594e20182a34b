import { FaultyDisk } from "@blumfeld/host/simulated";
import { fileRulesOf } from "@blumfeld/host/system";
import { expect, test } from "vitest";
import { type FolderDisk, partitionFolder, partitionPath } from "./partition-folders.ts";

const slashed = (path: string): string => path.replaceAll("\\", "/");

function tableOn(platform: string, rules = fileRulesOf(platform), stored = slashed) {
  const disk = new FaultyDisk({ platform });
  disk.makeDirectory("t");
  const folders: FolderDisk = {
    rules,
    hasExactName: (folder, name) => disk.listDirectory(slashed(folder)).some((entry) => entry.name === name),
    makeFolder: async (path) => disk.makeDirectory(stored(path)),
  };
  const folderOf = async (partition: string) => slashed(await partitionFolder(folders, "t", partition)).slice(2);
  return { disk, folderOf };
}

const partitions = ["p=US", "p=us/q=1", "p=<18", "p=a.", "p=\u00e9%2F", "p=e\u0301%2F"];

test.each([
  ["linux", partitions],
  ["darwin", ["p=US", "p=%75%73/q=1", "p=<18", "p=a.", "p=\u00e9%2F", "p=%65%CC%81%2F"]],
  ["win32", ["p=US", "p=%75%73/q=1", "p=%3C18", "p=a%2E", "p=\u00e9%2F", "p=e\u0301%2F"]],
])("on %s each value gets a folder of its own, and keeps it when its twin is gone", async (platform, expected) => {
  const { disk, folderOf } = tableOn(platform);
  expect(await Promise.all(partitions.map(folderOf))).toEqual(expected);
  await disk.removeAsync("t/p=US");
  expect(await folderOf("p=us/q=1")).toBe(expected[1]);
  await expect(folderOf(`p=${"x".repeat(254)}`)).rejects.toThrow("needs 256 bytes, and 255 are allowed");
});

test("a folder of an earlier release stays in use", async () => {
  const { disk, folderOf } = tableOn("win32");
  disk.makeDirectory("t/p=Inc.");
  expect(await folderOf("p=Inc.")).toBe("p=Inc.");
});

test("a disk of Windows that is mounted on Linux gets names that it keeps", async () => {
  expect(await tableOn("win32", fileRulesOf("linux")).folderOf("p=<18")).toBe("p=%3C18");
  const { folderOf } = tableOn("win32", fileRulesOf("linux"), (path) => slashed(path).toLowerCase());
  expect([await folderOf("p=A"), await folderOf("Q=1")]).toEqual(["p=%41", "%51=1"]);
});

test("neither a column nor the name for null leads out of the table's folder", () => {
  const table = { partitionNames: ["../a=", "b"], nullPartition: "n/a" };
  expect(partitionPath(table, ["../%", null])).toBe("..%2Fa%3D=..%2F%25/b=n%2Fa");
});
