// A repair must not bring back records that would then look committed, or keys that were deleted.
import { fileOf, pairBytes, rangeOf, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test, vi } from "vitest";
import type { Offset } from "../../model/index.ts";
import { giveUpRange, repairRange } from "../index.ts";

/** Like `transact`, but p is a record without a transaction. It stands for one that compaction has removed. */
async function written(script: string, compact = true): Promise<TestReplica> {
  const replica = await new TestReplica({ cleanupPolicy: { compact, delete: !compact } }).start();
  for (const letter of script) {
    if (letter === "p") replica.append(plainBatch(1));
    else replica.transact(letter);
  }
  return replica;
}

const abortedOf = ({ log }: TestReplica) =>
  log.abortedTransactions(0 as Offset, 99 as Offset).map(({ firstOffset }) => firstOffset);

test.each([
  ["pa|p", "d", [0], "repaired", [0]],
  ["p|p|ada", "d", [0], "repaired", [0, 3]],
  ["p|c", "d", [0], "repaired", []],
  ["d|p", "d", [0], "repaired", []],
  ["pd|p", "p", [0], "repaired", []],
  ["ppd|p", "dc", [0], "refused", []],
  ["p|p", "d", [0], "refused", []],
  ["p|d", "d", [0], "refused", []],
  ["p|ap", "d", [0, 1], "repaired", []],
])("the first record of %s, copied from %s with damage in %j, is %s", async (script, source, bases, kind, aborted) => {
  for (const compact of [true, false]) {
    const replica = await written(script, compact);
    if (!compact) replica.log.forCleaner.cleanedOffset = 1 as Offset;
    for (const base of bases) replica.flip(fileOf(base), 65);
    await replica.scrub();
    const outcome = await repairRange(replica.log, rangeOf(0, 1), (await written(source)).batches());
    expect([outcome, abortedOf(replica)]).toMatchObject([
      kind === "refused" ? { kind, isGap: false } : { kind },
      aborted,
    ]);
  }
});

test("a repaired marker that a recovery has missed ends its transaction at once", async () => {
  const replica = await written("d|cp", false);
  await replica.restart("crash", () => replica.flip(fileOf(1), 65));
  const refuse = (guesses: readonly string[]): never => {
    throw new Error(guesses.join());
  };
  await expect(giveUpRange(replica.log, rangeOf(1, 2), refuse)).rejects.toThrow("producer 5 from offset 0");
  expect([replica.ranges, replica.log.lastStableOffset]).toEqual([[[1, 2]], 0]);
  await replica.repairFrom(await written("d|cp"));
  expect([replica.log.lastStableOffset, replica.log.cleanedOffset]).toEqual([3, null]);
});

test("a give-up takes no sound record, whatever it names", async () => {
  const replica = await TestReplica.filled();
  const rest = replica.content(4);
  replica.flip(fileOf(0), pairBytes + 70);
  await replica.scrub();
  const { log } = replica;
  for (const range of [rangeOf(0, 2), rangeOf(2, 2)]) expect(await giveUpRange(log, range)).toEqual({ kind: "retry" });
  const onGuess = vi.fn();
  expect(await giveUpRange(log, rangeOf(2, 99), onGuess)).toEqual({ kind: "repaired", endOffset: 4, bytes: 0 });
  expect([replica.content(4), onGuess.mock.calls]).toEqual([rest, []]);
});

test.each([
  ["d", 1, "repaired"],
  ["p", 1, "refused"],
  ["p", null, "repaired"],
])("a foreign copy %s of a short record, in a log compacted up to %s, is %s", async (source, cleanedOffset, kind) => {
  const replica = await written("dc|p");
  Object.assign(replica.log.forCleaner, { cleanedOffset });
  replica.flip(fileOf(0), 65);
  await replica.scrub();
  const batches = (await written(source)).batches();
  expect(await repairRange(replica.log, rangeOf(0, 1), batches, { isForeign: true })).toMatchObject({ kind });
});

test.each<[string, (replica: TestReplica) => unknown]>([
  ["a stop", (replica) => replica.restart("stop")],
  ["a truncation behind the hole", ({ log }) => log.truncateTo(14 as Offset)],
  [
    "new damage in what is already copied",
    (replica) => {
      replica.flip(fileOf(8), 70);
      return replica.scrub();
    },
  ],
])("%s during a repair discards it", async (_name, meanwhile) => {
  const replica = await TestReplica.filled();
  const sound = Buffer.from(replica.disk.readFile(fileOf(8)));
  for (const index of [1, 2]) replica.flip(fileOf(8), index * pairBytes + 70);
  await replica.scrub();
  async function* source() {
    yield sound.subarray(0, 2 * pairBytes);
    expect(replica.log.forCleaner.damage.isRepairing).toBe(true);
    await meanwhile(replica);
    yield sound;
  }
  expect(await repairRange(replica.log, rangeOf(10, 14), source())).toEqual({ kind: "retry" });
});
