import { expect, test } from "vitest";
import type { Cursor } from "./cursor.ts";
import { gapProblem } from "./problems.ts";

const cursor = (partition: number, endOffset: number, sourceStart: number) =>
  ({ topic: "orders", partition, endOffset, sourceStart }) as Cursor;

test("a further gap is added to the notice of its partition", () => {
  const earlier = [gapProblem(cursor(0, 10, 1000), []), gapProblem(cursor(1, 3, 5), [])];
  expect(gapProblem(cursor(0, 1010, 1012), earlier)).toEqual({
    subject: "gap:orders-0",
    kind: "missing",
    offsets: {
      topic: "orders",
      partition: 0,
      ranges: [
        [10, 999],
        [1010, 1011],
      ],
      hasMore: false,
    },
    text: "The source has deleted the offsets 10 to 999, 1010 to 1011 of orders-0 before they were copied.",
  });
});
