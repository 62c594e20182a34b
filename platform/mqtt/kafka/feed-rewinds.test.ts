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
  return { ...feedRewinds(places, rewind), rewinds: rewind.mock.calls, stored };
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
