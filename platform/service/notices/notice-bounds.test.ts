// Tests the bounds of a notice's offsets, and the notice that stands for those beyond the limit.
import { expect, test } from "vitest";
import type { NoticeInit } from "./notice.ts";
import { boundedNotice, fittingNotice, noticeCountMax } from "./notice-bounds.ts";

const notice: NoticeInit = { subject: "gap", kind: "repeated", text: "Some rows." };
const offsets = { topic: "a", partition: 1, ranges: [], hasMore: false };
const bounded = (changes: object) => boundedNotice({ ...notice, offsets: { ...offsets, ...changes } }).offsets;

test.each([
  { topic: 1 },
  { partition: "1" },
  { ranges: 1 },
  { ranges: [null] },
  { ranges: [[1]] },
  { ranges: [[1, "2"]] },
])("offsets with %j are refused", (changes) => {
  expect(() => bounded(changes)).toThrow("the offsets of the notice gap need");
});

test.each([
  [8, false, false],
  [8, true, true],
  [9, false, true],
])("of %i ranges eight stay, and hasMore changes from %s to %s", (length, hasMore, wanted) => {
  const ranges = Array.from({ length }, (_, at) => [at, at]);
  expect(bounded({ ranges, hasMore })).toEqual({ ...offsets, ranges: ranges.slice(0, 8), hasMore: wanted });
});

test("at the limit a notice can still change, and the one for further subjects has their worst kind", () => {
  const present = new Map(Array.from({ length: noticeCountMax }, (_, at) => [`${at}`, notice]));
  expect(fittingNotice({ ...notice, subject: "7" }, present).subject).toBe("7");
  const overflow = fittingNotice(notice, present);
  present.set(overflow.subject, overflow);
  expect([overflow.kind, fittingNotice({ ...notice, kind: "missing" }, present).kind]).toEqual(["repeated", "missing"]);
});
