// Tests where a consumer continues when its topic is replaced by a copy that has the records up to offset 10.
import type { LogIdentity } from "@blumfeld/core/model";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test, vi } from "vitest";
import type { ClientFacts } from "../base/client-facts.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { AssignedPartition, type ResetTarget } from "./assigned-partition.ts";
import { TopicChange } from "./topic-change.ts";

const copy = { id: "b", ancestors: [{ id: "a", ends: [10] }] };

function consumerAt(offset: number, reset: ResetTarget | null = "latest") {
  const assigned = new AssignedPartition("events", 0, "events-0", {} as ClientFacts);
  assigned.seek(offset, 7);
  const calls = { fail: vi.fn(), onCopy: vi.fn(), onGap: vi.fn() };
  const isPendingOn = (topic: LogIdentity): boolean => {
    const cluster = { metadata: { topic: () => topic, requestRefresh() {} }, context: { logger: silentLogger } };
    const host = { resetTarget: () => reset, freed() {}, fail: calls.fail };
    return new TopicChange(cluster as unknown as ClusterClient, host, calls).isPending(assigned);
  };
  isPendingOn({ id: "a" });
  return { assigned, isPendingOn, ...calls };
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
