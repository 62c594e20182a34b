// Tests each lint rule with the smallest file that breaks it and with one that does not.
import { expect, test } from "vitest";
import { circleFindings } from "./circles.ts";
import { dependencyFindings } from "./dependencies.ts";
import { houseFindings } from "./house.ts";
import { importFindings } from "./imports.ts";
import { projectFindings } from "./project.ts";
import { referenceFindings } from "./reference.ts";

const opening = "// What it is.\n";
const rulesOf = (path: string, text: string): string[] => houseFindings({ path, text }).map(({ rule }) => rule);
const importsOf = (path: string, ...names: string[]): string[] =>
  importFindings({ path, text: names.map((name) => `import "${name}";`).join("\n") }).map(({ message }) => message);

test.each([
  ["core/log/segment/segment.ts", "node:fs"],
  ["core/log/segment/segment.ts", "@blumfeld/host/disk"],
  ["core/log/segment/segment.ts", "../../quorum/index.ts"],
  ["core/log/segment/segment.ts", "../../model/record-batch.ts"],
  ["host/disk/file-disk.ts", "@blumfeld/broker"],
  ["broker/session/router.ts", "@blumfeld/client"],
  ["broker/session/router.ts", "../../client/index.ts"],
  ["broker/session/router.ts", "node:net"],
  ["broker/session/router.ts", "blumfeld"],
  ["client/index.ts", "@blumfeld/broker"],
  ["platform/streams/index.ts", "@blumfeld/broker"],
  ["apps/cli/main.ts", "../../testing/support/shared.ts"],
  ["apps/server/node.ts", "@blumfeld/host/simulated"],
  ["host/disk/file-disk.ts", "../simulated/index.ts"],
  ["apps/server/node.ts", "node:fs"],
])("%s may not import %s", (path, name) => {
  expect(importsOf(path, name)).toHaveLength(1);
});

test.each([
  ["core/log/segment/segment.ts", "node:zlib"],
  ["core/log/segment/segment.ts", "../../model/index.ts"],
  ["core/log/segment/segment.ts", "./offset-index.ts"],
  ["core/log/segment.test.ts", "../../testing/support/shared.ts"],
  ["core/log/segment.test.ts", "node:fs"],
  ["core/log/segment.test.ts", "@blumfeld/host/disk"],
  ["core/log/base/log-config.ts", "../model/settings/index.ts"],
  ["host/disk/file-disk.ts", "node:fs"],
  ["broker/session/router.ts", "@blumfeld/core/protocol"],
  ["platform/streams/index.ts", "@blumfeld/client"],
  ["apps/cli/main.ts", "commander"],
  ["testing/commands/fuzz/main.ts", "node:net"],
  ["testing/commands/sim/world.ts", "@blumfeld/host/simulated"],
  ["apps/testkit/index.ts", "@blumfeld/host/simulated"],
  ["core/log/segment.test.ts", "@blumfeld/host/simulated"],
])("%s may import %s", (path, name) => {
  expect(importsOf(path, name)).toEqual([]);
});

test("the message of a refused import carries the reason", () => {
  expect(importsOf("core/quorum/voter.ts", "node:fs")[0]).toContain("simulated from one seed");
});

test("type-only and dynamic imports count", () => {
  const text = 'import type { Broker } from "@blumfeld/broker";\nconst later = import("@blumfeld/broker");\n';
  expect(importFindings({ path: "client/pool.ts", text }).map(({ line }) => line)).toEqual([1, 2]);
});

test("core may not take time or chance from the world", () => {
  const uses = [
    "Date.now()",
    "Math.random()",
    "performance.now()",
    "process.env.HOME",
    "setTimeout(stop, 1)",
    "new Date()",
  ];
  for (const use of uses) {
    expect(rulesOf("core/log/clock.ts", `${opening}const a = ${use};\n`), use).toEqual(["pure-core"]);
    expect(rulesOf("host/process/clock.ts", `${opening}const a = ${use};\n`), use).toEqual([]);
    expect(rulesOf("core/log/clock.test.ts", `${opening}const a = ${use};\n`), use).toEqual([]);
    expect(rulesOf("core/log/clock.ts", `${opening}// ${use}\nconst a = ${JSON.stringify(use)};\n`), use).toEqual([]);
  }
  expect(rulesOf("core/log/clock.ts", `${opening}const a = new Date(5);\n`)).toEqual([]);
});

