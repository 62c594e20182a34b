// Gives the members of ARRAY[…], MAP(…) and IN (…) one type. It starts from the type of the first member that is not
// NULL, and widens that for each further one. Literals, also those in constructors, can be converted to more types than
// other expressions.
import { decimalParts } from "@blumfeld/core/java";
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { Field } from "../base/columns.ts";
import { type Place, refusal } from "../base/errors.ts";
import {
  arrayType,
  bigintType,
  decimalType,
  doubleType,
  intType,
  isSameType,
  mapType,
  nullType,
  type SqlType,
  structType,
  typeText,
} from "../base/types.ts";
import { casterOf, parseBoolean, trimmed } from "../functions/values/cast.ts";
import { isNumber, isTime, widerNumber } from "../functions/values/families.ts";
import { decimalDigitsMax, quotedExcerpt } from "../functions/values/limits.ts";
import { construct, membersOf } from "./constructors.ts";
import type { Scope } from "./scope.ts";
import { implicitCast, literal, orRefusal } from "./typed.ts";

type StructType = SqlType & { readonly kind: "ROW" };

/** The type that holds the values of `leading` and of `next`. Null: there is none. */
export function commonType(leading: SqlType, next: SqlType): SqlType | null {
  if (leading.kind === "NULL") return next;
  if (next.kind === "NULL" || isSameType(leading, next)) return leading;
  if (isNumber(leading) && isNumber(next)) return widerNumber(leading, next);
  if (isTime(leading) && next.kind === "VARCHAR") return leading;
  if (leading.kind === "ARRAY" && next.kind === "ARRAY") {
    const element = commonType(leading.element, next.element);
    return element && arrayType(element);
  }
  if (leading.kind === "MAP" && next.kind === "MAP") {
    const key = commonType(leading.key, next.key);
    const value = commonType(leading.value, next.value);
    return key && value && mapType(key, value);
  }
  if (leading.kind !== "ROW" || next.kind !== "ROW") return null;
  return mergeStructs(leading, next, (type, index) => commonType(type, next.fields[index]!.type));
}

/**
 * Returns the struct type that has the fields of both, those of `next` first. The type of each field of `next` comes
 * from `unite`, which gets the type of the field with that name in `leading` (NULL if there is none), and the field's
 * index in `next`. If `unite` returns null for a field, the structs do not fit together, and the result is null.
 */
function mergeStructs(leading: StructType, next: StructType, unite: (type: SqlType, index: number) => SqlType | null) {
  const rest = new Map(leading.fields.map((field) => [field.name, field]));
  const fields: Field[] = [];
  for (const [index, { name }] of next.fields.entries()) {
    const type = unite(rest.get(name)?.type ?? nullType, index);
    if (type === null) return null;
    fields.push({ name, type });
    rest.delete(name);
  }
  return structType([...fields, ...rest.values()]);
}

/**
 * Returns the narrowest type for the number in a string: INT for '1', BIGINT for '3000000000', DECIMAL(2, 1) for '1.5',
 * and DOUBLE for '1e-1000', which has too many places for a DECIMAL. Returns null if the string is not a number, or is
 * too long or has too large an exponent to be parsed.
 */
function numberTypeOf(text: string): SqlType | null {
  const parts = text.length > decimalDigitsMax ? null : decimalParts(text, decimalDigitsMax);
  if (parts === null) return null;
  if (!/[.e]/i.test(text)) {
    const value = BigInt(text);
    if (BigInt.asIntN(64, value) === value) return BigInt.asIntN(32, value) === value ? intType : bigintType;
  }
  const scale = parts.fractionLength - parts.exponent;
  const digitsBeforePoint = Math.max(1, parts.digits.replace(/^0+/, "").length - scale);
  const precision = digitsBeforePoint + Math.max(0, scale);
  return precision > decimalDigitsMax ? doubleType : decimalType(precision, Math.max(0, scale));
}

