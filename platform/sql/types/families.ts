// Groups of SQL types that functions and casts treat alike, such as all numbers.
import { type SqlType, type TypeKind, unbounded } from "./type.ts";

const family = (...kinds: readonly TypeKind[]): ((type: SqlType) => boolean) => {
  const members: ReadonlySet<TypeKind> = new Set(kinds);
  return (type) => members.has(type.kind);
};

export const isCharacter = family("CHAR", "VARCHAR");
export const isBinary = family("BINARY", "VARBINARY");
export const isInteger = family("TINYINT", "SMALLINT", "INT", "BIGINT");
export const isExact = family("TINYINT", "SMALLINT", "INT", "BIGINT", "DECIMAL");
/** Whether the type is a DECIMAL with digits after the point, whose stored integer is not its value. */
export const hasFraction = (type: SqlType): boolean => type.kind === "DECIMAL" && type.scale > 0;
export const isApproximate = family("FLOAT", "DOUBLE");
export const isNumeric = family("TINYINT", "SMALLINT", "INT", "BIGINT", "DECIMAL", "FLOAT", "DOUBLE");
export const isInterval = family("INTERVAL_MONTH", "INTERVAL_TIME");
/** Whether a type is TIMESTAMP or TIMESTAMP_LTZ. */
export const isTimestamp = family("TIMESTAMP", "TIMESTAMP_LTZ");
export const isDateTime = family("DATE", "TIME", "TIMESTAMP", "TIMESTAMP_LTZ");
export const isConstructed = family("ARRAY", "MULTISET", "MAP", "ROW", "STRUCTURED");
/** Whether a type has fields. */
export const isComposite = family("ROW", "STRUCTURED");

/** The length that a type of texts or bytes has, such as 10 for VARCHAR(10). For a type without a length, returns `unbounded`. */
export const lengthOf = (type: SqlType): number => ("length" in type ? type.length : unbounded);

export interface DecimalShape {
  readonly precision: number;
  readonly scale: number;
}

const integerDigits: Readonly<Partial<Record<TypeKind, number>>> = { TINYINT: 3, SMALLINT: 5, INT: 10, BIGINT: 19 };

/** The precision and scale of the DECIMAL that holds all values of an integer type. For a DECIMAL, its own. */
export function decimalShapeOf(type: SqlType): DecimalShape {
  if (type.kind === "DECIMAL") return type;
  return { precision: integerDigits[type.kind] ?? 38, scale: 0 };
}

/** The types inside a type: those of an array's elements, a map's keys and values, or a row's fields. */
export function partsOf(type: SqlType): readonly SqlType[] {
  switch (type.kind) {
    case "ARRAY":
    case "MULTISET":
      return [type.element];
    case "MAP":
      return [type.key, type.value];
    case "ROW":
    case "STRUCTURED":
      return type.fields.map((field) => field.type);
    default:
      return [];
  }
}

/** Whether a value of this type can be null, or a field of it. */
export const hasNullable = (type: SqlType): boolean =>
  type.nullable || (isComposite(type) && partsOf(type).some(hasNullable));

/**
 * Whether two types are equal. NOT NULL of the types themselves does not count. With `isExactInside` false, NOT NULL inside them and the names of fields do not
 * count either.
 */
export function isSameType(left: SqlType, right: SqlType, isExactInside = true): boolean {
  if (left.kind !== right.kind) return false;
  if ("length" in left && left.length !== lengthOf(right)) return false;
  if ("precision" in left && left.precision !== (right as { readonly precision: number }).precision) return false;
  if (left.kind === "DECIMAL" && left.scale !== (right as { readonly scale: number }).scale) return false;
  if (left.kind === "STRUCTURED" && left.className !== (right as { readonly className: string }).className)
    return false;
  const leftParts = partsOf(left);
  const rightParts = partsOf(right);
  if (leftParts.length !== rightParts.length) return false;
  if (isExactInside && "fields" in left && "fields" in right)
    if (left.fields.some((field, index) => field.name !== right.fields[index]!.name)) return false;
  return leftParts.every(
    (part, index) =>
      isSameType(part, rightParts[index]!, isExactInside) &&
      (!isExactInside || part.nullable === rightParts[index]!.nullable),
  );
}
