// A Vite plug-in that makes calls between modules about as fast in tests as they are in the bundle. Vite's module runner
// turns each use of an import into a getter call on a hash table, and one more for each index.ts on the way. V8 cannot
// inline through these. Once a module has run, its exports no longer change, so they become plain properties.
import type { Plugin } from "vitest/config";

/**
 * Runs as the last statement of each module. An export that is still undefined, as in a cycle of imports, keeps its
 * getter. V8 gives an object a fixed layout once it is some object's prototype.
 */
const lastStatement = `
;((exports, { create, defineProperty, entries }) => {
  for (const [name, value] of entries(exports))
    if (value !== undefined) defineProperty(exports, name, { value, writable: true });
  create(exports);
})(__vite_ssr_exports__, globalThis.Object);`;

export const plainExports: Plugin = {
  name: "blumfeld:plain-exports",
  transform(code, id) {
    if (id.includes("/node_modules/") || !/\.tsx?$/.test(id)) return null;
    const variable = /^export (?:let|var) (\w+)/m.exec(code)?.[1];
    if (variable !== undefined)
      throw new Error(`${id} exports the variable ${variable}, whose changes tests would not see. Export a function.`);
    // No line moves, so the source map stays as it is.
    return { code: code + lastStatement, map: null };
  },
};
