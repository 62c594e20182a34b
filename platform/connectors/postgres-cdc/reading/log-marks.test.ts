// Tests which time a place in the write-ahead log proves.
import { expect, test } from "vitest";
import { LogMarks } from "./log-marks.ts";

test("a mark has the time before its query, less the delay of a flush, and is passed at its LSN", async () => {
  const timesMs: number[] = [];
  const marks = new LogMarks((timeMs) => timesMs.push(timeMs));
  let nowMs = 1000;
  for (const lsn of ["10", "20", "30", "40"]) {
    const query = async () => {
      nowMs += 1000;
      return [{ lsn, unflushedMs: "600.0" }] as never;
    };
    await marks.take({ query }, { wallMs: () => nowMs });
  }
  for (const lsn of [9n, 10n, 10n, 39n, 50n, 60n]) marks.onReached(lsn);
  expect(timesMs).toEqual([400, 2400, 3400]);
});
