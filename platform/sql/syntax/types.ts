// Parses the types of columns and of CAST. As in Flink, INTEGER and other second names become the type they stand for, and parameters that are too large become
// the largest allowed.
import { type Place, SqlError } from "../errors.ts";
import { type Field, type SqlType, unbounded } from "../types/type.ts";
import { parseIntervalUnit } from "./literal-expressions.ts";
import { stringValue } from "./literals.ts";
import type { Reader } from "./reader.ts";
import { placeOf } from "./token.ts";

const plainTypes: Record<string, SqlType> = Object.fromEntries(
  (
    [
      ["BOOLEAN", "BOOLEAN"],
      ["TINYINT", "TINYINT"],
      ["SMALLINT", "SMALLINT"],
      ["INT", "INT"],
      ["INTEGER", "INT"],
      ["BIGINT", "BIGINT"],
      ["FLOAT", "FLOAT"],
      ["DATE", "DATE"],
      ["VARIANT", "VARIANT"],
      ["BITMAP", "BITMAP"],
    ] as const
  ).map(([word, kind]): [string, SqlType] => [word, { kind, nullable: true }]),
);

/** Reads the type in a CAST. It cannot have NOT NULL, and can be an interval. */
export function parseDataType(reader: Reader): SqlType {
  if (reader.is("INTERVAL")) return parseIntervalType(reader);
  return parseCollections(reader, parseTypeName(reader), false);
}

/** Reads the type of a column or a field, which can be NOT NULL. */
export function parseColumnType(reader: Reader): SqlType {
  const type = parseNullable(reader, parseTypeName(reader));
  return parseCollections(reader, type, true);
}

function parseNullable(reader: Reader, type: SqlType): SqlType {
  if (reader.take("NULL")) return type;
  if (!reader.take("NOT")) return type;
  reader.expect("NULL");
  return { ...type, nullable: false };
}

/** Reads ARRAY and MULTISET after the type of their elements: `INT ARRAY`. In a CAST the elements are NOT NULL. */
function parseCollections(reader: Reader, first: SqlType, isColumn: boolean): SqlType {
  let type = first;
  while (reader.isOneOf("ARRAY", "MULTISET")) {
    const kind = reader.next().key === "ARRAY" ? "ARRAY" : "MULTISET";
    type = { kind, element: isColumn ? type : { ...type, nullable: false }, nullable: true };
    if (isColumn) type = parseNullable(reader, type);
  }
  return type;
}

function parseIntervalType(reader: Reader): SqlType {
  reader.next();
  const { unit } = parseIntervalUnit(reader);
  const isMonths = /YEAR|QUARTER|MONTH/.test(unit);
  return isMonths
    ? { kind: "INTERVAL_MONTH", text: "INTERVAL MONTH", nullable: true }
    : { kind: "INTERVAL_TIME", text: "INTERVAL SECOND(3)", nullable: true };
}

function parseTypeName(reader: Reader): SqlType {
  const { token } = reader;
  if (token.kind === "word") {
    const rule = rules[token.key];
    const plain = plainTypes[token.key];
    if (plain !== undefined) {
      reader.next();
      return plain;
    }
    if (rule !== undefined && !(rule.needs !== undefined && !rule.needs.includes(reader.peek().key))) {
      reader.next();
      return rule.read(reader, placeOf(token, token));
    }
  }
  return reader.as("a type", () => parseUnknown(reader));
}

/** Reads a name that is not that of a type. Flink refuses it only after the whole statement was read, and so does this parser. */
function parseUnknown(reader: Reader): SqlType {
  const first = reader.name();
  const path = [first.value];
  while (reader.take(".")) path.push(reader.name().value);
  const advice = {
    TEXT: "STRING",
    BOOL: "BOOLEAN",
    LONG: "BIGINT",
    SHORT: "SMALLINT",
    BYTE: "TINYINT",
    BLOB: "BYTES",
    NVARCHAR: "VARCHAR",
  }[first.value.toUpperCase()];
  const help = advice === undefined ? "" : ` Write ${advice}.`;
  reader.later(new SqlError("validate", `There is no type '${path.join(".")}'.${help}`, reader.placeFrom(first.at)));
  return { kind: "NULL", nullable: true };
}

