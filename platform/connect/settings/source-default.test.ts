// The configuration with which a source runs.
import { expect, test } from "vitest";
import { runningConfigOf } from "./source-default.ts";

test("a stored default adds transactions and a topic, and the user's settings win", () => {
  const sourceDefault = { obstacle: null, offsetsTopic: "a-blumfeld-offsets" };
  expect(runningConfigOf({ config: { name: "a" }, sourceDefault })).toEqual({
    name: "a",
    "blumfeld.exactly.once": "true",
    "offsets.storage.topic": "a-blumfeld-offsets",
  });
  const config = { "blumfeld.exactly.once": "false", "offsets.storage.topic": "own" };
  expect(runningConfigOf({ config, sourceDefault })).toEqual(config);
});

test("a source with an obstacle, or of an earlier release, gets no transactions", () => {
  expect(runningConfigOf({ config: {}, sourceDefault: { obstacle: "it cannot" } })).toEqual({});
  expect(runningConfigOf({ config: {} })).toEqual({});
});
