// Installs and starts the Python tools that judge the services. Each has a folder here with a `requirements.txt`.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { compatDir } from "../runner/cache.ts";
import { hasOnlyLoopback } from "../runner/loopback.ts";
import { type CommandOptions, mustRun, run } from "../runner/process.ts";
import { environmentFor } from "../runner/python.ts";

export const toolsDir = join(compatDir, "tools");

const withoutTelemetry = {
  DO_NOT_TRACK: "1",
  SCARF_NO_ANALYTICS: "true",
  DBT_SEND_ANONYMOUS_USAGE_STATS: "false",
  DATAHUB_TELEMETRY_ENABLED: "false",
  OTEL_SDK_DISABLED: "true",
  AWS_EC2_METADATA_DISABLED: "true",
};

/** Returns the folder with the tool's programs. */
export const installTool = (name: string): Promise<string> =>
  environmentFor(`tools-${name}`, join(toolsDir, name, "requirements.txt"));

export type PythonTool = Awaited<ReturnType<typeof pythonTool>>;

/** Gives a test the programs of a tool, such as `python` or `dbt`. They start in `home`, an empty home folder. */
export async function pythonTool(name: string) {
  if (!hasOnlyLoopback())
    throw new Error(`${name} must run in a network namespace; use npm run check -- compat tools-${name}`);
  const bin = await installTool(name);
  const home = mkdtempSync(join(tmpdir(), `blumfeld-${name}-`));
  const env = { ...withoutTelemetry, HOME: home, PATH: `${bin}:${process.env.PATH}`, NO_PROXY: "*", no_proxy: "*" };
  const completed = (options: CommandOptions = {}) => ({ cwd: home, ...options, env: { ...env, ...options.env } });
  return {
    home,
    /** The folder with the test's own files. */
    folder: join(toolsDir, name),
    run: (program: string, args: readonly string[], options?: CommandOptions) =>
      run(join(bin, program), args, completed(options)),
    mustRun: (program: string, args: readonly string[], options?: CommandOptions) =>
      mustRun(join(bin, program), args, completed(options)),
    [Symbol.dispose]: () => rmSync(home, { recursive: true, force: true }),
  };
}
