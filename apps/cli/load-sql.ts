// Loads `blum sql` together with the code that V8 has compiled from it during the build (tools/build/store-compiled.ts).
import { limitHeapGrowth, loadCompiled, pathBesideBundle } from "@blumfeld/host/process";
import { sqlHeapGrowthPercent } from "./services/sql-row.ts";

export type CompiledSql = typeof import("./sql-entry.ts");

/**
 * Prepares this process for SQL, and loads the command. Returns undefined if there is no compiled code for this version of Node.js. `blum sql` is then loaded
 * like any other command, which takes longer.
 */
export function loadCompiledSql(): CompiledSql | undefined {
  const path = pathBesideBundle("sql.cjs");
  const compiled = path === null ? undefined : (loadCompiled(path) as CompiledSql | undefined);
  // V8 refuses stored code after one of its flags has changed, so the heap's flag is set only after the code is loaded.
  limitHeapGrowth(sqlHeapGrowthPercent);
  return compiled;
}
