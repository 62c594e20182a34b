// Tests what a reader does whose topic was replaced by a copy that has its records up to offset 10.
import type { Consumer } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { ConsumerWatch } from "./consumer-watch.ts";
import { NoticeStore } from "./notice-store.ts";

const place = { topic: "events", partition: 0 };
const ancestors = [
  { id: "original", ends: [10] },
  { id: "forced", ends: [10], stableEnds: [6] },
];
const consumerOf = (id: string) =>
  ({
    assignment: () => [place],
    progress: () => ({ logStartOffset: 0 }),
    topicInfo: () => ({ id, ancestors, partitions: [{}] }),
  }) as unknown as Consumer;

function reader() {
  const store = NoticeStore.inDocument(null, { clock: { wallMs: () => 0 }, logger: silentLogger });
  const settle = async (watch: ConsumerWatch, id: string, offset: number) => {
    expect(await watch.settle(consumerOf(id), async () => [offset])).toEqual([]);
    await store.flush();
    return { watch, isStopped: watch.isStopped, rewinds: watch.takeRewinds().map((rewind) => rewind.offset) };
  };
  const start = (id: string, offset: number) => {
    const watch = new ConsumerWatch(store.boardOf("out"), store.marksOf("out"), () => 0);
    watch.onAssigned([place]);
    return settle(watch, id, offset);
  };
  return { settle, start, store };
}

test("a reader within the copy continues without a notice, and takes the copy's id", async () => {
  const { settle, start, store } = reader();
  const { watch } = await start("original", 10);
  expect(watch.isOfEarlierTopic(consumerOf("copy"), { ...place, offset: 10, metadata: "topic-id=original" })).toBe(
    false,
  );
  watch.onCopy(place);
  expect(await settle(watch, "copy", 10)).toMatchObject({ isStopped: false, rewinds: [] });
  await start("copy", 15);
  expect([watch.commitMetadataOf(place), store.of("out")]).toEqual(["topic-id=copy", []]);
});

test("a reader that is ahead waits across restarts until the notice is dismissed, and moves back", async () => {
  const { start, store } = reader();
  await start("original", 3);
  for (let run = 0; run < 2; run++) expect(await start("copy", 15)).toMatchObject({ isStopped: true, rewinds: [10] });
  expect(await store.dismiss("out", null)).toMatchObject([
    { subject: "diverged:events-0", offsets: { ranges: [[10, 14]] } },
  ]);
  const { watch, ...run } = await start("copy", 15);
  expect(run).toEqual({ isStopped: false, rewinds: [10] });
  watch.advance([], [{ ...place, offset: null, recordsEnd: 11 }], true);
  expect(await start("copy", 11)).toMatchObject({ isStopped: false, rewinds: [] });
});

test("the mark shows that a reader is ahead, although its group's offset was limited to the copy", async () => {
  const { start } = reader();
  await start("original", 11);
  expect(await start("copy", 10)).toMatchObject({ isStopped: true, rewinds: [] });
});

test("a sink with offsets of its own gets the notice once, also beyond the limit of notices", async () => {
  const { settle, start, store } = reader();
  for (let at = 0; at < 200; at++) await store.boardOf("out").raise({ subject: `${at}`, kind: "repeated", text: "" });
  for (const isStopped of [true, false]) {
    const { watch } = await start("copy", 10);
    watch.onDiverged({ ...place, offset: 15, nextOffset: 10 });
    watch.onSeek(place);
    expect(await settle(watch, "copy", 10)).toMatchObject({ isStopped, rewinds: [] });
    await store.dismiss("out", null);
  }
});

test("a reader that has read what the copy has aborted waits once, and does not move back", async () => {
  const { settle, start, store } = reader();
  await start("forced", 9);
  expect(await start("copy", 9)).toMatchObject({ isStopped: true, rewinds: [] });
  const text = expect.stringContaining("has aborted transactions between offset 6 and offset 9. ");
  expect(await store.dismiss("out", null)).toMatchObject([{ text, offsets: { ranges: [[6, 8]] } }]);
  const { watch } = await start("copy", 9);
  watch.onDiverged({ ...place, offset: 8, nextOffset: 8, abortedFrom: 6 });
  await settle(watch, "copy", 9);
  expect(await start("copy", 9)).toMatchObject({ isStopped: false, rewinds: [] });
});

test("a seek drops the deleted ranges of its partition, but no change of the topic", async () => {
  const { watch } = await reader().start("original", 3);
  const gap = { ...place, offset: 3, nextOffset: 5 };
  watch.onGap({ ...gap, reason: "deleted" });
  watch.onSeek({ ...place, partition: 1 });
  expect(watch.hasGaps).toBe(true);
  watch.onSeek(place);
  expect(watch.hasGaps).toBe(false);
  watch.onGap({ ...gap, reason: "recreated" });
  watch.onSeek(place);
  expect([watch.hasGaps, watch.takeRewinds()]).toEqual([true, []]);
});

test("a reader that finds itself ahead while it runs moves back, and its other gaps there do not count", async () => {
  const { start, store } = reader();
  const { watch } = await start("copy", 3);
  for (const partition of [0, 1]) watch.onGap({ ...place, partition, reason: "deleted", offset: 15, nextOffset: 20 });
  watch.onGap({ ...place, reason: "diverged", offset: 15, nextOffset: 10 });
  await watch.settle(consumerOf("copy"), async () => []);
  expect(watch.takeRewinds()).toEqual([{ ...place, offset: 10 }]);
  expect(
    store
      .of("out")
      .map(({ subject }) => subject)
      .sort(),
  ).toEqual(["diverged:events-0", "gap:events-1"]);
});

test("a commit is of an earlier topic only if it names another one, and the reader has read one", async () => {
  const { start, store } = reader();
  const { watch } = await start("first", 3);
  const isEarlier = (committedId: string, presentId: string) =>
    watch.isOfEarlierTopic(consumerOf(presentId), { ...place, offset: 3, metadata: `topic-id=${committedId}` });
  expect(isEarlier("first", "second")).toBe(true);
  expect([isEarlier("second", "second"), isEarlier("mirrored", "first")]).toEqual([false, false]);
  expect([watch.isOfEarlierTopic(consumerOf("second"), null), store.of("out")]).toEqual([false, []]);
});
