// The table of testing/README.md that says for each product folder what tests it. It is made from the lists by which
// CI chooses its steps, and from the test files that exist.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { longRuns } from "@blumfeld/testing/commands/ci/long-runs.ts";
import { foldersBySuite } from "@blumfeld/testing/commands/ci/system-suites.ts";
import { seededChecks } from "@blumfeld/testing/commands/seeded/checks.ts";
import { killTests } from "@blumfeld/testing/commands/seeded/kill-tests.ts";
import { filesBelow } from "@blumfeld/testing/support/project-files.ts";

const heading = "| folder | tests beside it |";
/** These workspaces are so large that each of their folders gets a row. */
const splitFolders = ["core", "broker", "platform/connectors"];

interface Covering {
  readonly name: string;
  readonly folders: readonly string[];
}

const overlaps = (one: string, other: string): boolean =>
  `${one}/`.startsWith(`${other}/`) || other.startsWith(`${one}/`);

function productFolders(root: string, files: readonly string[]): string[] {
  const { workspaces } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { workspaces: string[] };
  const subfoldersOf = (folder: string): string[] => {
    const pattern = new RegExp(`^${folder}/(?!test-support/|testdata/)[^/]+(?=/.*\\.ts$)`);
    return [...new Set(files.flatMap((file) => pattern.exec(file)?.[0] ?? []))];
  };
  return workspaces
    .filter((folder) => folder !== "testing")
    .flatMap((folder) => (splitFolders.includes(folder) ? subfoldersOf(folder) : [folder]));
}

function rowOf(folder: string, files: readonly string[]): string {
  const own = files.filter((file) => file.startsWith(`${folder}/`));
  const tiers = [
    ...(own.some((file) => /(?<!\.system|\.long)\.(test|golden|sim)\.ts$/.test(file)) ? ["quick"] : []),
    ...(own.some((file) => file.endsWith(".system.test.ts")) ? ["system"] : []),
  ];
  const covering = (all: readonly Covering[]): string[] =>
    all.filter(({ folders }) => folders.some((each) => overlaps(folder, each))).map(({ name }) => name);
  const suites = Object.entries(foldersBySuite).map(([name, folders]) => ({ name, folders }));
  const checks = [suites, [...seededChecks, ...killTests], longRuns];
  const cells = [tiers, ...checks.map((all) => covering(all).map((name) => `\`${name}\``))];
  return `| \`${folder}\` | ${cells.map((names) => names.join(", ") || "–").join(" | ")} |`;
}

/** Returns the page with its table made anew. */
export function testingReadme(root: string): string {
  const files = filesBelow(root).map((file) => file.slice(root.length + 1));
  const table = [
    `${heading} system suites | seeded checks and kill tests | long runs |`,
    "| --- | --- | --- | --- | --- |",
    ...productFolders(root, files).map((folder) => rowOf(folder, files)),
  ];
  const page = readFileSync(join(root, "testing/README.md"), "utf8");
  const start = page.indexOf(heading);
  const end = page.indexOf("\n\n", start);
  return page.slice(0, start) + table.join("\n") + page.slice(end);
}
