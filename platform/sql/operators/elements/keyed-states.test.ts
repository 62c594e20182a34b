import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { restoreStates, takeStateChanges } from "../state/operator-states.ts";
import { plainOnly } from "../state/value-codec.ts";
import { KeyedStates } from "./keyed-states.ts";

/** Creates the states of an operator. Their clock shows `owner.now`, which the test sets. */
function made() {
  const owner = { now: 0, host: { now: () => owner.now }, tables: [] };
  return { owner, states: new KeyedStates(owner) };
}

test("values expire by the wall clock, each by itself", () => {
  const { owner, states } = made();
  states.setTimeToLive("list", { ms: 10 });
  states.setTimeToLive("read", { ms: 10, isRefreshedByReading: true });
  states.setTimeToLive("shown", { ms: 10, showsExpired: true });
  states.setKey("a");
  for (const state of ["read", "shown", "kept"]) states.set(state, null, state);
  states.append("list", 1);
  owner.now = 6;
  states.append("list", 2);
  expect(states.get("read", null)).toBe("read");
  owner.now = 12;
  expect([...states.parts("list")].map(([, value]) => value)).toEqual([2]);
  expect(["read", "shown", "kept"].map((state) => states.get(state, null))).toEqual(["read", "shown", "kept"]);
  owner.now = 30;
  states.sweep(owner.now);
  expect(["read", "shown", "kept"].map((state) => states.get(state, null))).toEqual([undefined, undefined, "kept"]);
});

test("a checkpoint has what was changed, in the order of the lists", () => {
  const { owner, states } = made();
  const store = new MemoryStore();
  const save = () => store.write(takeStateChanges([owner], plainOnly));
  states.setKey({ name: "a" });
  for (const value of [1, 2, 3]) states.append("list", value);
  states.set("map", "x", { deep: [1] });
  save();
  states.remove("list", 1);
  states.append("list", 4);
  states.setKey("gone");
  states.set("map", "x", 1);
  states.clear("map");
  save();
  const { owner: second, states: restored } = made();
  restoreStates([second], store, plainOnly);
  restored.setKey({ name: "a" });
  expect([...restored.parts("list")].map(([, value]) => value)).toEqual([1, 3, 4]);
  expect(restored.get("map", "x")).toEqual({ deep: [1] });
  const keys: unknown[] = [];
  restored.forEachKey("map", (key) => keys.push(key));
  expect(keys).toEqual([{ name: "a" }]);
  restored.set(
    "map",
    "y",
    new (class Own {
      run() {}
    })(),
  );
  expect(() => takeStateChanges([second], plainOnly)).toThrow("an instance of Own");
});

test("a state that a program gives a time to live only later does not expire at once", () => {
  const { owner, states } = made();
  owner.now = 1_000_000;
  states.setKey("a");
  states.set("count", null, 7);
  states.setTimeToLive("count", { ms: 100 });
  expect(states.get("count", null)).toBe(7);
});
