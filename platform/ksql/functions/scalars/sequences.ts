// Functions that do the same with STRING and with BYTES. Strings are measured and cut in UTF-16 units.
import type { Value } from "@blumfeld/sql/values";
import { arrayType, bytesType, intType, type SqlType, stringType } from "../../base/types.ts";
import { loose, type ScalarVariant, scalarsOf, strict } from "../base/definition.ts";
import type { Takes } from "../base/signature.ts";
import { bufferOf } from "../values/bytes.ts";
import { checkElements, checkLength, elementsMax } from "../values/limits.ts";
import { joinWithinLimit } from "../values/print.ts";

const scalar = scalarsOf("STRING");

/** BYTES are handled as strings that have one character for each byte. */
const asText = (value: Value): Value => (value instanceof Uint8Array ? bufferOf(value).toString("latin1") : value);

function asBytes(value: Value): Value {
  if (Array.isArray(value)) return value.map(asBytes);
  return typeof value === "string" ? Buffer.from(value, "latin1") : value;
}

/**
 * Returns a function's variant for STRING and that for BYTES. `compute` works on strings, so bytes are converted for
 * it. `variant` declares an overload, and decides what null arguments do. `takes` and `result` give its parameters and
 * its result's type, for STRING or for BYTES.
 */
function stringAndBytesVariants(
  variant: typeof strict,
  takes: (type: SqlType) => Takes,
  compute: (...args: never[]) => Value,
  result = (type: SqlType) => type,
): ScalarVariant[] {
  const ofBytes = (...args: Value[]) => asBytes(compute(...(args.map(asText) as never[])));
  return [
    variant(takes(stringType), result(stringType), compute),
    variant(takes(bytesType), result(bytesType), ofBytes),
  ];
}

/** Implements SUBSTRING. `from` counts from 1, or from the end if it is negative. */
function substring(text: string, from: number, length = text.length): string {
  const start = from < 0 ? Math.max(text.length + from, 0) : Math.max(from - 1, 0);
  return text.slice(start, start + Math.max(length, 0));
}

function concatWith(separator: string | null, ...parts: (string | null)[]): string | null {
  if (separator === null) return null;
  return joinWithinLimit(
    parts.filter((part) => part !== null),
    separator,
  );
}

/** Returns the variants of LPAD or RPAD. */
const padding = (side: "padStart" | "padEnd") =>
  stringAndBytesVariants(
    strict,
    (type) => ({ value: type, length: intType, padding: type }),
    (text: string, length: number, filler: string) => {
      if (filler === "" || length < 0) return null;
      checkLength(length);
      return text.slice(0, length)[side](length, filler);
    },
  );

/** Implements SPLIT. It stops one piece beyond the limit, so that too many pieces fail without all being made. */
export function split(text: string, delimiter: string): string[] {
  const pieces = text === "" ? [""] : text.split(delimiter, elementsMax + 1);
  checkElements(pieces.length);
  return pieces;
}

export const sequenceFunctions = [
  scalar(
    "LEN",
    "The number of UTF-16 units, or of bytes.",
    ...[stringType, bytesType].map((type) => strict({ value: type }, intType, (value: string) => value.length)),
  ),
  scalar(
    "SUBSTRING",
    "The part that begins at `from`. The first position is 1, and a negative one counts from the end.",
    ...stringAndBytesVariants(strict, (type) => ({ value: type, from: intType, "length?": intType }), substring),
  ),
  scalar(
    "CONCAT",
    "Joins the arguments that are not null. `a || b` does the same.",
    ...stringAndBytesVariants(
      loose,
      (type) => ({ "values...": type }),
      (...parts: (string | null)[]) => concatWith("", ...parts),
    ),
  ),
  scalar(
    "CONCAT_WS",
    "Joins the values that are not null, with the separator between them.",
    ...stringAndBytesVariants(loose, (type) => ({ separator: type, "values...": type }), concatWith),
  ),
  scalar(
    "LPAD",
    "Pads the value on the left to the length, or cuts its end off. Null for empty padding or a negative length.",
    ...padding("padStart"),
  ),
  scalar("RPAD", "Like LPAD, but pads on the right.", ...padding("padEnd")),
  scalar(
    "SPLIT",
    "The pieces between the delimiters, empty ones too. An empty delimiter gives each character or byte.",
    ...stringAndBytesVariants(strict, (type) => ({ value: type, delimiter: type }), split, arrayType),
  ),
];