test("sizes, names, openings, exports, unfinished words, paths", () => {
  const path = "broker/session/router.ts";
  expect(rulesOf(path, `${opening}${"a();\n".repeat(600)}`)).toEqual(["file-length"]);
  expect(rulesOf(path, `${opening}${"a();\n".repeat(599)}`)).toEqual(["file-length"]);
  expect(rulesOf(path, `${opening}${"a();\n".repeat(399)}`)).toEqual([]);
  expect(rulesOf("core/protocol/generated/fetch.ts", `${"a();\n".repeat(900)}`)).toEqual([]);
  expect(rulesOf("broker/theRouter.ts", opening)).toEqual(["file-name"]);
  expect(rulesOf("broker/handlers/00-produce.ts", opening)).toEqual([]);
  expect(rulesOf(path, "a();\n")).toEqual(["opening"]);
  expect(rulesOf(path, `${opening}export default a;\n`)).toEqual(["default-export"]);
  expect(rulesOf(path, `${opening}// ${"TO"}DO more\n`)).toEqual(["unfinished"]);
  expect(rulesOf(path, `${opening}const a = "${"/home"}/someone/x";\n`)).toEqual(["machine-path"]);
  expect(rulesOf(path, `${opening}const a = { ...{ b, c }, d };\n`)).toEqual(["spread"]);
  const privateField = `${opening}class A {\n  private b = 1;\n}\n`;
  expect([rulesOf("client/a.ts", privateField), rulesOf("broker/a.ts", privateField)]).toEqual([["private"], []]);
  expect(rulesOf(path, `${opening}// ${"word ".repeat(32)}\n`)).toEqual(["comment-width"]);
  expect(rulesOf(path, `${opening}function long() {\n${"a();\n".repeat(70)}}\n`)).toEqual(["function-length"]);
});

test("run-time import circles between folders", () => {
  const file = (path: string, ...imports: string[]) => ({ path, text: `${imports.join("\n")}\n` });
  const circle = [
    file("broker/fetch/a.ts", 'import { b } from "../session/b.ts";'),
    file("broker/session/b.ts", 'import { c } from "../quotas/c.ts";'),
    file("broker/quotas/c.ts", 'import { a } from "../fetch/a.ts";'),
    file("broker/index.ts", 'export * from "./fetch/a.ts";'),
  ];
  expect(circleFindings(circle).map((each) => each.file)).toEqual(circle.slice(0, 3).map(({ path }) => path));
  const types = file(
    "broker/quotas/c.ts",
    'import { type a } from "../fetch/a.ts";',
    'export type { b } from "../fetch/a.ts";',
  );
  expect(circleFindings(circle.with(2, types))).toEqual([]);
});

test("the project: lock file, README, documents", () => {
  const files = [
    { path: "package-lock.json", text: '{\n"resolved": "https://registry.example/a.tgz"\n}' },
    { path: "README.md", text: "npm ci && npm test" },
    { path: "docs/reference/configuration.md", text: "`log.dirs`" },
    { path: "docs/reference/errors.md", text: "" },
    { path: "docs/reference/metrics.md", text: "`known_total`" },
    { path: "broker/a.ts", text: 'meter.counter("known_total", "x"); meter.gauge(\n  "unknown_bytes", "x", read);' },
  ];
  const found = projectFindings(files, { settingNames: ["log.dirs", "node.id"], errorNames: [] }).map(
    ({ file, message }) => `${file}: ${message}`,
  );
  expect(found).toEqual([
    expect.stringContaining("names a registry's host"),
    "README.md: lacks the command npm ci && npm start",
    "docs/reference/configuration.md: says nothing of the setting node.id",
    "docs/reference/metrics.md: says nothing of the metric unknown_bytes",
  ]);
});

