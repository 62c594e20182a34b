import { expect, test } from "vitest";
import { Union } from "./pass-on.ts";
import { endOfInput } from "./row-operator.ts";

test("while an input is idle, the end of the others is not the end of all", () => {
  const union = new Union(2);
  const events: unknown[] = [];
  union.output = {
    onRow() {},
    onWatermark: (time) => events.push(time),
    onIdle: (isIdle) => events.push(isIdle),
  };
  const [one, other] = union.inputs;
  one!.onWatermark(5);
  other!.onWatermark(3);
  one!.onIdle(true);
  other!.onWatermark(endOfInput);
  one!.onIdle(false);
  one!.onWatermark(7);
  one!.onWatermark(endOfInput);
  expect(events).toEqual([3, true, 5, false, 7, endOfInput]);
});
