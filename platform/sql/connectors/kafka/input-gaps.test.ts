// Tests which gaps in a Kafka table get a notice, and that the job's position waits for it.
import type { Consumer, PositionGap } from "@blumfeld/client";
import { uuidZero } from "@blumfeld/core/base";
import { idOfCopy } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import type { ConnectorHost, SourceOutput } from "../connector.ts";
import { InputGaps } from "./input-gaps.ts";
import { splitName } from "./split-places.ts";

const place = { topic: "events", partition: 0 };
const deleted = (offset: number, nextOffset: number): PositionGap => ({
  ...place,
  reason: "deleted",
  offset,
  nextOffset,
});

const consumerAt = (offset: number, id = "one") =>
  ({
    topicInfo: () => ({
      id,
      ancestors:
        id === "copy"
          ? [
              { id: "one", ends: [10] },
              { id: "forced", ends: [10], stableEnds: [6] },
            ]
          : [],
    }),
    positions: () => [{ ...place, offset }],
    beginningOffsets: async () => [{ ...place, offset: 3 }],
  }) as unknown as Consumer;

function watched(end = Number.POSITIVE_INFINITY, failure: Error | null = null) {
  const events: string[] = [];
  const notes = new Map<string, number>();
  const output = {
    notes: { get: (name) => notes.get(name) ?? null, set: (name, value) => void notes.set(name, value) },
    async deliver(_split, position, push) {
      push({ onRow() {}, onWatermark() {}, onIdle() {} });
      events.push(`at ${position}`);
    },
  } as SourceOutput;
  const onGap = async ({ nextOffset, offset, reason }: PositionGap): Promise<void> => {
    if (failure !== null) throw failure;
    events.push(`${reason} ${offset} to ${nextOffset}`);
  };
  const { signal } = new AbortController();
  return { events, notes, gaps: new InputGaps({ host: { onGap } as ConnectorHost, output, signal, endOf: () => end }) };
}

test("a gap's notice comes after the batches before it, and before the position passes the gap", async () => {
  const { events, gaps } = watched();
  void gaps.inOrder(() => Promise.resolve().then(() => void events.push("before")));
  gaps.onGap(consumerAt(20), deleted(10, 20));
  await gaps.inOrder(async () => void events.push("behind"));
  expect(events).toEqual(["before", "deleted 10 to 20", "at 20", "behind"]);
});

test("neither markers that the job had passed nor records behind the table's end are missing", async () => {
  const { events, gaps } = watched(15);
  gaps.notePassed(consumerAt(12));
  for (const gap of [deleted(10, 12), deleted(10, 20)]) gaps.onGap(consumerAt(20), gap);
  await gaps.settled();
  expect(events).toEqual(["at 12", "deleted 12 to 15", "at 15"]);
});

test("a job that resumes on another topic of the same name says so once, and reads it from its beginning", async () => {
  const { events, gaps } = watched();
  const resumeOn = (id: string) => gaps.resumeAt(consumerAt(0, id), place, 10);
  expect([await resumeOn("one"), await resumeOn("two"), await resumeOn("two")]).toEqual([10, 3, 10]);
  expect(events).toEqual(["recreated 10 to 3", "at 3"]);
});

test("the position stays if the notice cannot be stored", async () => {
  const { events, gaps } = watched(100, new Error("the disk is full"));
  gaps.onGap(consumerAt(20), deleted(10, 20));
  await expect(gaps.settled()).rejects.toThrow("the disk is full");
  expect([events, gaps.failed.aborted]).toEqual([[], true]);
});

test.each([
  [10, []],
  [11, ["diverged 11 to 10", "at 10"]],
])("a job at offset %i resumes in a copy that has its topic up to offset 10", async (offset, wanted) => {
  const { events, gaps } = watched();
  await gaps.resumeAt(consumerAt(0), place, 0);
  expect(await gaps.resumeAt(consumerAt(0, "copy"), place, offset)).toBe(10);
  expect([await gaps.resumeAt(consumerAt(0, "copy"), place, 20), events]).toEqual([20, wanted]);
});

test("a running job takes the id of the copy to which its consumer has moved", async () => {
  const { events, gaps } = watched();
  await gaps.resumeAt(consumerAt(0), place, 0);
  gaps.onCopy({ ...place, topicId: "copy" });
  await gaps.settled();
  expect([await gaps.resumeAt(consumerAt(0, "copy"), place, 20), events]).toEqual([20, []]);
});

test("a job that has read what the copy has aborted gets the notice", async () => {
  const { events, gaps } = watched();
  await gaps.resumeAt(consumerAt(0, "forced"), place, 0);
  expect([await gaps.resumeAt(consumerAt(0, "copy"), place, 9), events]).toEqual([9, ["diverged 9 to 9", "at 9"]]);
});

test("brokers without ids change nothing, and a job at its table's end still learns that it is ahead", async () => {
  const { events, gaps } = watched(11);
  for (const id of ["one", uuidZero, "copy"]) await gaps.resumeAt(consumerAt(0, id), place, 11);
  expect(events).toEqual(["diverged 11 to 10", "at 10"]);
});

test("a checkpoint's hash of its topic stays the same across releases, deleted ranges and unknown ids", async () => {
  const { gaps, notes } = watched();
  await gaps.resumeAt(consumerAt(0), place, 0);
  gaps.onGap(consumerAt(20, "two"), deleted(10, 20));
  gaps.onGap(consumerAt(0, uuidZero), { ...deleted(20, 0), reason: "recreated" });
  await gaps.settled();
  expect([...notes.values()]).toContain(0x7692c3ad3540);
});

test("a job that has read another copy of the same topic gets a notice, and does not start over", async () => {
  const { events, gaps } = watched();
  const copyAt = (letter: string) => consumerAt(0, idOfCopy("o".repeat(22), letter.repeat(22)));
  const sibling = copyAt("w");
  const topic = { ...sibling.topicInfo("events")!, ancestors: [{ id: "o".repeat(22), ends: [10] }] };
  sibling.topicInfo = () => topic;
  await gaps.resumeAt(copyAt("g"), place, 0);
  expect([await gaps.resumeAt(sibling, place, 8), events]).toEqual([8, ["diverged 8 to 8", "at 8"]]);
});

test("a leader epoch counts only for its own offset and topic", async () => {
  const { gaps } = watched();
  const split = splitName(place);
  await gaps.resumeAt(consumerAt(0), place, 0);
  expect(gaps.epochBefore(split, 0)).toBe(-1);
  gaps.noteEpoch(split, 8, 3);
  await gaps.resumeAt(consumerAt(8), place, 8);
  expect([8, 9].map((offset) => gaps.epochBefore(split, offset))).toEqual([3, -1]);
  await gaps.resumeAt(consumerAt(8, "copy"), place, 8);
  expect(gaps.epochBefore(split, 8)).toBe(-1);
});
