import { expect, test } from "vitest";
import { readPlace } from "./rows.ts";

test("a place is a partition and an offset", () => {
  expect(readPlace("7@1204098")).toEqual({ partition: 7, offset: 1204098 });
  expect(readPlace("7@")).toBeNull();
});
