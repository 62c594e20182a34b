import { seededRandom } from "@blumfeld/core/base";
import { FaultyDisk } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import {
  beginSwap,
  finishSwap,
  keptMetadataFolders,
  metadataFolderIn,
  refuseUnfinishedRecovery,
} from "./metadata-swap.ts";

const live = "/data/__cluster_metadata-0";

test("a repeated swap keeps the original metadata and drops the unfinished one, across power failures", () => {
  const disk = new FaultyDisk();
  const random = seededRandom(1);
  const namesIn = (folder: string) => disk.listDirectory(folder).map(({ name }) => name);
  expect(keptMetadataFolders(disk, "/data")).toEqual([]);
  disk.makeDirectory(live);
  disk.syncDirectory("/");
  for (const name of ["original", "unfinished"]) {
    disk.writeFileAtomic(`${live}/${name}`, Buffer.of(1));
    const kept = beginSwap(disk, random, "/data");
    disk.crash({ writes: "all", names: "all" });
    expect([namesIn(kept), namesIn(live), metadataFolderIn(disk, "/data")]).toEqual([["original"], [], kept]);
    expect(() => refuseUnfinishedRecovery(disk, "/data")).toThrow("of /data was interrupted");
  }
  finishSwap(disk, "/data");
  disk.crash({ writes: "all", names: "all" });
  refuseUnfinishedRecovery(disk, "/data");
  expect(metadataFolderIn(disk, "/data")).toBe(live);
});

test("the newest kept metadata comes first", () => {
  const kept = (digit: string) => `${live}.${digit.repeat(32)}-stray`;
  const paths = [live, "/data/orders-0", ...[..."231"].map(kept)];
  const disk = {
    listDirectory: () => paths.map((path) => ({ name: path.slice("/data/".length) })),
    status: (path: string) => ({ modifiedMs: Number(path.at(-10)) }),
  };
  expect(keptMetadataFolders(disk as never, "/data")).toEqual([..."321"].map(kept));
});
