// Tests where a sink continues whose group has no offset.
import { silentLogger } from "@blumfeld/host/logging";
import { ConsumerWatch, InputLedger, NoticeStore } from "@blumfeld/service/notices";
import { expect, test, vi } from "vitest";
import { sinkOffsetsByName } from "../connector-offsets-api.ts";
import { type RestoreParts, restoreOffsets } from "./restore-offsets.ts";

const place = { topic: "mails", partition: 0 };
const dayMs = 86_400_000;

async function sink(offset: number | null = null) {
  const state = { day: 0, topicId: "one", committed: null as object | null, retentionMs: (7 * dayMs) as number | null };
  const clock = { wallMs: () => state.day * dayMs };
  const store = NoticeStore.inDocument(null, { clock, logger: silentLogger });
  const stored = [store.boardOf("out"), store.marksOf("out"), () => 0, clock.wallMs] as const;
  const ledger = new InputLedger(...stored);
  await ledger.open([{ ...place, topicId: "one", partitionCount: 1, firstOffset: 0, offset }]);
  const commit = (to: number | null) => ledger.advance([{ ...place, offset: to, recordsEnd: to, position: to }], false);
  /** Returns the offsets that a new run restores. The earlier one has not stopped cleanly. */
  async function restored(changes: Partial<typeof state>): Promise<number[]> {
    await store.flush();
    Object.assign(state, changes);
    const sought: number[] = [];
    let isLoaded = false;
    const consumer = {
      topicInfo: () =>
        isLoaded ? { id: state.topicId, ancestors: state.topicId === "copy" ? [{ id: "one", ends: [15] }] : [] } : null,
      async partitionsFor() {
        isLoaded = true;
      },
      committed: async () => [state.committed],
      seek: (_: unknown, to: number) => sought.push(to),
      commit: vi.fn(),
    };
    const control = { clock, logger: silentLogger };
    const parts = {
      consumer,
      control,
      watch: new ConsumerWatch(...stored),
      offsetsRetentionMs: () => state.retentionMs,
    };
    await restoreOffsets(parts as unknown as RestoreParts, [place]);
    expect(consumer.commit.mock.calls).toMatchObject(sought.map((to) => [[{ ...place, offset: to }]]));
    return sought;
  }
  return { commit, ledger, restored, state, store };
}

test.each([
  ["has expired", { day: 8 }, [20]],
  ["was deleted by a user", { day: 1 }, []],
  ["is missing, and the retention is unknown", { day: 1, retentionMs: null }, [20]],
  ["is there", { day: 8, committed: { offset: 3 } }, []],
  ["was set to 0 by a user", { day: 8, committed: { offset: 0 } }, []],
  ["is at the end of a copy", { topicId: "copy", committed: { offset: 15 } }, []],
  ["was not copied with its topic", { topicId: "copy" }, [15]],
  ["is older in a copy", { topicId: "copy", committed: { offset: 3 } }, [15]],
  ["has moved on in a copy", { topicId: "copy", committed: { offset: 16 } }, []],
  ["went with its topic", { day: 8, topicId: "two" }, []],
])("a killed sink whose offset %s", async (_, changes, wanted) => {
  const { commit, restored } = await sink();
  commit(10);
  commit(20);
  expect(await restored(changes)).toEqual(wanted);
});

test("a sink that has never had an offset has no copy", async () => {
  const { commit, restored } = await sink();
  commit(null);
  expect(await restored({ day: 8 })).toEqual([]);
});

test("a sink that wakes up outside its group has rested", async () => {
  const { ledger, restored, state } = await sink(5);
  state.day = 30;
  ledger.advance([{ ...place, offset: 5, recordsEnd: 5, position: 5, isUnconfirmed: true }], true);
  expect(await restored({})).toEqual([5]);
});

test("the rest of an idle sink begins when it ends", async () => {
  const { commit, restored, state } = await sink(5);
  expect(await restored({ day: 8 })).toEqual([5]);
  state.day = 30;
  commit(null);
  expect([await restored({ day: 31 }), await restored({ day: 38 })]).toEqual([[], [5]]);
});

test.each([
  [0, { kafka_offset: 2 }, [2]],
  [0, null, []],
  [1, null, [5]],
])("a user's change of partition %i to %j outlasts a rest", async (kafka_partition, offset, wanted) => {
  const { restored, store } = await sink(5);
  await store.moveMarks("out", sinkOffsetsByName([{ partition: { kafka_topic: "mails", kafka_partition }, offset }]));
  expect(await restored({ day: 8 })).toEqual(wanted);
});
