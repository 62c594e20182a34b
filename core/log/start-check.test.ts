// The single judgements of a start. Whole starts with damaged files are tested in health/.
import { fileOf, pairBytes, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { Offset } from "../model/index.ts";
import { directoryFile, offsetFileName } from "./files/file-names.ts";
import { runningInventory, stoppedInventory } from "./health/log-inventory.ts";
import { readAsync } from "./segment/segment-reader.ts";
import { StartCheck } from "./start-check.ts";

const compact = { cleanupPolicy: { compact: true, delete: false } };
const unpaced = async () => {};
const basesOf = (segments: Iterable<{ baseOffset: number }>) => [...segments].map(({ baseOffset }) => baseOffset);

function checkOf(
  { log }: Pick<TestReplica, "log">,
  more: object = {},
  names: string[] = [],
  orphans: string[] = [],
): StartCheck {
  const options = { hadCleanShutdown: false, recoveryPoint: 0, highWatermark: 0, logStartOffset: 0, ...more };
  return new StartCheck(log.forCleaner, options as never, new Set(names), orphans);
}

test.each([
  [6, {}, {}, true],
  [6, { highWatermark: 8 }, {}, false],
  [6, { recoveryPoint: 8 }, {}, false],
  [6, {}, { follows: "origin" }, false],
  [7, {}, {}, false],
  [7, { highWatermark: 6 }, {}, true],
  [7, { recoveryPoint: 6 }, {}, true],
  [7, { recoveryPoint: 6 }, compact, false],
  [7, { recoveryPoint: 6, cleanedOffset: 0 }, {}, false],
])("a last pair at %i instead of 4, with %j and %j, is wrong: %s", async (endOffset, options, config, isWrong) => {
  const check = checkOf(await new TestReplica(config).start(), options);
  expect(check.isLastGapWrong({ nextOffset: 4, endOffset } as never, endOffset + 2)).toBe(isWrong);
});

// The damaged batch has the offset 2. It lies from 504 to 675, or to 1175 if it is long.
test.each([
  ["other bytes", 100, 600, 4, 7, {}, true],
  ["other bytes, for an offline repair", 100, 600, 4, 7, { truncatesAtDamage: true }, false],
  ["19 zeros", 100, 600, 19, 0, {}, true],
  ["20 zeros", 100, 600, 20, 0, {}, false],
  ["20 zeros, committed", 100, 600, 20, 0, { highWatermark: 3 }, false],
  ["20 zeros, synced", 100, 600, 20, 0, { recoveryPoint: 3 }, true],
  ["20 zeros, synced by its own account", 100, 600, 20, 0, { syncedOffset: 3 }, true],
  ["a zero at its end", 100, 673, 1, 0, {}, false],
  ["a zero near its end", 100, 672, 1, 0, {}, true],
  ["a whole sector", 600, 600, 4, 7, { highWatermark: 2 }, false],
  ["a whole sector, committed", 600, 600, 4, 7, { highWatermark: 3 }, true],
  ["a zero at a sector's end", 600, 1023, 1, 0, { highWatermark: 3 }, false],
  ["a zero at a sector's start", 600, 1024, 1, 0, { highWatermark: 3 }, true],
])(
  "whether the log continues behind a batch with %s",
  async (_name, length, position, count, byte, options, isKept) => {
    const replica = await new TestReplica().start();
    for (const size of [100, 262, length, 1]) replica.append(batchOf([{ key: "a", value: "x".repeat(size) }]));
    const segment = replica.log.forCleaner.active;
    expect([segment.find(2)!.position, segment.find(3)!.position]).toEqual([504, 575 + length]);
    segment.log.write([Buffer.alloc(count, byte)], position);
    for (const isUnsure of [true, false]) {
      await readAsync(checkOf(replica, options).findHoles(segment, Number.POSITIVE_INFINITY, isUnsure), unpaced);
      expect(segment.holes).toMatchObject(isKept || !isUnsure ? [{ startOffset: 2, endOffset: 3 }] : []);
    }
  },
);

test.each([
  [{}, {}, [8]],
  [{ recoveryPoint: 15 }, {}, []],
  [{ recoveryPoint: 0, highWatermark: 16 }, {}, [8]],
  [{ logStartOffset: 16 }, {}, []],
  [{ cleanedOffset: 16 }, {}, []],
  [{}, compact, []],
])("after a crash with %j and %j, a segment that has shrunk is suspect: %j", async (options, config, suspects) => {
  const replica = await TestReplica.filled();
  const { log } = replica;
  log.flush();
  const inventory = runningInventory(log.forCleaner);
  log.forCleaner.segments[1]!.sizeBytes -= pairBytes;
  log.updateConfig({ ...replica.config, ...config });
  expect(basesOf(checkOf(replica, { inventory, recoveryPoint: 16, ...options }).suspects)).toEqual(suspects);
});

test.each([
  [8, ".index .timeindex", {}, true],
  [8, ".index", {}, false],
  [8, ".timeindex", {}, false],
  [7, ".index .timeindex", {}, false],
  [8, ".index .timeindex .log.swap", {}, false],
  [8, ".index .timeindex .log.deleted", {}, false],
  [8, ".index .timeindex .log.deleted .index.deleted", {}, true],
  [8, ".index .timeindex", { recoveryPoint: 15 }, false],
  [8, ".index .timeindex", { logStartOffset: 16 }, false],
])("at %i, the files %s with %j show a lost segment: %s", async (offset, suffixes, options, isLost) => {
  const replica = await TestReplica.filled();
  const state = replica.log.forCleaner;
  state.segments = state.segments.toSpliced(1, 1);
  const names = suffixes.split(" ").map((suffix) => offsetFileName(offset, suffix));
  const { misindexed, suspects } = checkOf(replica, { recoveryPoint: 16, ...options }, names, names);
  expect([basesOf(suspects), basesOf(state.segments)]).toEqual(isLost ? [[8], [0, 8, 16]] : [[], [0, 16]]);
  expect(misindexed).toEqual([]);
});

test.each([
  ["q1Sh-9_ISia_zwGINzRvyQ", true],
  ["p1Sh-9_ISia_zwGINzRvyQ", true],
  [null, true],
  ["r1Sh-9_ISia_zwGINzRvyQ", false],
])("the inventory of a stop vouches for a folder with the id %s: %s", async (topicId, isVouched) => {
  const { log } = await TestReplica.filled();
  const state = log.forCleaner;
  state.cleanedOffset = 8 as Offset;
  const inventory = stoppedInventory(state)!;
  Object.assign(state, { topicId });
  const check = checkOf({ log }, { inventory, hadCleanShutdown: true, cleanedOffset: 9 });
  expect(check).toMatchObject(
    isVouched
      ? { shortfall: null, endOffset: 24, misindexed: [], options: { recoveryPoint: 24, cleanedOffset: 8 } }
      : { shortfall: expect.stringContaining("not those"), endOffset: null, options: { hadCleanShutdown: false } },
  );
  expect(state.topicId).toBe(isVouched ? inventory.topicId : topicId);
  expect(checkOf({ log }, { inventory }).options.cleanedOffset).toBeUndefined();
});

test.each([null, ".log", ".snapshot"])(
  "a transaction index is completed unless this is damaged: %s",
  async (suffix) => {
    const replica = (await new TestReplica().start()).transact("dcd|ada|d");
    const segment = replica.log.forCleaner.segments[1]!;
    const { image } = segment.indexes.inspect();
    const whole = Buffer.from(image.aborted);
    const half = whole.subarray(whole.length / 2);
    segment.indexes.replace({ ...image, aborted: half });
    if (suffix !== null) replica.flip(fileOf(3, suffix), 30);
    const isCompleted = await readAsync(checkOf(replica).completeAborted(segment, 6 as Offset), unpaced);
    expect([isCompleted, segment.indexes.inspect().image.aborted]).toEqual(
      suffix === null ? [true, whole] : [false, half],
    );
  },
);

test.each([
  [8, {}, compact, true],
  [8, {}, {}, true],
  [8, { cleanedOffset: 16 }, compact, false],
  [8, { hadCleanShutdown: true }, compact, false],
  [7, {}, compact, false],
  [1000, {}, compact, false],
])("unsynced indexes at %i, with %j and %j, get an empty segment: %s", async (offset, options, config, isAdded) => {
  const replica = await TestReplica.filled();
  const state = replica.log.forCleaner;
  replica.log.updateConfig({ ...replica.config, ...config });
  state.segments = state.segments.toSpliced(1, 1);
  const names = [".index", ".timeindex"].map((suffix) => offsetFileName(offset, suffix));
  expect(checkOf(replica, options, names, names).suspects.size).toBe(0);
  expect(basesOf(state.segments).includes(offset)).toBe(isAdded);
});

test.each([
  [compact, "whole"],
  [compact, "empty"],
  [{}, "whole"],
  [{}, "empty"],
])("a log with %j ends before a lost unsynced segment whose indexes are %s", async (config, indexes) => {
  const replica = await TestReplica.filled(config);
  const { disk } = replica;
  await replica.restart("crash", () => {
    for (const name of [directoryFile.recoveryPoints, directoryFile.highWatermarks])
      disk.writeFileAtomic(`/one/${name}`, Buffer.from("0\n0\n"));
    disk.removeFile(fileOf(8));
    if (indexes === "empty")
      for (const suffix of [".index", ".timeindex"]) disk.writeFileAtomic(fileOf(8, suffix), Buffer.alloc(0));
  });
  expect(replica.log.logEndOffset).toBe(8);
  expect(replica.ranges).toEqual([]);
});

test.each([
  [{}, [".log", ".index", ".timeindex"], 8],
  [compact, [".log"], 8],
  // Compaction removes a segment together with its indexes.
  [compact, [".log", ".index", ".timeindex"], 24],
])("behind its recovery point, a log with %j that lacks %j ends at %i", async (config, suffixes, endOffset) => {
  const replica = await TestReplica.filled(config);
  const { disk } = replica;
  await replica.restart("crash", () => {
    for (const name of [directoryFile.recoveryPoints, directoryFile.highWatermarks])
      disk.writeFileAtomic(`/one/${name}`, Buffer.from("0\n1\ntopic 0 4\n"));
    for (const suffix of suffixes) disk.removeFile(fileOf(8, suffix));
  });
  expect(replica.log.logEndOffset).toBe(endOffset);
});
