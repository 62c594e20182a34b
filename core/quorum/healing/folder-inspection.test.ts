import { MemoryDisk } from "@blumfeld/host/disk";
import { plainBatch, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { offsetFileName, partitionFile } from "../../log/index.ts";
import { Lineage } from "../base/lineage.ts";
import { snapshotFileName } from "../base/snapshot-id.ts";
import { writeSnapshotNow } from "../base/snapshot-writer.ts";
import { readCommitMark, writeCommitMark } from "../storage/commit-mark.ts";
import { inspectMetadataFolder } from "./folder-inspection.ts";
import { wholeBatches } from "./sound-batches.ts";

interface Folder {
  /** What the mark says was stored. Default: there is no mark. */
  readonly storedEnd?: number;
  readonly snapshot?: number;
  readonly damagedSnapshot?: number;
  readonly peerIds?: number[] | null;
}

/** In `log`, a digit is a batch with that offset, x is damage, and a bar begins a segment. */
function inspected(log: string, { damagedSnapshot, peerIds = [2], snapshot, storedEnd }: Folder) {
  const disk = new MemoryDisk();
  const write = (name: string, bytes: Buffer) => disk.writeFileAtomic(`/log/${name}`, bytes);
  const batch = (letter: string) =>
    letter === "x" ? Buffer.alloc(70, 9) : plainBatch(1, 0, { baseOffset: Number(letter), leaderEpoch: 1 });
  disk.makeDirectory("/log");
  write(partitionFile.leaderEpochs, Buffer.of(1));
  for (const part of log.split("|").filter(Boolean).reverse())
    write(offsetFileName(Number(part[0]), ".log"), Buffer.concat([...part].map(batch)));
  if (snapshot !== undefined)
    writeSnapshotNow(
      disk,
      "/log",
      { id: { endOffset: snapshot, epoch: 1 }, lastContainedMs: 0, nowMs: 0, quorum: null },
      [],
    );
  if (damagedSnapshot !== undefined) write(snapshotFileName({ endOffset: damagedSnapshot, epoch: 0 }), batch("x"));
  if (storedEnd !== undefined)
    writeCommitMark(disk, "/log", { lineage: new Lineage(), storedEnd, epoch: 1, peerIds, isIncomplete: false });
  const ports = { disk, clock: { wallMs: () => 5, monotonicMs: () => 5 }, logger: quietLogger };
  const refusal = inspectMetadataFolder(ports, "/log", peerIds);
  const names = disk
    .listDirectory("/log")
    .map(({ name }) => name)
    .sort();
  const offsetsIn = (name: string) =>
    [...wholeBatches(disk.readFile(`/log/${name}`))].map((one) => one.baseOffset).join("");
  const mark = readCommitMark(disk, "/log");
  return {
    refusal,
    log: names
      .filter((name) => name.endsWith(".log"))
      .map(offsetsIn)
      .join("|"),
    kept: names.filter((name) => name.endsWith(".damaged")).map((name) => Number.parseInt(name, 10)),
    lacksUpTo: typeof mark !== "string" && mark.isIncomplete ? mark.storedEnd : null,
    hasEpochs: names.includes(partitionFile.leaderEpochs),
  };
}

test.each<[string, Folder, string, number[], number | null]>([
  ["", {}, "", [], null],
  ["01|23", {}, "01|23", [], null],
  ["012|23", { storedEnd: 4 }, "012|23", [], null],
  ["01|2x", { storedEnd: 3 }, "01|2", [], null],
  ["01|2x", {}, "01|2", [2], null],
  ["01|2x4|5", { storedEnd: 4 }, "01|2", [2, 5], 4],
  ["01|34", { storedEnd: 5 }, "01", [3], 5],
  ["34", {}, "", [3], 3],
  ["34", { snapshot: 3, storedEnd: 5 }, "34", [], null],
  ["01", { damagedSnapshot: 2 }, "01", [2], null],
  ["01", { damagedSnapshot: 3 }, "01", [3], 3],
  ["", { damagedSnapshot: 0 }, "", [0], 1],
  ["0x23|4", { snapshot: 3, storedEnd: 5 }, "3|4", [0], null],
  ["0x|23", { snapshot: 2 }, "23", [0], null],
  ["01", { snapshot: 4, storedEnd: 2 }, "01", [], null],
  ["01", { snapshot: 4, storedEnd: 3 }, "", [0], null],
])("the log %j with %j becomes %j", (before, folder, log, kept, lacksUpTo) => {
  expect(inspected(before, folder)).toEqual({ refusal: null, log, kept, lacksUpTo, hasEpochs: false });
});

test("without peers nothing is changed", () => {
  const unchanged = { log: "34", kept: [], lacksUpTo: null, hasEpochs: true };
  expect(inspected("34", { peerIds: null })).toEqual({ ...unchanged, refusal: null });
  const { refusal, ...files } = inspected("34", { peerIds: null, storedEnd: 5 });
  expect([JSON.stringify(refusal), files]).toEqual([expect.stringMatching(/"damaged".*offsets 0 to 4 /), unchanged]);
});
