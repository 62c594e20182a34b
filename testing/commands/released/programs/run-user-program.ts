// Runs a program of the folder `users` on the libraries of the site's build.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { requireBanner } from "../../../support/bundling.ts";
import { projectDir } from "../../compat/runner/cache.ts";
import { mustRun } from "../../compat/runner/process.ts";
import type { Site } from "../platform/site.ts";

const deadlineMs = 180_000;

/** The program gets the brokers' address, and then `args`. */
export async function runUserProgram(site: Site, name: string, ...args: string[]): Promise<void> {
  const contents = readFileSync(join(projectDir, "testing/commands/released/programs/users", `${name}.ts`), "utf8");
  const outfile = join(site.root, `${name}.mjs`);
  await build({
    // As a file, the program would always find the libraries of the current build.
    stdin: { contents, loader: "ts", resolveDir: site.build },
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node20",
    logLevel: "error",
    banner: { js: requireBanner },
  });
  await mustRun(process.execPath, [outfile, site.nodes.bootstrapServers, ...args], { cwd: site.root, deadlineMs });
}
