// Tests which changes a project's schema files need, given the registry's verdicts.
import { afterEach, expect, test, vi } from "vitest";
import { Registration } from "../schema/registration.ts";
import { temporaryFolder } from "../test-support/blum-process.ts";
import { readProject } from "./project.ts";
import { schemaChanges } from "./schema-changes.ts";
import { writeFiles } from "./test-support/shop-files.ts";

afterEach(() => void vi.restoreAllMocks());

const text = '"string"';
const io = { environment: {} };
const flags = { profile: "staging" };
const verdicts: Record<string, object> = {
  same: { version: 1 },
  evolved: { warnings: ["a default has changed"] },
  retyped: { differences: [{ description: "another type", remedy: "keep it" }] },
  broken: { differences: ["a", "b"].map((field) => ({ description: `${field} is new`, remedy: "add a default" })) },
};

async function plan(...paths: string[]) {
  const folder = temporaryFolder();
  const files = Object.fromEntries(paths.map((path) => [path, text]));
  writeFiles(folder, { ...files, "blum.yaml": JSON.stringify({ schemas: paths }) });
  const registry = {
    resolve: async () => [],
    version: async () => ({ type: "AVRO", text, references: [] }),
    versions: async (subject: string) => (subject in verdicts ? [1] : []),
    async checkWritable(subject: string) {
      if (subject === "foreign") throw new Error("not permitted");
    },
    register: vi.fn().mockResolvedValue({ id: 1 }),
  };
  const connect = vi.fn().mockResolvedValue(registry);
  vi.spyOn(Registration.prototype, "check").mockImplementation(
    async ({ subject }) => ({ version: null, differences: [], warnings: [], ...verdicts[subject] }) as never,
  );
  return { connect, registry, ...(await schemaChanges({ io, flags, project: readProject(folder) } as never, connect)) };
}

test("a project without schemas needs no registry", async () => {
  const { connect, ...planned } = await plan();
  expect(planned).toMatchObject({ changes: [], schemas: [] });
  expect(connect).not.toHaveBeenCalled();
});

test("new and changed schemas are planned for the cluster's own registry, and registered only later", async () => {
  const { changes, connect, registry, schemas } = await plan("same.avsc", "new.avsc", "evolved.avsc");
  expect(connect).toHaveBeenCalledWith(io, flags, false);
  expect(changes).toMatchObject([
    { action: "create", kind: "schema", name: "new", details: ["AVRO"] },
    { action: "change", name: "evolved", warnings: ["a default has changed"] },
  ]);
  const schema = { text, type: "AVRO", references: [] };
  expect(schemas).toEqual(["new", "evolved"].map((subject) => ({ subject, ...schema })));
  await changes[1]!.make(null as never);
  expect(registry.register.mock.calls).toEqual([["evolved", schema]]);
});

test("all obstacles are shown at once, and scripts are planned with the schemas all the same", async () => {
  const { changes, schemas } = await plan(
    "retyped.avsc",
    "broken.avsc",
    "foreign.avsc",
    "one/same.avsc",
    "two/same.avsc",
  );
  expect(changes).toMatchObject([
    { name: "retyped", obstacle: "another type → keep it" },
    { kind: "schema", name: "broken", obstacle: "a is new → add a default\nb is new → add a default" },
    { name: "foreign", obstacle: expect.stringContaining("not permitted") },
    { name: "same", obstacle: expect.stringMatching(/both .*one.same.avsc and .*two.same.avsc .*keep one$/) },
  ]);
  expect(schemas.map(({ subject }) => subject)).toEqual(["retyped", "broken", "foreign"]);
});
