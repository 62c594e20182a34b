// A user's project with the installed tarballs and a copy of examples/, in which the examples of this process run.
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { developerProject } from "../../support/installed-packages.ts";
import { writeInto } from "../../support/user-programs.ts";
import { projectDir } from "../compat/runner/cache.ts";

let made: Promise<string> | null = null;

/** Returns the project's folder. The first call makes it. */
export function examplesProject(): Promise<string> {
  made ??= developerProject().then((project) => {
    // The flights example imports workspaces that are not published, so it runs only in a clone.
    const filter = (path: string) => path !== join(projectDir, "examples", "flights");
    cpSync(join(projectDir, "examples"), join(project, "examples"), { recursive: true, filter });
    // NestJS needs TypeScript's older decorators.
    writeInto(project, { "tsconfig.json": '{ "compilerOptions": { "experimentalDecorators": true } }' });
    return project;
  });
  return made;
}

export async function removeExamplesProject(): Promise<void> {
  if (made !== null) rmSync(await made, { recursive: true, force: true });
  made = null;
}
