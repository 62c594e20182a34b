import { expect, test } from "vitest";
import { withOneAnswer } from "./one-answer.ts";

test.each([
  ["MIN(b)", "HOP", "streaming"],
  ["MAX(b)", "HOP", "streaming"],
  ["MIN(ts)", "HOP", "batch"],
  ["MIN(b)", "TUMBLE", "batch"],
])("a batch query with %s over %s runs in %s mode", (call, window, mode) => {
  const query = `SELECT ${call} AS a0 FROM t GROUP BY ${window}(ts)`;
  expect(withOneAnswer({ id: "", setup: [], sources: {}, mode: "batch", query }).mode).toBe(mode);
});