/**
 * Returns the type that holds the values of `leading` and a literal, or null. Any literal can become a string, and a
 * string can become the boolean or the number that it spells.
 */
function widenForLiteral(leading: SqlType, { type, value }: TypedExpression & { kind: "literal" }): SqlType | null {
  if (leading.kind === "VARCHAR") return leading;
  if (typeof value !== "string") return commonType(leading, type);
  if (leading.kind === "BOOLEAN") return parseBoolean(trimmed(value)) === null ? null : leading;
  if (!isNumber(leading)) return commonType(leading, type);
  const numberType = numberTypeOf(trimmed(value));
  return numberType && widerNumber(leading, numberType);
}

/**
 * Widens `leading`, the common type of the members so far, so that it also holds the value of `next`. Returns null if
 * no type does, or if `leading` is null already. If `next` is a constructor (ARRAY[…], MAP(…) or STRUCT(…)), its
 * members are examined one by one, because a literal among them can be converted to more types than other expressions.
 */
function widenFor(leading: SqlType | null, next: TypedExpression): SqlType | null {
  if (leading === null) return null;
  if (next.kind === "literal") return widenForLiteral(leading, next);
  const members = membersOf(next);
  if (members === undefined || leading.kind !== next.type.kind) return commonType(leading, next.type);
  if (leading.kind === "ROW")
    return mergeStructs(leading, next.type as StructType, (type, index) => widenFor(type, members[index]!));
  if (leading.kind === "MAP") {
    // The members of a map are its keys and values in turns.
    const key = members.filter((_, index) => index % 2 === 0).reduce(widenFor, leading.key);
    const value = members.filter((_, index) => index % 2 === 1).reduce(widenFor, leading.value);
    return key && value && mapType(key, value);
  }
  const element = members.reduce(widenFor, (leading as SqlType & { kind: "ARRAY" }).element);
  return element && arrayType(element);
}

/**
 * Converts an expression to the common type of its list. A literal is converted at once. A constructor (ARRAY[…],
 * MAP(…) or STRUCT(…)) is built again from converted members, with null for a field that a struct lacks.
 */
function coerce(typed: TypedExpression, type: SqlType, at: Place, scope: Scope): TypedExpression {
  if (isSameType(typed.type, type)) return typed;
  if (typed.kind === "literal") return orRefusal(at, () => literal(casterOf(typed.type, type)!(typed.value), type));
  const members = membersOf(typed);
  if (members === undefined) return implicitCast(typed, type, at);
  if (type.kind === "ROW") {
    const names = (typed.type as StructType).fields.map(({ name }) => name);
    const fields = type.fields.map((field) =>
      coerce(members[names.indexOf(field.name)] ?? literal(null, nullType), field.type, at, scope),
    );
    return construct(type, fields, at, scope);
  }
  const types = type.kind === "MAP" ? [type.key, type.value] : [(type as SqlType & { kind: "ARRAY" }).element];
  // The members of a map are its keys and values in turns, so their types alternate.
  const elements = members.map((member, index) => coerce(member, types[index % types.length]!, at, scope));
  return construct(type, elements, at, scope);
}

/**
 * Finds the common type of the members, and converts each to it. The type is `nullType` if all are NULL. Throws an
 * SqlError at the place in `nodes` of the first member that does not fit.
 */
export function unifyMembers(
  members: readonly TypedExpression[],
  nodes: readonly { readonly at: Place }[],
  scope: Scope,
) {
  let type = nullType;
  for (const [index, member] of members.entries()) {
    const wider = widenFor(type, member);
    if (wider === null) {
      const isString = member.kind === "literal" && typeof member.value === "string";
      const what = isString ? quotedExcerpt(member.value as string) : `a member of type ${typeText(member.type)}`;
      throw refusal(
        `${what} does not fit ${typeText(type)}, the type of what stands before it; use CAST`,
        nodes[index]!.at,
      );
    }
    type = wider;
  }
  return { type, members: members.map((member, index) => coerce(member, type, nodes[index]!.at, scope)) };
}
