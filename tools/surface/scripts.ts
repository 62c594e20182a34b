// Lists the npm scripts of a clone: `script bench`.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const checkProgram = /^tsx (testing\/commands)\/main\.ts (\S+)/;

const scriptsIn = (root: string): Record<string, string> =>
  JSON.parse(readFileSync(join(root, "package.json"), "utf8")).scripts;

/** A script whose program or check is gone is left out, because its name alone keeps no promise. */
export function scriptLines(root: string, scripts = scriptsIn(root)): string[] {
  return Object.entries(scripts)
    .filter(([, command]) => command !== "" && programsOf(command).every((path) => existsSync(join(root, path))))
    .map(([name]) => `script ${name}`);
}

const programsOf = (command: string): string[] =>
  command.replace(checkProgram, "tsx $1/$2/main.ts").match(/(?<=\b(?:tsx|node) )[^-\s]\S*/g) ?? [];
