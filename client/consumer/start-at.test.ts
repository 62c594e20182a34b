import { expect, test } from "vitest";
import type { StartAt } from "./partition-set.ts";
import { checkStartAt, parseStartAt } from "./start-at.ts";

test("a setting's text names a place, or is refused", () => {
  expect(parseStartAt("2024-03-01T12:00:00")).toEqual({ timestamp: Date.UTC(2024, 2, 1, 12) });
  expect(parseStartAt("earliest")).toBe("beginning");
  expect(() => parseStartAt("latest-1")).toThrow("latest-1 is not a position in a topic");
});

test.each(["latest-1", "5", 1.5, Number.NaN, {}, null, { timestamp: Number.NaN }, { timestamp: "2024-03-01" }])(
  "%j is no place to start at",
  (startAt) => expect(() => checkStartAt(startAt as StartAt)).toThrow("is not a position in a topic"),
);
test.each(["beginning", "end", 0, -5, { timestamp: 0 }] as const)("%j is one", (startAt) =>
  expect(() => checkStartAt(startAt)).not.toThrow(),
);

test.each([{ offset: 0 }, { offset: 3, leaderEpoch: -1 }, { offset: 3, leaderEpoch: 0 }])("%j is one too", (startAt) =>
  expect(() => checkStartAt(startAt)).not.toThrow(),
);
test.each([
  [{ offset: -1 }, "offset -1 is not"],
  [{ offset: 0.5 }, "offset 0.5 is not"],
  [{ offset: 0, leaderEpoch: -2 }, "leaderEpoch -2 is not"],
  [{ offset: 0, leaderEpoch: 0.5 }, "leaderEpoch 0.5 is not"],
  [{ timestamp: -1 }, '{"timestamp":-1} is not'],
])("the refusal of %j names what is wrong", (startAt, message) => expect(() => checkStartAt(startAt)).toThrow(message));

test("the refusal of a database's bigint names its type", () => {
  expect(() => checkStartAt({ offset: "453" as never })).toThrow("offset 453 is a string instead of a number");
  expect(() => checkStartAt({ offset: 1, leaderEpoch: 2n as never })).toThrow("leaderEpoch 2 is a bigint");
  expect(() => checkStartAt(453n as never)).toThrow("the bigint 453 is not a position");
});
