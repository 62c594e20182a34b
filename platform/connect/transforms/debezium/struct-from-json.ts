// Converts JSON to data with a schema, for the payloads of an outbox table. Never changes a value. Does no IO.

import { Decimal } from "@blumfeld/core/java";
import { DataError } from "../../data/data-error.ts";
import { type Fields, setField } from "../../data/fields.ts";
import { type Json, parseExactly } from "../../data/json/parse-json.ts";
import { arrayOf, type Schema, schemaOf } from "../../data/schema.ts";

const optional = { isOptional: true };

export interface Expansion {
  /** Whether a field that is always null has the type bytes. Otherwise it is left out. */
  readonly hasNullBytes: boolean;
  readonly fieldName: (name: string) => string;
}

/**
 * Converts a JSON object or array to data with a schema. The objects of an array get one schema with the fields of all
 * of them. Returns null for any other text, and if no schema can hold the values as they are: an array of strings and
 * numbers, or a number that neither an int64 nor a float64 holds.
 */
export function structFromJson(
  text: string,
  expansion: Expansion,
): { readonly schema: Schema; readonly value: unknown } | null {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    // The exact parser would ignore what follows the value.
    JSON.parse(text);
    const json = parseExactly(text);
    const schema = schemaFor([json], expansion)!;
    return { schema, value: convert(json, schema, expansion) };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof DataError) return null;
    throw error;
  }
}

type JsonObject = Readonly<Record<string, Json>>;

function kindOf(json: Json): string {
  if (typeof json === "bigint" || json instanceof Decimal) return "number";
  return Array.isArray(json) ? "array" : typeof json;
}

/** One schema for all these values. Null if they are all null and such fields are left out. Throws a DataError. */
function schemaFor(all: readonly Json[], expansion: Expansion): Schema | null {
  const values = all.filter((each) => each !== null);
  if (values.length === 0) return expansion.hasNullBytes && all.length > 0 ? schemaOf("bytes", optional) : null;
  const kind = kindOf(values[0]!);
  if (values.some((each) => kindOf(each) !== kind)) throw new DataError("the values have different types");
  if (kind === "string" || kind === "boolean") return schemaOf(kind, optional);
  if (kind === "number") return schemaOf(numberType(values as (bigint | Decimal)[]), optional);
  if (kind === "array")
    return arrayOf(
      schemaFor((values as unknown[][]).flat() as Json[], expansion) ?? schemaOf("string", optional),
      optional,
    );
  const byField = new Map<string, { readonly written: string; readonly values: Json[] }>();
  for (const object of values as JsonObject[])
    for (const [written, value] of Object.entries(object)) {
      const name = expansion.fieldName(written);
      const found = byField.get(name) ?? { written, values: [] };
      if (found.written !== written) throw new DataError("two names become the same field");
      found.values.push(value);
      byField.set(name, found);
    }
  const fields = [...byField].flatMap(([name, found]) => {
    const schema = schemaFor(found.values, expansion);
    return schema === null ? [] : [{ name, schema }];
  });
  return { type: "struct", isOptional: true, fields };
}

function numberType(numbers: readonly (bigint | Decimal)[]): "int32" | "int64" | "float64" {
  const fit = (bits: number): boolean =>
    numbers.every((each) => typeof each === "bigint" && BigInt.asIntN(bits, each) === each);
  if (fit(32)) return "int32";
  if (fit(64)) return "int64";
  if (numbers.every(isDouble)) return "float64";
  throw new DataError("a number has too many digits");
}

function doubleOf(number: bigint | Decimal): number {
  return Number(typeof number === "bigint" ? number : `${number.unscaled}e${-number.scale}`);
}

/** Whether the nearest float64 is printed with the same digits. */
function isDouble(number: bigint | Decimal): boolean {
  const digitsOf = (text: string): string => text.replace(/e.*|\D/g, "").replace(/0+$/, "");
  const double = doubleOf(number);
  const written = String(typeof number === "bigint" ? number : number.unscaled);
  return Number.isFinite(double) && digitsOf(double.toExponential()) === digitsOf(written);
}

function convert(json: Json, schema: Schema, expansion: Expansion): unknown {
  if (json === null) return null;
  switch (schema.type) {
    case "int32":
    case "float64":
      return doubleOf(json as bigint | Decimal);
    case "array":
      return (json as readonly Json[]).map((each) => convert(each, schema.valueSchema!, expansion));
    case "struct": {
      const given = new Map(
        Object.entries(json as JsonObject).map(([name, each]) => [expansion.fieldName(name), each]),
      );
      const value: Fields = {};
      for (const field of schema.fields!)
        setField(value, field.name, convert(given.get(field.name) ?? null, field.schema, expansion));
      return value;
    }
    default:
      return json;
  }
}
