// Installs the real libraries that the client knows only by their shapes.
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { cached } from "../commands/compat/runner/cache.ts";
import { npmInstall } from "./installed-packages.ts";

const packages = ["drizzle-orm@0.45.4", "kysely@0.28.21", "zod@4.6.7", "pg@8.23.1"];

/** Returns the function that loads them. */
export async function installDatabaseLibraries(): Promise<NodeJS.Require> {
  const installed = await cached("database-libraries", packages.join(), async (folder) => {
    writeFileSync(join(folder, "package.json"), '{ "private": true }\n');
    await npmInstall(folder, packages);
  });
  return createRequire(join(installed, "package.json"));
}