interface TypeRule {
  /** The word names this type only if one of these symbols comes next. */
  readonly needs?: readonly string[];
  readonly read: (reader: Reader, at: Place) => SqlType;
}

const withLength =
  (fixed: "CHAR" | "BINARY", varying: "VARCHAR" | "VARBINARY") =>
  (reader: Reader): SqlType => {
    const isVarying = reader.take("VARYING");
    const length = parseParameter(reader) ?? (isVarying ? unbounded : 1);
    parseCharacterSet(reader);
    return { kind: isVarying ? varying : fixed, length, nullable: true };
  };

const varying =
  (kind: "VARCHAR" | "VARBINARY") =>
  (reader: Reader): SqlType => {
    const length = parseParameter(reader) ?? unbounded;
    if (kind === "VARCHAR") parseCharacterSet(reader);
    return { kind, length, nullable: true };
  };

function parseParameter(reader: Reader): number | null {
  if (!reader.take("(")) return null;
  const value = reader.wholeNumber();
  reader.expect(")");
  return value;
}

function parseCharacterSet(reader: Reader): void {
  if (!reader.take("CHARACTER")) return;
  reader.expect("SET");
  const name = reader.name();
  if (!/^UTF-?16(LE)?$/i.test(name.value)) {
    reader.later(
      new SqlError("validate", `Strings have no character set ${name.value}. Leave CHARACTER SET out.`, name.at),
    );
  }
}

function parseDouble(reader: Reader): SqlType {
  reader.take("PRECISION");
  return { kind: "DOUBLE", nullable: true };
}

const digitsMax = 38;

function parseDecimal(reader: Reader): SqlType {
  let precision = 10;
  let scale = 0;
  const start = reader.token;
  if (reader.take("(")) {
    precision = Math.min(reader.wholeNumber(), digitsMax);
    if (reader.take(",")) scale = reader.wholeNumber();
    reader.expect(")");
  }
  const at = reader.placeFrom(start);
  if (precision < 1) reader.later(new SqlError("validate", `A DECIMAL has 1 to ${digitsMax} digits.`, at));
  else if (scale > precision)
    reader.later(
      new SqlError("validate", `A DECIMAL of ${precision} digits cannot have ${scale} after the point.`, at),
    );
  return { kind: "DECIMAL", precision, scale, nullable: true };
}

/**
 * Returns the parser for TIME or TIMESTAMP. Their precision is the number of digits in the fraction of a second. `standard`: the precision if the SQL text has
 * none. `digits`: the highest precision; a higher one in the text is lowered to it.
 */
const temporal =
  (kind: "TIME" | "TIMESTAMP", standard: number, digits: number) =>
  (reader: Reader, at: Place): SqlType => {
    const precision = Math.min(parseParameter(reader) ?? standard, digits);
    if (reader.takeClause("WITH", "LOCAL", "TIME", "ZONE")) {
      if (kind === "TIMESTAMP") return { kind: "TIMESTAMP_LTZ", precision, nullable: true };
      reader.later(new SqlError("validate", "A TIME has no time zone. Write TIME or TIMESTAMP_LTZ.", at));
    } else {
      reader.takeClause("WITHOUT", "TIME", "ZONE");
    }
    return { kind, precision, nullable: true };
  };

const collection =
  (kind: "ARRAY" | "MULTISET") =>
  (reader: Reader): SqlType => {
    reader.expect("<");
    const element = parseColumnType(reader);
    reader.expect(">");
    return { kind, element, nullable: true };
  };

