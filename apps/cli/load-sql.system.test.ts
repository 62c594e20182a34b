// Runs `blum sql` as a program, which loads the bundle dist/sql.cjs. A user's module imports other copies of SQL's classes than the bundle has.
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { build } from "esbuild";
import { expect, onTestFinished, test } from "vitest";

const root = fileURLToPath(new URL("../..", import.meta.url));
const isBuilt = existsSync(join(root, "dist", "blum.mjs"));
const contents = `
  import { scalarFunction, sql } from "@blumfeld/sql/functions";
  export const twice = scalarFunction({ takes: [sql.int], returns: sql.int, call: (number) => 2 * number });`;

test.runIf(isBuilt)("the built command calls a function of a user's module", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "blumfeld-sql-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const outfile = join(cwd, "functions.cjs");
  await build({ stdin: { contents, resolveDir: root }, bundle: true, platform: "node", outfile, logLevel: "error" });
  const script = "CREATE FUNCTION twice AS './functions.cjs#twice' LANGUAGE JAVASCRIPT; SELECT twice(21) AS answer";
  const args = [join(root, "bin", "blum"), "sql", "--json", script];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd });
  expect(JSON.parse(stdout)).toMatchObject({ answer: 42 });
});
