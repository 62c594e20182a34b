// Tests what a running gateway stores and rewinds while its topic is replaced.
import type { LogIdentity } from "@blumfeld/core/model";
import { expect, test, vi } from "vitest";
import { Places } from "../base/places.ts";
import { feedRewinds } from "./feed-rewinds.ts";

const partition = { topic: "messages", partition: 0 };

function replacedBy(log: LogIdentity) {
  const places = new Places();
  places.logOf = () => ({ id: "a" });
  places.numberOf("messages", 0);
  places.logOf = () => log;
  const rewind = vi.fn();
  const stored = () => places.stored(Float64Array.of(100)).messages![0];
  const diverged: number[] = [];
  places.onDiverged = (_, offset) => void diverged.push(offset);
  return { ...feedRewinds(places, rewind), diverged, places, rewinds: rewind.mock.calls, stored };
}

test.each([
  [[95], 95, [[0, 95]]],
  [null, 100, []],
])("in a copy with the ends %j, offset 100 is stored as %i until the feed has moved", (ends, before, wanted) => {
  const { onCopy, rewinds, stored } = replacedBy({ id: "b", ancestors: [{ id: "a", ends }] });
  expect(stored()).toBe(before);
  onCopy({ ...partition, topicId: "b" });
  expect([rewinds, stored()]).toEqual([wanted, 100]);
});

test.each([
  ["recreated", [[0, 3]], 100],
  ["beyondEnd", [[0, 3]], 0],
  ["deleted", [], 0],
] as const)("in a new topic, the gap %s rewinds %j", (reason, wanted, after) => {
  const { onGap, rewinds, stored } = replacedBy({ id: "b" });
  onGap({ ...partition, reason, offset: 100, nextOffset: 3 });
  expect([rewinds, stored()]).toEqual([wanted, after]);
});

test("a position beyond the end of a copy is reported, and one within it is not", () => {
  const { diverged, onCopy, onGap, places } = replacedBy({ id: "b", ancestors: [{ id: "a", ends: [95] }] });
  onCopy({ ...partition, topicId: "b" });
  places.positionsOf({ messages: [95], "messages/a": [] });
  places.positionsOf({ messages: [96], "messages/other": [] });
  expect(diverged).toEqual([]);
  places.positionsOf({ messages: [96], "messages/a": [] });
  onGap({ ...partition, reason: "diverged", offset: 100, nextOffset: 90 });
  expect(diverged).toEqual([95, 90]);
});
