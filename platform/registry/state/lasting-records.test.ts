// Tests that a registry which starts from a compacted topic knows the same as the one that wrote it.
import { expect, test } from "vitest";
import { RegistryFixture } from "../test-support/registry-fixture.ts";

/** Starts a registry from what compaction leaves: the latest record of each key, and no tombstones. */
function afterCompaction({ written }: RegistryFixture): RegistryFixture {
  const next = new RegistryFixture();
  for (const record of written) {
    if (record.value !== null && written.findLast(({ key }) => key.equals(record.key)) === record) next.replay(record);
  }
  return next;
}

test.each([
  ["a", "/subjects/a"],
  ["a", "/subjects/a/versions/1"],
  [":.other:a", "/subjects/:.other:a"],
])("the id of %s is not used again after DELETE %s", (subject, path) => {
  const registry = new RegistryFixture();
  registry.register(`${subject}-kept`, '"int"');
  expect(registry.register(subject, '"long"').id).toBe(2);
  for (const query of ["", "?permanent=true"]) expect(registry.ask("DELETE", path + query).status).toBe(200);
  expect(afterCompaction(registry).register(subject, '"string"').id).toBe(3);
});

test("versions that an import has cleared or replaced stay away, and so do their ids", () => {
  const registry = new RegistryFixture({ compatibilityLevel: "NONE" });
  for (const schema of ['"int"', '"long"', '"float"']) registry.register("a", schema);
  registry.ask("DELETE", "/subjects/a");
  registry.ask("PUT", "/mode/a", { mode: "IMPORT" });
  registry.register("a", '"bytes"', { id: 9, version: 1 });
  registry.register("a", '"int"', { id: 1, version: 1 });
  registry.ask("DELETE", "/subjects/a");
  const next = afterCompaction(registry);
  expect(next.ask("GET", "/subjects/a/versions?deleted=true").body).toEqual([1]);
  expect(next.register("b", '"string"').id).toBe(10);
});

test("ids and versions end at 2^31 - 1", () => {
  const registry = new RegistryFixture();
  registry.ask("PUT", "/mode/a", { mode: "IMPORT" });
  const post = (subject: string, more: object) =>
    registry.ask("POST", `/subjects/${subject}/versions`, { schema: '"long"', ...more });
  expect(post("a", { id: 2 ** 31 }).status).toBe(422);
  expect(post("a", { id: 1, version: 2 ** 31 }).body).toMatchObject({ error_code: 42202 });
  registry.register("a", '"int"', { id: 2 ** 31 - 1 });
  expect(post("b", {}).body).toMatchObject({ error_code: 42205, message: expect.stringContaining("2147483647") });
  expect(registry.register("b", '"int"').id).toBe(2 ** 31 - 1);
});

test("no context uses the ids that lost records may have had", () => {
  const registry = new RegistryFixture();
  registry.register("a", '"int"');
  registry.state.skipLostIds(10);
  registry.state.skipLostIds(12);
  expect(registry.state.missingIdRecords()).toEqual([{ type: "id-max", context: ".", id: 13 }]);
  registry.state.apply({ type: "context", context: ".named", isGone: false });
  expect(["b", ":.lost:b", ":.named:b"].map((subject) => registry.register(subject, '"long"').id)).toEqual([
    14, 13, 13,
  ]);
});
