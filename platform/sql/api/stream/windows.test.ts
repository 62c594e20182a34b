import { expect, test } from "vitest";
import { WindowElements } from "../../operators/elements/index.ts";
import { type Row, rowKinds } from "../../operators/index.ts";
import { CountTrigger, GlobalWindows, PurgingTrigger } from "./windows.ts";

test("a window of so many elements leaves no state behind when it is full", () => {
  const sent: unknown[] = [];
  const windows = new WindowElements({
    keyOf: (value) => (value as string)[0],
    assigner: GlobalWindows.create(),
    trigger: PurgingTrigger.of(CountTrigger.of(2)),
    evictor: null,
    allowedLatenessMs: 0,
    lateTag: null,
    accumulation: null,
    onFire: (_operator, _key, _window, contents) => void sent.push(contents.join(" ")),
    onClear: null,
  });
  const kept = (): number => windows.tables.reduce((sum, { count }) => sum + count, 0);
  const keptAtFirst = kept();
  for (const value of ["a1", "b1", "a2", "b2", "a3", "a4"])
    windows.inputs[0]!.onRow(rowKinds.insert, [value, null] as Row);
  expect(sent).toEqual(["a1 a2", "b1 b2", "a3 a4"]);
  expect(kept()).toBe(keptAtFirst);
});
