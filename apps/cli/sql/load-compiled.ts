// Loads `blum sql` together with the code that V8 has compiled from it during the build (tools/build/store-compiled.ts).
import { loadCompiled, pathBesideBundle } from "@blumfeld/host/process";

export type CompiledSql = typeof import("./compiled-entry.ts");

/** Returns undefined if there is no compiled code for this version of Node.js. `blum sql` is then loaded like any other command, which takes longer. */
export function loadCompiledSql(): CompiledSql | undefined {
  const path = pathBesideBundle("sql.cjs");
  return path === null ? undefined : (loadCompiled(path) as CompiledSql | undefined);
}
