// npm run docs: builds the manual as a site in tools/site/dist, and fails if a link or an anchor leads nowhere,
// or if a common search does not find its guide.
// With --serve it then serves the site on 127.0.0.1. docs/decisions/0049 explains the parts.
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { writeFiles } from "../package/declarations.ts";
import { deadLinks } from "./dead-links.ts";
import { redirectPages } from "./moved-pages.ts";
import { collectPages, isForUsers } from "./pages.ts";
import { referencePages } from "./reference.ts";
import { searchProblems } from "./search.ts";
import { sidebarOf } from "./sidebar.ts";

const here = fileURLToPath(new URL(".", import.meta.url));
const root = join(here, "..", "..");
const work = join(here, ".work");
const site = join(here, "dist");
const { values } = parseArgs({ options: { serve: { type: "boolean" } } });

function mustRun(commandLine: string): void {
  const { status } = spawnSync(commandLine, { cwd: here, shell: true, stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}

function failAt(problems: readonly string[]): void {
  for (const problem of problems) process.stdout.write(`FAIL  ${problem}\n`);
  if (problems.length > 0) process.exit(1);
}

/** Installs VitePress, unless the lock file is the one that was installed last. */
function install(): void {
  const lock = join(here, "package-lock.json");
  const installed = join(here, "node_modules", ".installed-lock");
  if (existsSync(installed) && readFileSync(installed).equals(readFileSync(lock))) return;
  mustRun("npm ci --include=dev --ignore-scripts --prefer-offline");
  cpSync(lock, installed);
}

install();
const { images, pages, problems } = collectPages(root, referencePages(root));
failAt(problems);
rmSync(work, { recursive: true, force: true });
writeFiles(join(work, "pages"), pages);
writeFiles(work, new Map([["sidebar.json", JSON.stringify(sidebarOf(pages))]]));
writeFiles(work, new Map([["searched.json", JSON.stringify([...pages.keys()].filter(isForUsers))]]));
cpSync(join(root, "docs", "public"), join(work, "pages", "public"), { recursive: true });
for (const [path, source] of images) cpSync(join(root, source), join(work, "pages", path));
mustRun("npm run --silent build");
writeFiles(site, redirectPages());
failAt([...deadLinks(site), ...(await searchProblems(site))]);
process.stdout.write(`docs: ${pages.size} pages in tools/site/dist\n`);
if (values.serve === true) mustRun("npm run --silent serve");
