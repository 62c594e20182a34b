import { expect, test } from "vitest";
import { Backlog, Backlogs } from "./backlog.ts";

/** An operator that sends `count` rows for each row. */
function repeating(all: Backlogs, count: number, send: () => void): () => void {
  const backlog = new Backlog();
  backlog.all = all;
  function* rows(): Generator<void, void> {
    for (let sent = 0; sent < count; sent++) yield send();
  }
  const onRow = (): void => (backlog.isPaused ? backlog.hold(onRow) : backlog.run(rows()));
  return onRow;
}

test("the operator nearest to the sink is resumed first, so the one before it does not run ahead", () => {
  const all = new Backlogs(10);
  const counts = { middle: 0, last: 0 };
  const second = repeating(all, 100, () => counts.last++);
  const first = repeating(all, 100, () => {
    counts.middle++;
    second();
  });
  for (first(); !all.isEmpty; all.resumeNext()) expect(counts.middle - counts.last / 100).toBeLessThanOrEqual(1);
  expect(counts).toEqual({ middle: 100, last: 10_000 });
});

test("an operator holds only so much of an input that cannot pause", () => {
  const all = new Backlogs(1);
  let sentCount = 0;
  const onRow = repeating(all, 1, () => sentCount++);
  for (let row = 0; row < 60_000; row++) onRow();
  expect(sentCount).toBeGreaterThan(50_000);
  while (!all.isEmpty) all.resumeNext();
  expect(sentCount).toBe(60_000);
});
