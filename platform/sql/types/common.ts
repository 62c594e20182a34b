// Finds a common type for values of several types, for CASE, COALESCE, IN, ARRAY, UNION and the like.
import { commonShape } from "./decimal-rules.ts";
import {
  decimalShapeOf,
  isApproximate,
  isBinary,
  isCharacter,
  isConstructed,
  isDateTime,
  isExact,
  isInteger,
  isInterval,
  isNumeric,
  isSameType,
  isTimestamp,
  lengthOf,
  partsOf,
} from "./families.ts";
import { doubleType, orNull, withNullable } from "./make.ts";
import type { SqlType, TypeKind } from "./type.ts";

/**
 * The type that values of all `types` can be converted to, or null if there is none. It is nullable if one of them is. With `allowsCasts`, types that Flink
 * converts to each other without a CAST have a common type too: DATE for a TIMESTAMP and a DATE.
 */
export function commonType(types: readonly SqlType[], { allowsCasts = false } = {}): SqlType | null {
  const known = types.filter((type) => type.kind !== "NULL");
  if (known.length === 0) return null;
  const nullable = known.length < types.length || known.some((type) => type.nullable);
  let found: SqlType | null = orNull(known[0]!);
  for (const type of known.slice(1)) {
    found = found === null ? null : commonOfTwo(found, orNull(type), allowsCasts);
    if (found === null) break;
  }
  found ??= allowsCasts ? commonByCast(known.map(orNull)) : null;
  if (found === null) return null;
  const common = withNullable(found, nullable);
  return known.some(({ hidesNulls }) => hidesNulls === true) ? { ...common, hidesNulls: true } : common;
}

function commonOfTwo(left: SqlType, right: SqlType, allowsCasts: boolean): SqlType | null {
  const moment = commonWithNumber(left, right);
  if (moment !== null) return moment;
  if (isConstructed(left) || isConstructed(right)) return commonConstructed(left, right, allowsCasts);
  if (isCharacter(left) && isCharacter(right)) return commonText(left, right, "VARCHAR");
  if (isBinary(left) && isBinary(right)) return commonText(left, right, "VARBINARY");
  if (isNumeric(left) && isNumeric(right)) return commonNumber(left, right);
  if (isTimestamp(left) && isTimestamp(right)) {
    const kind = left.kind === "TIMESTAMP" && right.kind === "TIMESTAMP" ? "TIMESTAMP" : "TIMESTAMP_LTZ";
    return { kind, precision: Math.max(precisionOf(left), precisionOf(right)), nullable: true };
  }
  if (left.kind === "TIME" && right.kind === "TIME") return left.precision >= right.precision ? left : right;
  if (isInterval(left)) return left.kind === right.kind ? left : null;
  return isSameType(left, right) ? left : null;
}

const precisionOf = (type: SqlType): number => ("precision" in type ? type.precision : 0);

/** The common type of a date or time and of a number or interval that can be added to it: the type of the date or time. Null for other pairs of types. */
function commonWithNumber(left: SqlType, right: SqlType): SqlType | null {
  if (isDateTime(left) && isInterval(right)) return left;
  if (isInterval(left) && isDateTime(right)) return right;
  const isDated = (type: SqlType): boolean => type.kind === "DATE" || isTimestamp(type);
  if (isDated(left) && isInteger(right)) return left;
  if (isExact(left) && isDated(right)) return right;
  return null;
}

function commonText(left: SqlType, right: SqlType, varying: "VARCHAR" | "VARBINARY"): SqlType {
  if (left.kind === right.kind && lengthOf(left) === lengthOf(right)) return left;
  return { kind: varying, length: Math.max(lengthOf(left), lengthOf(right)), nullable: true };
}

const integerOrder: readonly TypeKind[] = ["TINYINT", "SMALLINT", "INT", "BIGINT"];

function commonNumber(left: SqlType, right: SqlType): SqlType {
  if (isApproximate(left) || isApproximate(right)) {
    const isExactEnough = left.kind !== "DECIMAL" && right.kind !== "DECIMAL";
    if (left.kind === "DOUBLE" || right.kind === "DOUBLE" || !isExactEnough) return doubleType;
    return isApproximate(left) ? left : right;
  }
  if (left.kind === "DECIMAL" || right.kind === "DECIMAL")
    return { kind: "DECIMAL", ...commonShape(decimalShapeOf(left), decimalShapeOf(right)), nullable: true };
  return integerOrder.indexOf(left.kind) >= integerOrder.indexOf(right.kind) ? left : right;
}

function commonConstructed(left: SqlType, right: SqlType, allowsCasts: boolean): SqlType | null {
  if (left.kind === "STRUCTURED" || left.kind !== right.kind) return isSameType(left, right) ? left : null;
  const rightParts = partsOf(right);
  const parts = partsOf(left).map((part, index) => {
    const other = rightParts[index];
    return other === undefined ? null : commonType([part, other], { allowsCasts });
  });
  if (parts.length !== rightParts.length || parts.includes(null)) return null;
  const [first, second] = parts as SqlType[];
  switch (left.kind) {
    case "ARRAY":
    case "MULTISET":
      return { ...left, element: first! };
    case "MAP":
      return { ...left, key: first!, value: second! };
    case "ROW":
      return { ...left, fields: left.fields.map((field, index) => ({ ...field, type: parts[index]! })) };
    default:
      return null;
  }
}

function commonByCast(types: readonly SqlType[]): SqlType | null {
  let found = types[0]!;
  for (const type of types) {
    if (isImplicitCast(found, type)) found = type;
    else if (!isImplicitCast(type, found)) return null;
  }
  return found;
}

const implicitSources: Readonly<Partial<Record<TypeKind, readonly TypeKind[]>>> = {
  VARCHAR: ["CHAR", "VARCHAR"],
  VARBINARY: ["BINARY", "VARBINARY"],
  DECIMAL: ["TINYINT", "SMALLINT", "INT", "BIGINT", "DECIMAL", "FLOAT", "DOUBLE"],
  SMALLINT: ["TINYINT"],
  INT: ["TINYINT", "SMALLINT"],
  BIGINT: ["TINYINT", "SMALLINT", "INT"],
  FLOAT: ["TINYINT", "SMALLINT", "INT", "BIGINT", "DECIMAL"],
  DOUBLE: ["TINYINT", "SMALLINT", "INT", "BIGINT", "DECIMAL", "FLOAT"],
  DATE: ["TIMESTAMP"],
  TIME: ["TIMESTAMP"],
};

/** Whether an argument of type `from` is accepted where a function takes `to`, and converted without a CAST in the script. */
export function isImplicitCast(from: SqlType, to: SqlType): boolean {
  if (from.nullable && !to.nullable) return false;
  if (from.kind === "NULL" || isSameType(from, to)) return true;
  if (isConstructed(from) || isConstructed(to)) {
    const fromParts = partsOf(from);
    const toParts = partsOf(to);
    if (from.kind !== to.kind || from.kind === "STRUCTURED" || fromParts.length !== toParts.length) return false;
    return fromParts.every((part, index) => isImplicitCast(part, toParts[index]!));
  }
  return from.kind === to.kind || (implicitSources[to.kind]?.includes(from.kind) ?? false);
}
