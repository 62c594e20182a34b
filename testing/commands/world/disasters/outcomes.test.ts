// A cell of the table of parts and disasters shows the worst of its steps.
import { expect, test } from "vitest";
import { Outcomes } from "./outcomes.ts";

const parts = [{ name: "sink" }, { name: "source" }];
const calm = { aloud: new Map<string, string>(), faults: new Map<string, string>(), recoveries: [] };

test("a right step hides neither a reason nor a fault", () => {
  const outcomes = new Outcomes(["switch", "force"]);
  outcomes.note("switch", parts, { ...calm, recoveries: [["current after", 12]] });
  outcomes.note("switch", parts, { ...calm, recoveries: [["current after", 9.5]] });
  outcomes.note("force", parts, { ...calm, aloud: new Map([["source", "Its log is gone."]]) });
  outcomes.note("force", parts, { ...calm, faults: new Map([["sink", "an order is missing"]]) });
  outcomes.note("force", parts, calm);
  expect(outcomes.lines()).toEqual([
    "",
    "         switch  force",
    "cluster  right   right",
    "sink     right   WRONG",
    "source   right   aloud 1",
    "aloud 1: Its log is gone.",
    "current after: 12.0, 9.5 s",
  ]);
});

test("a step that was broken off makes no part right", () => {
  const outcomes = new Outcomes(["switch"]);
  outcomes.note("switch", parts, { ...calm, faults: new Map([["machine", "the command has failed"]]) });
  expect(outcomes.lines().slice(2)).toEqual(["cluster  WRONG", "sink     .", "source   ."]);
});

test("other events make no table", () => {
  const outcomes = new Outcomes(["switch"]);
  outcomes.note("crash", parts, calm);
  expect(outcomes.lines()).toEqual([]);
});
