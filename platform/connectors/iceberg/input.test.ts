import { expect, test } from "vitest";
import { advanceTo, type Input, isOfRecreatedTopic, lowest, moveBackIfReset } from "./input.ts";

function inputAt(start: number | null, stored: number | null, position: number | null): Input {
  return { topic: "orders", partition: 0, name: "orders/id/0", partitionCount: 1, start, stored, position };
}

test("only a record from before the start moves an input back", () => {
  const input = inputAt(5, 7, 9);
  moveBackIfReset(input, 5);
  expect(input).toEqual(inputAt(5, 7, 9));
  moveBackIfReset(input, 4);
  expect(input).toEqual(inputAt(4, 4, 4));
});

test("the first record sets the stored offset, and later ones only move the position forward", () => {
  const input = inputAt(null, null, null);
  for (const offset of [3, 8, 6]) advanceTo(input, offset);
  expect(input).toEqual(inputAt(null, 3, 8));
});

test.each([
  [["orders/old/0", "users/id/0"], true],
  [["orders/old/12", "orders/new/12"], false],
  [["orders/new/0"], false],
  [["orders-eu/old/12"], false],
  [[], false],
])("for a table that knows %j, orders/new/12 is of a recreated topic: %s", (knownNames, expected) => {
  expect(isOfRecreatedTopic("orders", "orders/new/12", knownNames)).toBe(expected);
});

test("an unknown offset does not count as zero", () => {
  expect(lowest([7, null, 3, undefined])).toBe(3);
  expect(lowest([null, undefined])).toBeNull();
});
