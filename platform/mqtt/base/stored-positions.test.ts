// Tests where a stored session continues if its topic has changed.
import type { LogIdentity } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { Places } from "./places.ts";

function placesOn(log: LogIdentity | null): Places {
  const places = new Places();
  if (log !== null) places.logOf = () => log;
  for (const partition of [0, 1]) places.numberOf("messages", partition);
  return places;
}

test.each([
  [{ id: "a" }, { id: "a" }, [5, 9]],
  [{ id: "a" }, { id: "b" }, [0, 0]],
  [{ id: "a" }, { id: "b", ancestors: [{ id: "a", ends: [6, 7] }] }, [5, 7]],
  [{ id: "a" }, null, [5, 9]],
  [null, { id: "b" }, [5, 9]],
])("positions in %j continue in %j at %j", (before, now, wanted) => {
  const stored = placesOn(before).stored(Float64Array.of(5, 9));
  expect([...placesOn(now).positionsOf(stored)]).toEqual(wanted);
});
