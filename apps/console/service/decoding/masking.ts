// Replaces masked fields in the bytes of a record, so that nothing that comes after it, not even a search, sees them.

import { isMembers, mapMembers, meantBy, meantText } from "@blumfeld/operations/records/typed-values";
import type { RawPart } from "./raw-record.ts";
import { searchable } from "./schemas.ts";

export const maskText = "•••";

const partOf = (text: string): RawPart => ({
  bytes: Buffer.from(text),
  length: Buffer.byteLength(text),
  isMasked: true,
});

/** Stands for a key, value or header of which nothing may be shown. */
export const hiddenPart = partOf(maskText);

/**
 * A name may be a path, as Flatten and MongoDB's updates write it: `contact.email`, `contacts.0.email`, or
 * `contact_email`, because converters replace a dot by an underscore. A field may be several of its parts in a row.
 */
function isMaskedName(name: string, fields: ReadonlySet<string>): boolean {
  if (fields.has(searchable(name))) return true;
  const parts = name.split(delimiters).map(searchable);
  if (parts.length === 1) return false;
  return [...fields].some((field) => {
    const wanted = field.replace(delimiters, "");
    return parts.some((_, first) => spells(parts, first, wanted));
  });
}

/** Whether some parts from `first` on are the word together. */
function spells(parts: readonly string[], first: number, word: string): boolean {
  let text = "";
  for (let at = first; at < parts.length && text.length < word.length; at++) text += parts[at];
  return text === word;
}

const delimiters = /[._/:[\]]+/g;

/** Whether a text looks as if it had JSON with a masked field inside. */
export const namesField = (text: string, fields: ReadonlySet<string>): boolean =>
  text.includes('"') && text.split('"').some((name) => isMaskedName(name.replaceAll("\\", ""), fields));

/** The value as JSON without its masked fields; null if it has none. */
export function maskedPart(meaning: unknown, fields: ReadonlySet<string>): RawPart | null {
  let isChanged = false;
  const hide = (): string => {
    isChanged = true;
    return maskText;
  };
  const visit = (given: unknown): unknown => {
    const value = meantBy(given);
    if (Array.isArray(value)) return value.map(visit);
    if (isMembers(value)) return mapMembers(value, (one, name) => (isMaskedName(name, fields) ? hide() : visit(one)));
    return typeof value === "string" && namesField(value, fields) ? hide() : given;
  };
  try {
    const masked = visit(meaning);
    return isChanged ? partOf(meantText(masked)) : null;
  } catch {
    // It is nested too deeply to be looked through.
    return hiddenPart;
  }
}
