import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { journalTopicOf } from "./cut-journal.ts";
import { formerSourcesOf, moveNotices, noteFormerSources, retireFormerSources } from "./former-sources.ts";

test(
  "a former source stays while a hidden topic may follow it, and hands over its notices when it is forgotten",
  withFakes(async ({ parts, target }) => {
    for (const name of ["hidden", journalTopicOf("north")]) target.add(name);
    target.faults = { "describe hidden": refusal, delete: refusal };
    const all = await parts();
    const { state } = all;
    const subjects = () =>
      ["north", "east"].map((owner) =>
        state
          .noticesOf(owner)
          .map(({ subject }) => subject)
          .sort(),
      );
    for (const subject of ["a", "b"]) await state.raise("north", { subject, kind: "missing", text: "Lost." });
    await state.write("standby", [["north", {} as never]]);
    await noteFormerSources(all, ["north"]);
    await moveNotices(all, "north", (subject) => subject === "a");
    await retireFormerSources(all);
    expect([formerSourcesOf(all), subjects()]).toEqual([["north"], [["b"], ["a"]]]);
    await state.write("standby", [["north", null]]);
    await retireFormerSources(all);
    expect([formerSourcesOf(all), subjects()]).toEqual([[], [[], ["a", "b", "journal"]]]);
  }),
);