test("what the client exports says something in its reference", () => {
  const files = [
    { path: "client/index.ts", text: 'export { Admin, type Told, quiet } from "./admin/admin.ts";' },
    {
      path: "client/admin/admin.ts",
      text: `/** Told. */
export class Admin {
  /** Told for all its forms. */
  send(one: string): void;
  send(one: number): void;
  silent(): void {}
  #own(): void {}
}
/** Told. */
export interface Told {}
export const quiet = 1;
export const inside = 2;`,
    },
  ];
  expect(referenceFindings(files).map(({ line, message }) => `${line} ${message.split(" ")[0]}`)).toEqual([
    "6 Admin.silent",
    "11 quiet",
  ]);
});

test("the rules read .tsx files, system tests and the registry's published name", () => {
  expect(rulesOf("apps/console/page/parts/table.tsx", `${opening}export const table = <table />;`)).toEqual([]);
  expect(rulesOf("apps/console/page/Table.tsx", "export default <table />;")).toEqual([
    "file-name",
    "opening",
    "default-export",
  ]);
  expect(importsOf("apps/console/page/parts/table.tsx", "node:fs")).toHaveLength(1);
  expect(rulesOf("broker/replication.property.system.test.ts", "const test = 1;")).toEqual([]);
  expect(importsOf("client/index.ts", "@blumfeld/schema-registry", "@blumfeld/schema-registry/server")).toHaveLength(2);
});

function dependenciesOf(path: string, text: string, manifest: object): string[] {
  const manifests = {
    "package.json": { name: "root", workspaces: ["core", "host"], devDependencies: { vitest: "4" } },
    "core/package.json": { name: "@blumfeld/core" },
    "host/package.json": { name: "@blumfeld/host", ...manifest },
  };
  const files = Object.entries(manifests).map(([path, json]) => ({ path, text: JSON.stringify(json) }));
  const findings = dependencyFindings([
    ...files,
    { path: "vitest.config.ts", text: 'import "vitest";' },
    { path, text },
  ]);
  return findings.map(({ file, message }) => `${file} ${message.split(":")[0]}`);
}

test.each([
  ["host/a.ts", 'import { WebSocket } from "ws";', "ws"],
  ["host/a.tsx", 'export type { Thing } from "@scope/name/part";', "@scope/name"],
  ["host/a.ts", 'const load = () => import("ws/lib");', "ws"],
  ["host/a.ts", 'type Module = typeof import("ws");', "ws"],
  ["host/a.ts", 'import "@blumfeld/core/base";', "@blumfeld/core"],
  ["host/a.ts", 'import "../core/base/index.ts";', "@blumfeld/core"],
  ["host/a.ts", 'import "vitest";', "vitest"],
  ["host/a.test.ts", 'import "ws";', "ws"],
])("%s with %s needs the dependency %s", (path, text, name) => {
  expect(dependenciesOf(path, text, {})).toEqual([`${path} imports ${name}`]);
  expect(dependenciesOf(path, text, { dependencies: { [name]: "1" } })).toEqual([]);
});

test("only tests may import development dependencies, also those of the root", () => {
  const manifest = { devDependencies: { ws: "8" } };
  expect(dependenciesOf("host/a.test.ts", 'import "ws"; import "vitest"; import "node:fs";', manifest)).toEqual([]);
  expect(dependenciesOf("host/a.ts", 'import "ws";', manifest)).toEqual(["host/a.ts imports ws"]);
});

test("a dependency that nothing imports is refused", () => {
  const findings = dependenciesOf("host/a.ts", 'const text = `import "ws"`;', { dependencies: { ws: "8" } });
  expect(findings).toEqual(["host/package.json nothing here imports ws"]);
});