function parseMap(reader: Reader): SqlType {
  reader.expect("<");
  const key = parseColumnType(reader);
  reader.expect(",");
  const value = parseColumnType(reader);
  reader.expect(">");
  return { kind: "MAP", key, value, nullable: true };
}

function parseRow(reader: Reader, at: Place): SqlType {
  const closing = reader.expectOneOf("<", "(") === "<" ? ">" : ")";
  const fields = reader.nested(() => parseFields(reader, closing, at));
  return { kind: "ROW", fields, nullable: true };
}

/** Comments of fields are read and dropped, as in Flink. */
function parseFields(reader: Reader, closing: string, at: Place): Field[] {
  const fields: Field[] = [];
  if (reader.take("<>") || reader.take(closing)) return fields;
  do {
    const { value: name } = reader.name();
    if (fields.some((field) => field.name === name))
      reader.later(new SqlError("validate", `The field ${name} is there twice.`, at));
    fields.push({ name, type: parseColumnType(reader) });
    if (reader.token.kind === "string") reader.next();
  } while (reader.take(","));
  reader.expect(closing);
  return fields;
}

function parseStructured(reader: Reader, at: Place): SqlType {
  reader.expect("<");
  if (reader.token.kind !== "string") reader.misfit();
  const className = stringValue(reader.next());
  const fields = reader.expectOneOf(",", ">") === "," ? parseFields(reader, ">", at) : [];
  return { kind: "STRUCTURED", className, fields, nullable: true };
}

function parseRaw(reader: Reader, at: Place): SqlType {
  reader.expect("(");
  for (const closing of [",", ")"]) {
    if (reader.token.kind !== "string") reader.misfit();
    reader.next();
    reader.expect(closing);
  }
  reader.later(
    new SqlError("validate", "RAW holds an object of a Java class, which only a Flink cluster can read.", at),
  );
  return { kind: "NULL", nullable: true };
}

const unsupported =
  (name: string, advice: string) =>
  (reader: Reader, at: Place): SqlType => {
    if (name === "ANY" && reader.is("(")) parseDecimal(reader);
    reader.later(new SqlError("validate", `The type ${name} is not supported. ${advice}`, at));
    return { kind: "NULL", nullable: true };
  };

const rules: Record<string, TypeRule | undefined> = {
  CHAR: { read: withLength("CHAR", "VARCHAR") },
  CHARACTER: { read: withLength("CHAR", "VARCHAR") },
  VARCHAR: { read: varying("VARCHAR") },
  STRING: { read: () => ({ kind: "VARCHAR", length: unbounded, nullable: true }) },
  BINARY: { read: withLength("BINARY", "VARBINARY") },
  VARBINARY: { read: varying("VARBINARY") },
  BYTES: { read: () => ({ kind: "VARBINARY", length: unbounded, nullable: true }) },
  DECIMAL: { read: parseDecimal },
  DEC: { read: parseDecimal },
  NUMERIC: { read: parseDecimal },
  DOUBLE: { read: parseDouble },
  REAL: { read: unsupported("REAL", "Write FLOAT.") },
  ANY: { read: unsupported("ANY", "Name the type.") },
  TIME: { read: temporal("TIME", 0, 3) },
  TIMESTAMP: { read: temporal("TIMESTAMP", 6, 9) },
  TIMESTAMP_LTZ: {
    read: (reader) => ({ kind: "TIMESTAMP_LTZ", precision: Math.min(parseParameter(reader) ?? 6, 9), nullable: true }),
  },
  ARRAY: { needs: ["<"], read: collection("ARRAY") },
  MULTISET: { needs: ["<"], read: collection("MULTISET") },
  MAP: { needs: ["<"], read: parseMap },
  ROW: { needs: ["<", "(", "<>"], read: parseRow },
  STRUCTURED: { needs: ["<"], read: parseStructured },
  RAW: { needs: ["("], read: parseRaw },
};
