// Builds a copy of the project under Wine, and runs its quick tests there.
import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import { projectDir } from "../compat/runner/cache.ts";
import { mustRun } from "../compat/runner/process.ts";
import { npmTarget } from "./user-project.ts";
import type { Wine } from "./wine.ts";

const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), "utf8"));

/** Each entry point of the workspaces with its source file. Both may have a `*`. The most specific come first. */
function entryPoints(root: string): [name: string, file: string][] {
  const all = (readJson(root, "package.json").workspaces as string[]).flatMap((folder) => {
    const { exports = {}, name } = readJson(root, folder, "package.json");
    const names: string[] = folder === "platform/kafkajs" ? [name, "kafkajs"] : [name];
    return Object.entries<string | { default: string }>(exports).flatMap(([entry, target]) => {
      const file = posix.join(folder, typeof target === "string" ? target : target.default);
      return names.map((each): [string, string] => [posix.join(each, entry), `./${file}`]);
    });
  });
  const rank = (name: string): number => (name.includes("*") ? name.length : Number.MAX_SAFE_INTEGER);
  return all.sort(([one], [other]) => rank(other) - rank(one));
}

/**
 * Wine 8 shows npm's links to the workspaces as folders, so every module would be loaded twice. This tells esbuild, tsx
 * and Vite where the links lead.
 */
function bypassLinks(root: string): void {
  const entries = entryPoints(root);
  const tsconfig = readJson(root, "tsconfig.json");
  for (const [name, file] of entries) tsconfig.compilerOptions.paths[name] = [file];
  writeFileSync(join(root, "tsconfig.json"), JSON.stringify(tsconfig));
  const aliases = entries.map(([name, file]) => {
    const find = new RegExp(`^${name.replace("*", "(.*)")}$`);
    return `{ find: ${find}, replacement: ${JSON.stringify(posix.join("C:/blumfeld", file.replace("*", "$1")))} }`;
  });
  const config = `import usual from "./vitest.config.ts";\nexport default { ...usual, resolve: { alias: [${aliases}] } };\n`;
  writeFileSync(join(root, "wine.config.ts"), config);
}

export async function runTestsUnderWine(wine: Wine, filters: readonly string[]): Promise<boolean> {
  const root = join(wine.drive, "blumfeld");
  const listed = await mustRun("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: projectDir,
  });
  for (const file of listed.split("\0").filter((each) => each !== "" && existsSync(join(projectDir, each))))
    cpSync(join(projectDir, file), join(root, file));
  await mustRun("npm", ["ci", "--prefer-offline", ...npmTarget("win32", "x64")], { cwd: root });
  bypassLinks(root);
  if (!(await wine.node(["tools/build/build.mjs"], root))) return false;
  // The modules that CI has transformed for Linux are of no use here.
  delete process.env.BLUMFELD_MODULES_FOLDER;
  const vitest = ["node_modules/vitest/vitest.mjs", "run", "--config", "wine.config.ts", "--project", "quick-*"];
  return wine.node([...vitest, ...filters], root, 3_600_000);
}
