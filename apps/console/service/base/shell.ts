// Writes command lines that a user can paste into a shell, whatever the names in them are.
import { shellWord } from "@blumfeld/core/base";

/** Writes a `blum` command with these words, each quoted if a shell needs that. Words that are undefined are left out. */
export function blum(...words: readonly (string | number | undefined)[]): string {
  return ["blum", ...words.filter((word) => word !== undefined).map((word) => shellWord(String(word)))].join(" ");
}
