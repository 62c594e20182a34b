// VARIANT values, which hold any JSON data. Numbers keep all their digits, and the fields of an object are sorted by name.
import { javaDoubleText } from "@blumfeld/core/java";
import { isJsonArray, isJsonObject, type Json, JsonNumber, parseJson, writeJson } from "@blumfeld/core/json";
import type { OpaqueValue } from "./value.ts";

export class Variant implements OpaqueValue {
  readonly json: Json;
  #text: string | null = null;

  constructor(json: Json) {
    this.json = json;
  }

  get opaque(): string {
    this.#text ??= writeJson(this.json);
    return this.#text;
  }

  toString(): string {
    return this.opaque;
  }
}

/** Parses JSON text as a VARIANT. Throws a JsonProblem if the text is no valid JSON, or if an object has a key twice and `allowsRepeatedKeys` is false. */
export const parseVariant = (text: string, allowsRepeatedKeys = false): Variant =>
  new Variant(normalized(parseJson(text, { hasUniqueKeys: !allowsRepeatedKeys })));

function normalized(json: Json): Json {
  if (json instanceof JsonNumber) return numberOf(json);
  if (isJsonArray(json)) return json.map(normalized);
  if (!isJsonObject(json)) return json;
  const names = [...json.keys()].sort();
  return new Map(names.map((name) => [name, normalized(json.get(name)!)]));
}

/** The number as a VARIANT keeps it: with an exponent it is a DOUBLE, otherwise it keeps its digits, without zeros at the end of the fraction. */
function numberOf({ text }: JsonNumber): JsonNumber {
  // JSON has no text for an infinite number, so one that is too large keeps its own.
  if (/[eE]/.test(text))
    return new JsonNumber(Number.isFinite(Number(text)) ? javaDoubleText(Number(text), "java17") : text);
  return new JsonNumber(text.includes(".") ? text.replace(/\.?0+$/, "") : text);
}
