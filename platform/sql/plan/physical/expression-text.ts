// Writes expressions as EXPLAIN shows them: `>(a, 5)`.

import { utc } from "@blumfeld/core/java";
import type { AggregateCall, TypedExpression } from "../../expressions/index.ts";
import { printerOf } from "../../values/index.ts";
import type { PlanColumn } from "../base/column.ts";

export function expressionText(expression: TypedExpression, columns: readonly PlanColumn[]): string {
  if (expression.kind === "column") return columns[expression.index]?.name ?? `$${expression.index}`;
  if (expression.kind === "literal") {
    if (expression.value === null) return "null";
    const text = printerOf(expression.type, { zone: utc })(expression.value);
    return typeof expression.value === "string" ? `'${text}'` : text;
  }
  const { args, fn, type } = expression;
  if (fn.name.startsWith(".")) return `${expressionText(args[0]!, columns)}${fn.name}`;
  const texts = (fn.shownArgs?.(args) ?? args).map((arg) => expressionText(arg, columns));
  if (fn.name === "CAST" || fn.name === "TRY_CAST") return `${fn.name}(${texts[0]} AS ${type.kind})`;
  return `${fn.name}(${texts.join(", ")})`;
}

export const conditionText = (conditions: readonly TypedExpression[], columns: readonly PlanColumn[]): string =>
  conditions.length === 1
    ? expressionText(conditions[0]!, columns)
    : `AND(${conditions.map((condition) => expressionText(condition, columns)).join(", ")})`;

export function callText({ args, filter, isDistinct, name }: AggregateCall, columns: readonly PlanColumn[]): string {
  const list = args.map((arg) => expressionText(arg, columns)).join(", ") || "*";
  const where = filter === null ? "" : ` FILTER ${expressionText(filter, columns)}`;
  return `${name}(${isDistinct ? "DISTINCT " : ""}${list})${where}`;
}
