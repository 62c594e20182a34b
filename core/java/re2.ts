// The library re2js. Its types stay out of the files that index.ts exports, because the published packages bundle it.
import type { RE2JS } from "re2js";
import { loadRe2js } from "./load-re2js.cjs";

/** Compiles a pattern with re2js. Returns the reason if re2js refuses it. */
export function compileRe2(pattern: string): RE2JS | string {
  const re2js = loadRe2js() as typeof import("re2js");
  try {
    return re2js.RE2JS.compile(pattern);
  } catch (error) {
    if (error instanceof re2js.RE2JSException) return error.message;
    throw error;
  }
}
