import { expect, test } from "vitest";
import {
  advanceTo,
  type Input,
  isOfRecreatedTopic,
  knownPartitions,
  lowest,
  moveBackIfReset,
  positionsIn,
} from "./input.ts";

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

const ancestors = [
  { id: "parent", ends: [0, 10] },
  { id: "older", ends: [0, 10] },
  { id: "unread", ends: [] },
];
const copied = { name: "orders/copy/1", ancestors };

test("a table knows the partitions of its topic and of that topic's ancestors", () => {
  expect(knownPartitions(copied, ["orders/copy/1", "orders/parent/2", "orders/other/3", "users//4"])).toEqual([1, 2]);
});

test.each([
  [8, 12, 15, "15>10 12>10 8>8"],
  [11, 15, 12, "11>11 15>10 12>10"],
  [10, 15, 9, "15>10 10>10 9>9"],
])(
  "of the offsets %i, %i and %i in a topic and its ancestors, the furthest comes first",
  (own, parent, older, wanted) => {
    const offsets = new Map(
      Object.entries({ "orders/copy/1": own, "orders/parent/1": parent, "orders/older/1": older }),
    );
    expect(
      positionsIn(offsets, copied)
        .map(({ nextOffset, offset }) => `${offset}>${nextOffset}`)
        .join(" "),
    ).toBe(wanted);
  },
);
