// A table with its own Avro schema may have columns in other units than the schema's fields: another scale of a
// decimal, or milliseconds for microseconds. Values are converted exactly, or refused.
import { logicalNames } from "@blumfeld/connect";
import { bytesOfInteger, decimalText, integerOfBytes } from "@blumfeld/core/java";
import type { AvroSchema } from "@blumfeld/schemas";
import { SqlError } from "../../errors.ts";
import { type Field, rowType, type SqlType, typeText } from "../../types/index.ts";
import { unitsPerMs } from "../../values/calendar.ts";
import { whole } from "../../values/whole.ts";

type AvroType = AvroSchema["root"];
type SingleType = Exclude<AvroType, { kind: "union" }>;
type Convert = (stored: unknown) => unknown;
type Direction = "read" | "write";

const digitsOfUnit: Readonly<Record<string, number>> = { millis: 3, micros: 6, nanos: 9 };
const shiftMax = 400;

/** Converts a record of the codec between the schema's units and the columns'. */
export const unitConverter = (columns: readonly Field[], { root }: AvroSchema, direction: Direction): Convert =>
  converter(rowType(columns), root, "", direction) ?? ((record) => record);

/** Null if there is nothing to convert. */
function converter(column: SqlType, field: AvroType, path: string, direction: Direction): Convert | null {
  if (field.kind === "union") {
    const [only, ...others] = field.branches.filter(({ kind }) => kind !== "null");
    return only === undefined || others.length > 0 ? null : converter(column, only, path, direction);
  }
  const convert = singleConverter(column, field, path, direction);
  return convert && ((stored) => (stored === null ? null : convert(stored)));
}

function singleConverter(column: SqlType, field: SingleType, path: string, direction: Direction): Convert | null {
  if (column.kind === "ARRAY" && field.kind === "array") {
    const item = converter(column.element, field.items, `${path}[]`, direction);
    return item && ((stored) => (stored as unknown[]).map(item));
  }
  if (column.kind === "MAP" && field.kind === "map") {
    const item = converter(column.value, field.values, `${path}[]`, direction);
    return item && ((map) => Object.fromEntries(Object.entries(map as object).map(([key, one]) => [key, item(one)])));
  }
  if (!("fields" in column) || field.kind !== "record") return numberConverter(column, field, path, direction);
  const members = column.fields.flatMap(({ name, type }) => {
    const inner = field.fields.find((each) => each.name === name);
    const convert = inner && converter(type, inner.type, path === "" ? name : `${path}.${name}`, direction);
    return convert ? [{ name, convert }] : [];
  });
  if (members.length === 0) return null;
  return (stored) => {
    const record = { ...(stored as Record<string, unknown>) };
    for (const { convert, name } of members) record[name] = convert(record[name]);
    return record;
  };
}

/** Connect's own attributes describe the decimals that Avro's cannot: without a precision, or with a negative scale. */
export function decimalOf({ attributes, logical }: SingleType): { precision: number; scale: number } | null {
  const parameters = attributes.get("connect.name") === logicalNames.decimal && attributes.get("connect.parameters");
  const [precision, scale] = ["connect.decimal.precision", "scale"].map((name) =>
    Number(parameters instanceof Map ? parameters.get(name) : undefined),
  ) as [number, number];
  if (logical?.name === "decimal") return precision === 0 ? { precision, scale: logical.scale } : logical;
  return Number.isInteger(scale) && precision >= 0 ? { precision, scale } : null;
}

/** The digits after the point in the field and in the column. Those of a time are the digits of a second. */
function scalesOf(column: SqlType, field: SingleType): readonly [number, number] | null {
  const decimal = decimalOf(field);
  if (decimal !== null) return column.kind === "DECIMAL" ? [decimal.scale, column.scale] : null;
  const digits = digitsOfUnit[field.logical?.name.split("-").at(-1) ?? ""];
  if (digits === undefined) return null;
  if (column.kind === "TIMESTAMP" || column.kind === "TIMESTAMP_LTZ")
    return [digits, 3 + Math.log10(unitsPerMs(column.precision))];
  return column.kind === "TIME" ? [digits, 3] : null;
}

function numberConverter(column: SqlType, field: SingleType, path: string, direction: Direction): Convert | null {
  const scales = scalesOf(column, field);
  const size = direction === "write" && field.kind === "fixed" ? field.size : 0;
  if (scales === null || (scales[0] === scales[1] && size === 0)) return null;
  const [from, to] = direction === "read" ? scales : [scales[1], scales[0]];
  if (Math.abs(to - from) > shiftMax)
    throw new SqlError("validate", `the field ${path} has the scale ${scales[0]}; declare its column as BYTES`);
  const factor = 10n ** BigInt(Math.abs(to - from));
  const holder = direction === "read" ? typeText(column) : "its field in the schema";
  return (stored) => {
    const given = stored instanceof Uint8Array ? integerOfBytes(stored) : BigInt(stored as number);
    const value = to > from ? given * factor : given / factor;
    if ((to < from && given % factor !== 0n) || (size > 0 && BigInt.asIntN(8 * size, value) !== value)) {
      const shown = BigInt.asIntN(512, given) === given ? decimalText(given, from) : "of more than 150 digits";
      throw new SqlError(
        "run",
        `the column ${path} has the value ${shown}, which ${holder} cannot hold; give column and field the same precision and scale`,
      );
    }
    return stored instanceof Uint8Array ? bytesOfInteger(value, size) : whole(value);
  };
}
