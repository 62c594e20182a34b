// Finds the columns for a list of records in the fields of their values. Fields stay JSON text, so no number is rounded.
import { JsonCursor } from "@blumfeld/core/json";
import type { RecordRow, Shown } from "../../contract/index.ts";

export interface Fields {
  /** The JSON of each field of an object, in the order of the text. */
  readonly byName: ReadonlyMap<string, string>;
  /** False if the text was cut off, so that the object may have more fields. */
  readonly isWhole: boolean;
}

const known = new WeakMap<Shown, Fields | null>();

/** Null if the key or value is not an object with fields. */
export function fieldsOf(shown: Shown | null): Fields | null {
  if (shown?.form !== "json") return null;
  if (!known.has(shown)) known.set(shown, split(shown.readable ?? shown.text));
  return known.get(shown) ?? null;
}

function split(text: string): Fields | null {
  const byName = new Map<string, string>();
  const cursor = new JsonCursor(text);
  if (cursor.peek() !== 0x7b) return null;
  let isWhole = true;
  try {
    cursor.members((name) => {
      cursor.peek();
      // If the text ends inside of this field, its beginning is kept.
      byName.set(name, `${text.slice(cursor.at)}…`);
      const raw = cursor.raw();
      if (cursor.at < text.length) byName.set(name, raw);
    });
  } catch {
    isWhole = false;
  }
  return byName.size === 0 ? null : { byName, isWhole };
}

/** A string without its quotes and escapes. Other JSON stays as it is. */
export function fieldText(json: string): string {
  if (!json.startsWith('"')) return json;
  try {
    return JSON.parse(json) as string;
  } catch {
    return json.slice(1);
  }
}

export interface FieldColumn {
  readonly name: string;
  /** How many characters the title and most of the fields need. */
  readonly chars: number;
  readonly isNumber: boolean;
}

export type Layout =
  { readonly kind: "plain" | "changes" } | { readonly kind: "fields"; readonly columns: readonly FieldColumn[] };

const columnsMax = 40;
const charsMax = 32;

/** Values get columns if most of them are objects that share at least two fields. */
export function layoutOf(records: readonly RecordRow[]): Layout {
  const valued = records.filter(({ mark, value }) => value !== null && mark === null);
  if (valued.filter(({ change }) => change !== undefined).length * 2 > valued.length) return { kind: "changes" };
  const texts = new Map<string, string[]>();
  for (const { value } of valued)
    for (const [name, json] of fieldsOf(value)?.byName ?? []) texts.set(name, [...(texts.get(name) ?? []), json]);
  const isUsual = ([, all]: [string, string[]]): boolean => all.length * 2 > valued.length;
  const usual = [...texts].filter(isUsual);
  if (usual.length < 2) return { kind: "plain" };
  const columns = [...usual, ...[...texts].filter((field) => !isUsual(field))].slice(0, columnsMax);
  return {
    kind: "fields",
    columns: columns.map(([name, all]) => {
      const isNumber = all.every((json) => /^(-?\d|null)/.test(json));
      const longest = Math.max(...all.map((json) => fieldText(json).length));
      // Numbers get room for another digit, since one that is cut off reads as another number.
      return { name, isNumber, chars: Math.min(charsMax, Math.max(name.length, longest + (isNumber ? 1 : 0), 4)) };
    }),
  };
}

/** The width of a character in a cell, and that of a cell's margins, in pixels. */
const charPixels = 7.9;
const marginPixels = 18;
export const pixelsOf = (chars: number): number => Math.ceil(chars * charPixels) + marginPixels;

/** The first columns that fit into this width, but at least one. */
export function fitting(columns: readonly FieldColumn[], pixels: number): readonly FieldColumn[] {
  let left = pixels;
  const count = columns.findIndex(({ chars }) => {
    left -= pixelsOf(chars);
    return left < 0;
  });
  return count < 0 ? columns : columns.slice(0, Math.max(1, count));
}
