// Which fault the console shows for an output that is not current.
import { absentStep, type Obstacle, Pipelines } from "@blumfeld/core/freshness";
import { expect, test } from "vitest";
import { UsageModel } from "./usage-model.ts";
import { type User, userOf } from "./user.ts";

function faults(state: Obstacle["state"], more: Partial<User> = {}): string[] {
  const told = [
    userOf({ id: "1", kind: "connector", name: "shop", role: "source connector", ...more }),
    userOf({
      id: "2",
      kind: "job",
      name: "totals",
      role: "SQL job",
      about: { kind: "job", name: "totals", id: "f00" },
    }),
  ];
  const steps = [
    { ...absentStep("connector", "shop", { state, reason: "" }), writes: ["orders"] },
    { ...absentStep("job", "f00", { state: "starting", reason: "" }), reads: ["orders"] },
  ];
  const model = new UsageModel({
    topics: [],
    groups: [],
    producers: [],
    gaps: [],
    told,
    pipelines: new Pipelines(steps, 0),
  });
  return told.flatMap((user) => model.freshnessFaultOf(user) ?? []).map(({ label, level }) => `${level} ${label}`);
}

test("the step with the cause has the fault, and the one behind it a warning", () => {
  expect(faults("stalled")).toEqual(["problem stalled", "warning held back"]);
  expect(faults("incomplete")).toEqual(["problem incomplete", "warning held back"]);
  expect([faults("starting"), faults("unknown")]).toEqual([[], []]);
});

test("what the step's state or notices show is not repeated", () => {
  const notices = [{ subject: "gap", kind: "missing", text: "", sinceMs: 0 }] as const;
  expect(faults("paused", { idle: "paused" })).toEqual(["warning held back"]);
  expect(faults("stalled", { fault: { level: "problem", label: "failed", text: "" } })).toEqual(["warning held back"]);
  expect(faults("incomplete", { notices })).toEqual(["warning held back"]);
  expect(faults("stalled", { notices })).toContain("problem stalled");
});
