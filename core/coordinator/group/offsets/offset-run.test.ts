// Replays the same records in two ways: directly from the buffer, and decoded by the codecs. The state must be the same, whatever the order of the records.
import fc from "fast-check";
import { expect, test } from "vitest";
import { randomUuid, seededRandom, uuidZero } from "../../../base/index.ts";
import { RecordBatchBuilder, RecordCursor } from "../../../model/index.ts";
import type { GroupRecord } from "../base/group.ts";
import { groupMetadataTombstone, offsetCommitTombstone } from "../classic/group-records.ts";
import { TestShard } from "../test-support/test-shard.ts";

const id = randomUuid(seededRandom(7));
const place = fc.record({
  // The last two names are different, but the character codes of "Ã©" are the same numbers as the UTF-8 bytes of "é". So a comparison of codes with bytes would
  // confuse them.
  group: fc.constantFrom("ab", "ab", "ab", "ab", "a", "é", "Ã©"),
  topic: fc.constantFrom("t", "t", "t", "u", "t\u0001"),
  partition: fc.constantFrom(0, 1, 2, 1 << 24),
});
const commit = fc
  .record({
    place,
    version: fc.constantFrom(0, 1, 3, 4, 4, 4, 4),
    offset: fc.constantFrom(0n, 5n, -1n, 1n << 40n, 1n << 60n),
    leaderEpoch: fc.constantFrom(-1, 0, 70_000),
    metadata: fc.constantFrom("", "", "", "m"),
    topicId: fc.constantFrom(uuidZero, id, id),
    commitTimestamp: fc.constantFrom(1n, 1_700_000_000_000n),
  })
  .map(
    ({ place: key, version, ...value }): GroupRecord => ({
      type: "OffsetCommit",
      key,
      valueVersion: version,
      value: { ...value, expireTimestamp: -1n },
    }),
  );
const gone = place.map(({ group, topic, partition }) => offsetCommitTombstone(group, topic, partition));
const groupGone = place.map(({ group }) => groupMetadataTombstone(group));
const recordArbitrary = fc.oneof(
  { weight: 12, arbitrary: commit },
  { weight: 1, arbitrary: gone },
  { weight: 1, arbitrary: groupGone },
);

function loaded(records: readonly GroupRecord[], isInPlace: boolean): { state: unknown; inPlaceCount: number } {
  const shard = TestShard.loading({});
  const builder = new RecordBatchBuilder();
  for (const record of records) {
    const { key, value } = shard.shard.encode(record);
    builder.append(1_000, key, value);
  }
  const cursor = new RecordCursor().openBatch(builder.build(), 0);
  let inPlaceCount = 0;
  while (cursor.next()) {
    if (isInPlace && shard.runtime.loadInPlace(cursor)) inPlaceCount++;
    else shard.runtime.load(cursor.key!, cursor.value, cursor.timestamp, null);
  }
  const { store } = shard.shard;
  const offsets = [...store.groupIds].map((groupId) => [
    groupId,
    [...store.ofGroup(groupId)!].map(([topic, partitions]) => [topic, [...partitions]]),
  ]);
  const groups = [...shard.shard.groups].map(({ groupId }) => groupId);
  return { state: { offsets, groups, count: store.count }, inPlaceCount };
}

test("a record taken in place leaves what its codec would have left", () => {
  let inPlaceCount = 0;
  fc.assert(
    fc.property(fc.array(recordArbitrary, { minLength: 10, maxLength: 40 }), (records) => {
      const inPlace = loaded(records, true);
      inPlaceCount += inPlace.inPlaceCount;
      expect(inPlace.state).toEqual(loaded(records, false).state);
    }),
    { numRuns: 200 },
  );
  expect(inPlaceCount).toBeGreaterThan(100);
});
