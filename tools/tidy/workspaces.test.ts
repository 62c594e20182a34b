import { expect, test } from "vitest";
import { houseFindings } from "./house.ts";
import { workspaceFindings } from "./workspaces.ts";

const messagesOf = (files: Readonly<Record<string, string>>): string[] =>
  workspaceFindings(
    Object.entries(files).map(([path, name]) => ({ path, text: `import type { Thing } from "${name}";` })),
  ).map(({ message }) => message);

test.each([
  ["apps/console/service/a.ts", "../../cli/main.ts", "by its package name"],
  ["core/log/a.test.ts", "../../testing/golden/index.ts", "by its package name"],
  ["tools/docs/a.ts", "../../apps/cli/main.ts", "by its package name"],
  ["platform/sql/a.ts", "@blumfeld/connect/plugins/index.ts", "past the entry points"],
  ["client/a.ts", "./test-support/model-cluster.ts", "test helpers"],
  ["client/test-double/a.ts", "node:assert", "named test-support"],
  ["platform/sql/plan/testing/a.ts", "node:assert", "named test-support"],
  ["platform/sql/operators/joins/a.ts", "@blumfeld/host/disk", "no IO"],
  ["platform/sql/operators/joins/a.ts", "../../jobs/index.ts", "no IO"],
  ["platform/streams/operators/a.ts", "@blumfeld/client", "no IO"],
])("%s may not import %s", (path, name, reason) => {
  expect(messagesOf({ [path]: name })).toEqual([expect.stringContaining(reason)]);
});

test.each([
  ["apps/console/service/a.ts", "@blumfeld/operations/groups/undo"],
  ["platform/sql/a.test.ts", "@blumfeld/connect/plugins/index.ts"],
  ["client/a.test.ts", "./test-support/model-cluster.ts"],
  ["platform/sql/operators/joins/a.ts", "../base/row.ts"],
  ["platform/streams/operators/a.ts", "@blumfeld/state"],
  ["testing/support/a.ts", "../../tools/package/packages.ts"],
])("%s may import %s", (path, name) => {
  expect(messagesOf({ [path]: name })).toEqual([]);
});

test("workspaces may not import each other, even for types, in tests or through a third", () => {
  const cli = { "apps/cli/a.ts": "@blumfeld/console" };
  expect(messagesOf({ ...cli, "apps/console/a.ts": "@blumfeld/cli" })).toHaveLength(2);
  expect(messagesOf({ ...cli, "apps/console/a.test.ts": "@blumfeld/cli" })).toHaveLength(2);
  const chain = { ...cli, "apps/console/a.ts": "@blumfeld/terminal/io" };
  expect(messagesOf(chain)).toEqual([]);
  expect(messagesOf({ ...chain, "apps/terminal/a.ts": "@blumfeld/cli" })).toHaveLength(3);
});

test("tests may use testing/, which imports every workspace", () => {
  expect(messagesOf({ "core/a.test.ts": "@blumfeld/testing/golden", "testing/a.ts": "@blumfeld/core/base" })).toEqual(
    [],
  );
});

test("operators take neither time nor chance from the world", () => {
  const text = "// An operator.\nconst now = Date.now();\n";
  expect(houseFindings({ path: "platform/sql/operators/a.ts", text }).map(({ rule }) => rule)).toEqual(["pure-core"]);
});
