// The folders that values of fields get.
import { recordMaker } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, test } from "vitest";
import { partitionerFor } from "./partitioner.ts";

test.each([
  ["x/../../hr", "/", "x%2F..%2F..%2Fhr"],
  ["a%2Fb", "/", "a%252Fb"],
  ["a\\b=\n", "/", "a%5Cb%3D%0A"],
  ["a_b", "_", "a%5Fb"],
  ["Köln 12:30", "/", "Köln 12:30"],
])("%j stays inside the name of one folder", (value, delimiter, name) => {
  const unused = { pathFormat: "", durationMs: 1, timeZone: "UTC", clock: "Record", timestampField: "" } as const;
  const place = partitionerFor({ ...unused, kind: "field", fields: ["at"], delimiter });
  expect(place(recordMaker("t")({ at: value }), 0).folder).toBe(`at=${name}`);
});
