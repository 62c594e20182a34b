// Evaluates the expressions of INSERT … VALUES, and converts them for their columns without changing a value.
import { cutScale, rescale } from "@blumfeld/sql/kernels";
import type { MapValue, Row, Value, Whole } from "@blumfeld/sql/values";
import { refusal } from "../base/errors.ts";
import { isSameType, type SqlType, typeText } from "../base/types.ts";
import { casterOf } from "../functions/values/cast.ts";
import { isTime, numberRank } from "../functions/values/families.ts";
import { entriesOf, mapFrom } from "../functions/values/maps.ts";
import { valueText } from "../functions/values/print.ts";
import type { Expression } from "../syntax/tree.ts";
import type { RowContext, Scope } from "./scope.ts";
import { typeExpression } from "./type-expression.ts";
import { computeOf, orRefusal } from "./typed.ts";

/**
 * Evaluates an expression without columns, and converts its value to `type`. Throws an SqlError if the expression
 * fails, or if its value does not fit.
 */
export function constantOf(node: Expression, type: SqlType, scope: Scope, context: RowContext): Value {
  const column: Scope["column"] = ({ at, name }) => {
    throw refusal(`a constant cannot use the column ${name}; write a string in single quotes`, at);
  };
  const { functions, settings } = scope;
  const typed = typeExpression(node, { column, functions, settings, type: (each) => scope.type(each) });
  return orRefusal(node.at, () => convertForColumn(computeOf(typed, context)([]), typed.type, type, context));
}

/**
 * Converts a value, member by member, to a column's type. A struct's fields are matched by name, and one that the
 * column lacks is dropped and reported. Throws if `isAssignable` refuses a member.
 */
function convertForColumn(value: Value, from: SqlType, to: SqlType, context: RowContext): Value {
  if (value === null || isSameType(from, to)) return value;
  if (from.kind === "ARRAY" && to.kind === "ARRAY")
    return (value as Row).map((element) => convertForColumn(element, from.element, to.element, context));
  if (from.kind === "MAP" && to.kind === "MAP") {
    const entries = entriesOf(value as MapValue).map(
      ([key, member]) =>
        [
          convertForColumn(key, from.key, to.key, context),
          convertForColumn(member, from.value, to.value, context),
        ] as const,
    );
    return mapFrom(entries, to.key);
  }
  if (from.kind === "ROW" && to.kind === "ROW") {
    for (const { name } of from.fields)
      if (!to.fields.some((field) => field.name === name))
        context.report(new Error(`the field ${name} was dropped, because ${typeText(to)} does not have it`));
    return to.fields.map(({ name, type }) => {
      const index = from.fields.findIndex((field) => field.name === name);
      return index < 0 ? null : convertForColumn((value as Row)[index]!, from.fields[index]!.type, type, context);
    });
  }
  if (!isAssignable(value, from, to))
    throw new Error(`the ${typeText(from)} ${valueText(value, from)} does not fit ${typeText(to)}; use CAST`);
  return casterOf(from, to)!(value);
}

/**
 * Whether a value may be converted without a CAST: a string to a time or to bytes, a DECIMAL if no digit after the
 * point is lost, and any other number to a wider type.
 */
function isAssignable(value: Value, from: SqlType, to: SqlType): boolean {
  if (from.kind === "VARCHAR") return isTime(to) || to.kind === "VARBINARY";
  if (from.kind === "DECIMAL" && to.kind === "DECIMAL")
    // No digit is lost if cutting the value to the new scale, and scaling it back, gives the same value.
    return rescale(cutScale(value as Whole, from.scale, to.scale), to.scale, from.scale) === value;
  return numberRank(from) >= 0 && numberRank(from) <= numberRank(to);
}
