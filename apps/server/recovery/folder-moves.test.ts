import { seededRandom, type Uuid } from "@blumfeld/core/base";
import { directoryFile, fileSuffix } from "@blumfeld/core/log";
import { FaultyDisk } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { FolderMoves } from "./folder-moves.ts";
import { type FoundFolder, pathOf, topicIdIn } from "./partition-folders.ts";

const id = Buffer.alloc(16, 9).toString("base64url") as Uuid;
const { cleanedOffsets, cleanShutdown, highWatermarks, inventory, logStartOffsets, recoveryPoints } = directoryFile;
const checkpoints = [cleanedOffsets, highWatermarks, logStartOffsets, recoveryPoints];
const vouching = [cleanShutdown, inventory, logStartOffsets + fileSuffix.sealed];
const folder = {
  directory: "/one",
  name: "old-1",
  topic: "old",
  partition: 1,
  topicId: null,
  endOffset: 9,
} as FoundFolder;

function stopped(checkpoint = "0\n2\nold 1 5\nnew 1 7\n") {
  const disk = new FaultyDisk();
  for (const path of ["/one/old-1", "/two/new-1"]) disk.makeDirectory(path);
  for (const name of [...checkpoints, ...vouching]) disk.writeFileAtomic(`/one/${name}`, Buffer.from(checkpoint));
  for (const path of ["/", "/one", "/two"]) disk.syncDirectory(path);
  return {
    disk,
    moves: new FolderMoves({ disk, random: seededRandom(1) }, ["/one", "/two"]),
    rowsOf: (name: string) => `${disk.readFile(`/one/${name}`)}`.trim().split("\n").slice(2),
    vouchingLeft: () => vouching.filter((name) => disk.status(`/one/${name}`) !== null),
  };
}

test("a placed folder takes its offsets along, and the one that had its name is kept, also after a power failure", () => {
  const { disk, moves, rowsOf, vouchingLeft } = stopped();
  moves.place(folder, { name: "new", id });
  disk.crash({ writes: "all", names: "all" });
  const displaced = moves.follow({ ...folder, directory: "/two", name: "new-1" });
  expect([displaced.isStray, disk.status(pathOf(displaced)) !== null, disk.status("/two/new-1")]).toEqual([
    true,
    true,
    null,
  ]);
  expect([topicIdIn(disk, "/one/new-1"), vouchingLeft(), moves.follow(folder)]).toEqual([id, [], folder]);
  moves.pruneCheckpoints();
  for (const name of checkpoints) expect(rowsOf(name)).toEqual(["new 1 5"]);
});

test.each(["0\n1\nnew 1 7\n", "malformed"])("a folder without a row in %j inherits no offset", (checkpoint) => {
  const { moves, rowsOf } = stopped(checkpoint);
  moves.place(folder, { name: "new", id });
  expect(rowsOf(logStartOffsets)).toEqual(["new 1 0"]);
});

test("a folder in its place is not touched, and a commit voids the clean stop", () => {
  const { disk, moves, rowsOf, vouchingLeft } = stopped();
  moves.place({ ...folder, topicId: id }, { name: "old", id });
  expect([vouchingLeft(), disk.listDirectory("/one/old-1")]).toEqual([vouching, []]);
  moves.commit([folder]);
  expect([rowsOf(highWatermarks), vouchingLeft()]).toEqual([["old 1 9", "new 1 7"], vouching.slice(1)]);
  expect(moves.putAside("/one", "old-1")).toMatch(/^\/one\/old-1\.\w+-stray$/);
});
