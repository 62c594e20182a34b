import { expect, test } from "vitest";
import { isoDurationMs } from "./iso-duration.ts";

test.each([
  ["P3DT4H5M6S", 273_906_000],
  ["pt1.001s", 1001],
  ["PT0,9999S", 999],
  ["P", null],
  ["P1DT", null],
  ["P1M", null],
])("%s has %s ms, as Duration.parse says", (text, ms) => expect(isoDurationMs(text)).toBe(ms));
