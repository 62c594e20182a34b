// Turns the names that users choose into names of files, by the rules of a system.
import { createHash } from "node:crypto";
import { type FileRules, fileRulesOf } from "./file-rules.ts";

/** A name with so many bytes of UTF-8 fits on the usual disks of all three systems. */
export const nameBytesMax = 255;
const hashLength = 32;

/** Two names mean the same file if this returns the same text for both. */
export function foldedName(name: string, { ignoresCase, ignoresNormalization }: FileRules): string {
  const normalized = ignoresNormalization ? name.normalize("NFD") : name;
  // Upper case comes first, because some letters have two lower cases, such as σ and ς.
  return ignoresCase ? normalized.toUpperCase().toLowerCase() : normalized;
}

/** Writes each byte of the text as `%XX`. `decodeURIComponent` reverses it. */
export function percentEscaped(text: string): string {
  return Buffer.from(text).toString("hex").toUpperCase().replace(/../g, "%$&");
}

/** Escapes what the system forbids or misreads. The caller has escaped the name's own percent signs. */
export function usableName(name: string, rules = fileRulesOf()): string {
  return name.replace(rules.forbiddenCharacters, percentEscaped).replace(rules.misreadCharacters, percentEscaped);
}

export function isUsableName(name: string, rules = fileRulesOf()): boolean {
  return usableName(name, rules) === name;
}

/** Leaves a name as it is if it fits. A longer one keeps its start, and ends with a hash of the whole. */
export function fittedName(name: string, bytesMax = nameBytesMax): string {
  if (Buffer.byteLength(name) <= bytesMax) return name;
  const hash = createHash("sha256").update(name).digest("hex").slice(0, hashLength);
  const { read } = new TextEncoder().encodeInto(name, new Uint8Array(bytesMax - hashLength - 1));
  return `${name.slice(0, read)}+${hash}`;
}
