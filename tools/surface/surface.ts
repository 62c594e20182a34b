// Lists everything that users can rely on, one sorted line each: commands, exports with their types, settings, metrics,
// HTTP routes, environment variables, Connect's plug-ins, roles, npm scripts, and the functions and options of SQL and
// of ksqlDB.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { livePage, probePages } from "@blumfeld/host/http";
import { aggregates } from "@blumfeld/sql/functions/aggregates/index.ts";
import { functions } from "@blumfeld/sql/functions/index.ts";
import { commandLines } from "./commands.ts";
import { ksqlLines } from "./ksql.ts";
import { permissionLines } from "./permissions.ts";
import { pluginLines } from "./plugins.ts";
import { scriptLines } from "./scripts.ts";
import { serviceLines } from "./services.ts";
import { sqlSettingLines } from "./sql-settings.ts";
import { sqlTableLines } from "./sql-tables.ts";

export async function surfaceOf(root: string): Promise<string[]> {
  const { exportedTypes } = await import("./exported-types.ts");
  return [...new Set([...(await linesWithoutExports(root)), ...exportedTypes(root)])].sort();
}

/** Everything but the exports, for which the compiler has to read the whole project. */
export async function linesWithoutExports(root: string): Promise<string[]> {
  return [
    ...(await commandLines()),
    ...tableRows(root, "docs/reference/configuration.md").map((cells) => `setting ${cells.slice(0, 4).join(" | ")}`),
    ...tableRows(root, "docs/reference/metrics.md").map((cells) => `metric ${cells.slice(0, 2).join(" | ")}`),
    // A connector reports its metrics only while it is connected to a database, so their names come from the source.
    ...inSources(root, ["platform/connectors"], /"(blumfeld_cdc_[a-z_]+)"/g).map(
      (name) => `metric \`${name}\` | gauge`,
    ),
    ...matches(root, "apps/server/metrics-page.ts", /^ +"(\/[a-z/]+)":/gm).map((path) => `route ${path}`),
    ...matches(root, "apps/server/metrics-page.ts", /\.\.\.(probePages)\(/g)
      .flatMap(() => Object.keys(probePages(() => livePage)))
      .map((path) => `route ${path}`),
    ...environmentVariables(root).map((name) => `environment ${name}`),
    ...(await serviceLines()),
    ...pluginLines(),
    ...[...functions, ...aggregates].flatMap(({ names }) => names.map((name) => `sql function ${name}`)),
    ...sqlTableLines(),
    ...(await sqlSettingLines()),
    ...ksqlLines(),
    ...permissionLines(),
    ...scriptLines(root),
  ];
}

/** The rows of a generated document's tables whose first cell is a name. `npm run codegen -- --check` keeps these documents current. */
function tableRows(root: string, document: string): string[][] {
  return readFileSync(join(root, document), "utf8")
    .split("\n")
    .filter((line) => line.startsWith("| `"))
    .map((line) =>
      line
        .split("|")
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
}

function matches(root: string, file: string, pattern: RegExp): string[] {
  return Array.from(readFileSync(join(root, file), "utf8").matchAll(pattern), ([, text]) => text!);
}

/** What the first group of `pattern` matches in the source files of these folders, without tests. */
function inSources(root: string, folders: readonly string[], pattern: RegExp): string[] {
  return folders.flatMap((folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory())
        return /^(node_modules|testing)$/.test(entry.name) ? [] : inSources(root, [path], pattern);
      return /^[^.]+\.ts$/.test(entry.name) ? matches(root, path, pattern) : [];
    }),
  );
}

/** The variables that the source names. Those of options and of services come from their tables. */
function environmentVariables(root: string): string[] {
  const pattern = /((?<=\b(?:environment|process\.env)\.)[A-Z][A-Z_]+|\bBLUM(?:FELD)?_[A-Z_]+)\b/g;
  const names = inSources(root, ["apps", "broker", "client", "core", "host", "platform"], pattern);
  // Not for users: `blum start` sets BLUM_SUPERVISED for its own processes, DATABASE_PASSWORD is an example, and
  // the others steer tests or a library.
  const internal =
    /^(BLUM_SUPERVISED|DATABASE_PASSWORD|BLUMFELD_(TEST_.*|SEEDS|PROPERTY_RUNS|SCREENSHOTS)|AWS_SDK_JS_.*)$/;
  return names.filter((name) => !internal.test(name));
}
