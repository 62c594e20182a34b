// Asks a real disk whether a name leads to its own file, or to one whose name differs in case or Unicode normalization.

import { existsSync, mkdtempSync, readdirSync, rmdirSync } from "node:fs";
import { basename, join } from "node:path";
import { type FileRules, fileRulesOf } from "../system/file-rules.ts";

/** Whether the folder has an entry that is spelled like this. The case of percent escapes does not count. */
export function hasExactName(folder: string, name: string): boolean {
  if (!existsSync(join(folder, name))) return false;
  const variants = [name.toUpperCase(), name.toLowerCase(), name.normalize("NFC"), name.normalize("NFD")];
  // A disk that tells all spellings apart is spared the listing.
  if (!variants.some((variant) => variant !== name && existsSync(join(folder, variant)))) return true;
  const listed = readdirSync(folder);
  return listed.includes(name) || listed.map(withUpperEscapes).includes(withUpperEscapes(name));
}

const withUpperEscapes = (name: string): string => name.replace(/%[\da-f]{2}/gi, (found) => found.toUpperCase());

/** The system's rules, with `ignoresCase` as it is in this folder, which must be writable. */
export function fileRulesIn(folder: string): FileRules {
  const probe = mkdtempSync(join(folder, ".case-"));
  const ignoresCase = existsSync(join(folder, basename(probe).toUpperCase()));
  rmdirSync(probe);
  return { ...fileRulesOf(), ignoresCase };
}
