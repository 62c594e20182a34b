import { expect, test, vi } from "vitest";
import { stateTopic } from "../base/index.ts";
import { refusal, startMs, withFakes } from "../test-support/fake-cluster.ts";
import { readState, StoredState, storedObstacle } from "./stored-state.ts";

test(
  "the state is read again after its topic has lost its end, was deleted or had no leader",
  withFakes(async ({ target }) => {
    const state = new StoredState();
    const keysAfter = async (...names: string[]) => {
      target.tables.set(
        stateTopic,
        names.map((name) => ({ key: `shared/${name}`, value: "{}" })),
      );
      return [...(await state.update(target.admin)).tables.shared.keys()].join("");
    };
    expect([
      state.presence,
      await keysAfter("a", "b"),
      await keysAfter("c"),
      await keysAfter("read", "d"),
      state.presence,
    ]).toEqual(["absent", "ab", "abc", "abcd", "present"]);
    target.tables.clear();
    await state.update(target.admin);
    vi.spyOn(target.admin, "describeTopics").mockResolvedValueOnce([
      { error: null, partitions: [{ leader: -1 }] },
    ] as never);
    const waiting = vi.spyOn(target.admin, "listOffsets");
    expect([await keysAfter("e", "f"), waiting.mock.calls[0]]).toEqual([
      "abcdef",
      [[{ topic: stateTopic, partition: 0, spec: "latest" }]],
    ]);
    waiting.mockRejectedValueOnce(target.failure(refusal));
    await expect(state.update(target.admin)).rejects.toThrow(refusal);
  }),
);

test(
  "a withdrawal concerns one notice of one owner, and a cut counts only while its standby knows cuts",
  withFakes(async ({ parts, target }) => {
    const { state } = await parts();
    for (const owner of ["a", "b"])
      for (const subject of ["x", "y"]) await state.raise(owner, { subject, kind: "missing", text: "Lost." });
    expect(await state.withdraw("a", (subject) => subject === "x")).toEqual(["x"]);
    const read = await readState(target.admin);
    expect([read.noticesOf("a"), read.noticesOf("b").length, read.damagedCount]).toMatchObject([
      [{ subject: "y", owner: "a", sinceMs: startMs }],
      2,
      0,
    ]);
    await state.write(
      "cut",
      ["a", "b"].map((id) => [id, { obstacle: null, hasJournal: false }]),
    );
    await state.write(
      "standby",
      ["b", "c"].map((id) => [id, { knowsCuts: true } as never]),
    );
    expect(["a", "b", "c"].map((id) => storedObstacle(state, id))).toEqual(["behind", null, "behind"]);
  }),
);

test(
  "a value that is no object is damaged, but a kind of a later release is not",
  withFakes(async ({ target }) => {
    target.tables.set(stateTopic, [
      { key: "cut/a", value: "1" },
      { key: "cut/b", value: "null" },
      { key: "later/c", value: "{}" },
    ]);
    const { damagedCount, tables } = await readState(target.admin);
    expect([damagedCount, tables.cut.size]).toEqual([2, 0]);
  }),
);
