// Tests where a consumer continues when its topic is replaced by a copy that has the records up to offset 10.

import { uuidZero } from "@blumfeld/core/base";
import type { LogIdentity } from "@blumfeld/core/model";
import { silentLogger } from "@blumfeld/host/logging";
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test, vi } from "vitest";
import type { ClientFacts } from "../base/client-facts.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { AssignedPartition, type ResetTarget } from "./assigned-partition.ts";
import { TopicChange } from "./topic-change.ts";

const copy = { id: "b", ancestors: [{ id: "a", ends: [10] }] };

function consumerAt(offset: number, reset: ResetTarget | null = "latest") {
  const assigned = new AssignedPartition("events", 0, "events-0", {} as ClientFacts);
  assigned.seek(offset, 7);
  const calls = { fail: vi.fn(), onCopy: vi.fn(), onGap: vi.fn(), requestRefresh: vi.fn() };
  const programLogger = lineLogger();
  const isPendingOn = (topic: LogIdentity): boolean => {
    const metadata = {
      topic: (name: string) => (name === "events" ? topic : undefined),
      requestRefresh: calls.requestRefresh,
    };
    const cluster = { metadata, context: { logger: silentLogger, programLogger } };
    const host = {
      resetTarget: (name: string) => (name === "events" ? reset : ("latest" as const)),
      freed() {},
      fail: calls.fail,
    };
    return new TopicChange(cluster as unknown as ClusterClient, host, calls).isPending(assigned);
  };
  isPendingOn({ id: "a" });
  return { assigned, isPendingOn, programLogger, ...calls };
}

test("it stays where it is in a switch and a fail-back, but does not believe outdated metadata", () => {
  const { assigned, isPendingOn, onCopy, onGap } = consumerAt(10);
  expect([copy, { id: "a" }, { id: "a", ancestors: [{ id: "b", ends: [10] }] }].map(isPendingOn)).toEqual([
    false,
    true,
    false,
  ]);
  expect([assigned.position, assigned.epochs.last, onGap.mock.calls]).toEqual([10, -1, []]);
  expect(onCopy.mock.calls).toMatchObject([[{ topicId: "b" }], [{ topicId: "a" }]]);
});

test("one that is ahead moves back to where the histories part", () => {
  const { assigned, isPendingOn, onGap } = consumerAt(11);
  expect([isPendingOn(copy), assigned.position]).toEqual([false, 10]);
  expect(onGap.mock.calls).toMatchObject([[{ reason: "diverged", offset: 11, nextOffset: 10 }]]);
});

test("without a reset, it waits until the program has sought", () => {
  const { assigned, fail, isPendingOn } = consumerAt(11, null);
  expect([copy, copy].map(isPendingOn)).toEqual([true, true]);
  expect(fail.mock.calls).toMatchObject([[{ lostIn: "copy", truncations: [{ position: 11, divergentOffset: 10 }] }]]);
  assigned.seek(20);
  expect([isPendingOn(copy), assigned.position]).toEqual([false, 20]);
});

test("one that has read what the copy has aborted is told, and stays where it is", () => {
  const aborting = { id: "b", ancestors: [{ id: "a", ends: [10], stableEnds: [6] }] };
  const { assigned, isPendingOn, onGap } = consumerAt(9);
  expect([isPendingOn(aborting), assigned.position]).toEqual([false, 9]);
  expect(onGap.mock.calls).toMatchObject([[{ reason: "diverged", offset: 9, nextOffset: 9, abortedFrom: 6 }]]);
  const strict = consumerAt(9, null);
  expect(strict.isPendingOn(aborting)).toBe(true);
  expect(strict.fail.mock.calls[0]![0].message).toContain("differs from offset 6");
  strict.assigned.seek(9);
  expect(strict.isPendingOn(aborting)).toBe(false);
});

const place = { topic: "events", partition: 0 };

test("nothing changes for the same or an unknown id, nor before the fetched records are handed out", () => {
  const { assigned, isPendingOn, onCopy } = consumerAt(11);
  expect([{ id: "a" }, { id: uuidZero }].map(isPendingOn)).toEqual([false, false]);
  vi.spyOn(assigned, "hasData", "get").mockReturnValue(true);
  expect([isPendingOn(copy), assigned.topicId, assigned.position, onCopy.mock.calls]).toEqual([true, "a", 11, []]);
});

test.each([0, 11])("at offset %i, a topic that was created again is read from its beginning", (offset) => {
  const { assigned, isPendingOn, requestRefresh } = consumerAt(offset);
  expect([{ id: "new" }, { id: "a" }].map(isPendingOn)).toEqual([false, true]);
  expect(assigned).toMatchObject({
    reset: "earliest",
    lost: { offset, isRecreated: true },
    tracker: { startOffset: -1 },
  });
  expect(requestRefresh).toHaveBeenCalledOnce();
});

test("without a reset, a topic that was created again takes the position away, with one error", () => {
  const { assigned, fail, isPendingOn } = consumerAt(11, null);
  for (const id of ["new", "newer"]) isPendingOn({ id });
  const message = expect.stringContaining("the topic of events-0 was deleted and created again");
  expect([assigned.position, fail.mock.calls]).toMatchObject([-1, [[{ code: "CLIENT_NO_POSITION", message }]]]);
});

test("without a reset, a second copy that lacks records causes a second error", () => {
  const { assigned, fail, isPendingOn } = consumerAt(11, null);
  isPendingOn(copy);
  assigned.seek(10);
  expect([copy, { id: "c", ancestors: [{ id: "b", ends: [8] }] }].map(isPendingOn)).toEqual([false, true]);
  expect(fail.mock.calls[1]).toMatchObject([{ truncations: [{ ...place, divergentOffset: 8, leaderEpoch: -1 }] }]);
});

test("listeners learn the partition, and their errors are logged", () => {
  const { isPendingOn, onCopy, onGap, programLogger } = consumerAt(11);
  for (const listener of [onGap, onCopy])
    listener.mockImplementation(() => {
      throw new Error("broken");
    });
  expect([isPendingOn(copy), onGap.mock.lastCall, onCopy.mock.lastCall]).toMatchObject([false, [place], [place]]);
  expect(programLogger.lines).toEqual(["warn: onGap has thrown", "warn: onCopy has thrown"]);
});
