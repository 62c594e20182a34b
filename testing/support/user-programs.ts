// Compiles, runs and loads programs in a project of installed-packages.ts, with nothing but what is installed there.
import { mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { transformSync } from "esbuild";
import { run } from "../commands/compat/runner/process.ts";
import { briefRunFlags } from "./brief-runs.ts";

/** Writes files by their paths in the project. */
export function writeInto(project: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), text);
  }
}

const strict = "--noEmit --strict --target es2023 --lib es2023,esnext.disposable --module nodenext --types node";

/** The arguments with which Node.js runs the project's compiler. */
export const compilerOf = (project: string): string[] => [
  ...briefRunFlags,
  join(project, "node_modules", "typescript", "bin", "tsc"),
];

/** Type-checks the files in one run of the project's compiler. Returns its errors, each beginning with its file. */
export async function typeErrors(project: string, files: readonly string[], ...flags: string[]): Promise<string[]> {
  const args = [...compilerOf(project), ...strict.split(" "), ...flags, ...files];
  const { code, output } = await run(process.execPath, args, { cwd: project });
  if (code !== 0 && !output.includes("error TS")) throw new Error(`tsc ended with code ${code}:\n${output}`);
  return output.split(/\n(?! )/).filter((error) => error !== "");
}

/** Removes the types of a program, as tsx does. */
export function withoutTypes(program: string): string {
  return transformSync(program, { loader: "ts", format: "esm", target: "node20" }).code;
}

/** The client warns of each program's first dead letter. No page can quote that, because it has the process id. */
const deadLetterWarning =
  /^\(node:\d+\) KafkaClientWarning: a message has failed, and was written to the dead-letter topic .*\n\{.*\}\n(\(Use .*\n)?/gm;

/** Runs Node.js in the project. Returns its other output, and a last line if it did not end well within a minute. */
export async function printedBy(
  project: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const { code, output, timedOut } = await run(process.execPath, args, { cwd: project, env, deadlineMs: 60_000 });
  return (
    output.replace(deadLetterWarning, "") +
    (timedOut ? "did not end within a minute\n" : code === 0 ? "" : `ended with code ${code}\n`)
  );
}

interface Servers {
  readonly blumfeld: typeof import("blumfeld");
  readonly "@blumfeld/schema-registry/server": typeof import("@blumfeld/registry");
}

/** Loads an installed package into this process. */
export function installed<Name extends keyof Servers>(project: string, name: Name): Servers[Name] {
  return createRequire(join(project, "package.json"))(name);
}

/** The path of the installed command `blum`. */
export const installedBlum = (project: string): string => join(project, "node_modules", "blumfeld", "bin", "blum.mjs");
