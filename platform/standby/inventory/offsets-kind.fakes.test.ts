import { expect, test, vi } from "vitest";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { type Change, itemKey } from "./kind.ts";
import { offsetsKind } from "./offsets-kind.ts";
import { itemsOf } from "./test-support/steps.ts";

const removalOf = (id: string, topic = "a"): Change => ({
  key: itemKey(id, topic),
  value: null,
  present: "",
  isShared: true,
});

test(
  "offsets are removed only if the source is sure, and the group is idle",
  withFakes(async ({ source, target }) => {
    source.commit("back", "a", 1);
    source.commit("gone", "other", 1);
    source.commit("reset", "a", -1);
    source.group("failing");
    source.faults = {
      "group hidden": refusal,
      "group slow": outage,
      "group unknown": "GROUP_ID_NOT_FOUND",
      "group failing": "INVALID_REQUEST",
    };
    target.join("busy", "app");
    const changes = ["back", "reset", "failing", "hidden", "slow", "busy", "gone", "unknown"].map((id) =>
      removalOf(id),
    );
    expect(changes.map(await offsetsKind.guard(target, changes, source))).toEqual([
      ...Array(5).fill(expect.stringContaining("does not say")),
      "the group has members",
      null,
      null,
    ]);
    const kept = { ...removalOf("busy"), value: "" };
    expect((await offsetsKind.guard(target, [kept], source))(kept)).toBeNull();
  }),
);

test(
  "a group is deleted with its last offsets",
  withFakes(async ({ target }) => {
    for (const id of ["all", "some"]) for (const topic of ["a", "b"]) target.commit(id, topic, 1);
    const deleteGroupOffsets = vi.fn(async () => []);
    target.stub({ deleteGroupOffsets });
    await offsetsKind.write(target, [removalOf("some"), removalOf("all"), removalOf("all", "b"), removalOf("gone")]);
    expect([target.changes, deleteGroupOffsets.mock.calls]).toMatchObject([
      ["forget all"],
      [["some", [{ topic: "a" }]]],
    ]);
    expect(await itemsOf(offsetsKind, target)).toEqual({ "some in a": "", "some in b": "" });
  }),
);
