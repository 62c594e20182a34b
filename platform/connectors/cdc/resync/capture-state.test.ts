// Tests that the state survives in an offset, and stays bounded.
import { expect, test } from "vitest";
import { CaptureState, capturedIn, withoutState } from "./capture-state.ts";

const idOf = (name: number) => ({ namespace: "s", name: String(name) });
const knownOf = (shapes: readonly unknown[], facts = {}) => ({
  facts,
  tables: new Map(shapes.map((shape, at) => [`s.${at}`, { id: idOf(at), shape }])),
});
const planned = (id: string) => ({ id, table: idOf(0), isRowsOnly: false, cause: "request" }) as const;

test("an offset has only the parts of the state that exist, and gives them back", () => {
  const state = new CaptureState(null);
  expect(state.fields()).toStrictEqual({});
  state.remember(knownOf([1]));
  expect(Object.keys(state.fields())).toEqual(["blumfeld.tables"]);
  state.planned = [planned("a")];
  for (const attemptCount of [0, 1]) {
    state.attemptCount = attemptCount;
    const restored = new CaptureState(state.fields());
    expect([restored.known, restored.planned, restored.fields()]).toEqual([
      knownOf([1]),
      state.planned,
      state.fields(),
    ]);
  }
  expect([withoutState({ at: 1, ...state.fields() }), withoutState(null)]).toEqual([{ at: 1 }, null]);
});

test("only other shapes or facts are a change", () => {
  const state = new CaptureState(null);
  const steps = [knownOf([1]), knownOf([1]), knownOf([2]), knownOf([2], { a: 1 })];
  expect(steps.map((known) => state.remember(known))).toEqual([true, false, true, true]);
});

test("the oldest tables that are gone are forgotten, and no captured one", () => {
  const state = new CaptureState(null);
  state.remember(knownOf([1, ...Array(1002).fill(null)]));
  expect([...state.known!.tables.keys()].slice(0, 2)).toEqual(["s.0", "s.3"]);
  expect([capturedIn(state.known), capturedIn(null)]).toEqual([[idOf(0)], []]);
});

test("the last 100 emptied tables and the last 20 readings are kept", () => {
  const state = new CaptureState(null);
  state.planned = [planned("0"), planned("later")];
  for (let at = 0; at < 102; at++) {
    state.onEmptied(idOf(at));
    state.end({
      id: String(at),
      table: "s.0",
      isRowsOnly: false,
      state: "done",
      rows: 0,
      rowsEstimate: 0,
      error: null,
    });
  }
  state.onEmptied(idOf(50));
  const { emptied, ended, planned: left } = new CaptureState(state.fields());
  expect([emptied[0], emptied.at(-1), ended[0]!.id, left]).toEqual([idOf(2), idOf(50), "82", [planned("later")]]);
});
