// Evaluates expressions without a query, for tests. Results are written as their type and their string.
import type { Value } from "@blumfeld/sql/values";
import { errorText, refusal } from "../../base/errors.ts";
import { type Properties, querySettingsOf } from "../../base/query-settings.ts";
import { arrayType, bigintType, mapType, type SqlType, structType, typeText } from "../../base/types.ts";
import { builtInFunctions, type Functions } from "../../functions/index.ts";
import { valueText } from "../../functions/values/print.ts";
import { type ExpressionOf, parseExpression, type TypeNode } from "../../syntax/index.ts";
import { computeOf, type Scope, type TypedExpression, typeAggregate, typeExpression } from "../index.ts";

export const nowMs = Date.UTC(2024, 2, 10, 12);

function typeOf(node: TypeNode): SqlType {
  if (node.kind === "known") return node.type;
  if (node.kind === "array") return arrayType(typeOf(node.element));
  if (node.kind === "map") return mapType(typeOf(node.key), typeOf(node.value));
  if (node.kind === "named") throw refusal(`there is no type ${node.name}`, node.at);
  return structType(node.fields.map(({ name, type }) => ({ name, type: typeOf(type) })));
}

export const shownValue = (value: Value, type: SqlType): string =>
  `${typeText(type)} ${value === null ? "NULL" : valueText(value, type)}`;

/** A scope with the column ROWTIME, whose value is `nowMs`, and a context that collects what is reported. */
export class Evaluator {
  readonly reported: string[] = [];
  readonly context = {
    now: () => nowMs,
    random: () => 0.25,
    report: (error: unknown) => void this.reported.push(errorText(error)),
  };
  readonly scope: Scope;

  constructor(properties: Properties = {}, functions: Functions = builtInFunctions) {
    const column: Scope["column"] = ({ at, name }) => {
      if (name !== "ROWTIME") throw refusal(`there is no column ${name}`, at);
      return { kind: "column", index: 0, type: bigintType };
    };
    this.scope = { column, type: typeOf, settings: querySettingsOf(properties), functions };
  }

  typed(text: string): TypedExpression {
    return typeExpression(parseExpression(text), this.scope);
  }

  compute(typed: TypedExpression): Value {
    return computeOf(typed, this.context)([nowMs]);
  }

  /** `INTEGER 3`, or `refused: …`, or `failed: …` for an error of the row. */
  outcome(text: string): string {
    let stage = "refused";
    try {
      const typed = this.typed(text);
      stage = "failed";
      return shownValue(this.compute(typed), typed.type);
    } catch (error) {
      return `${stage}: ${errorText(error)}`;
    }
  }

  /** `call` has `X` and `Y` for its columns, and `columns` has an ARRAY[…] with the values of each. */
  aggregate(call: string, columns: readonly string[]) {
    const arrays = columns.map((text) => this.typed(text));
    const column: Scope["column"] = ({ name }) => {
      const index = "XY".indexOf(name);
      return { kind: "column", index, type: (arrays[index]!.type as SqlType & { kind: "ARRAY" }).element };
    };
    const typed = typeAggregate(parseExpression(call) as ExpressionOf<"call">, { ...this.scope, column });
    const values = arrays.map((array) => this.compute(array) as Value[]);
    const computes = typed.args.map((arg) => computeOf(arg, this.context));
    const rows = values[0]!.map((_, index) => computes.map((compute) => compute(values.map((all) => all[index]!))));
    return { ...typed, fn: typed.make(this.context), rows };
  }
}

/** Reads lines of `expression → outcome`. */
export const casesOf = (table: string): (readonly [string, string])[] =>
  table
    .trim()
    .split("\n")
    .map((line) => line.trim().split(/ +→ /) as [string, string]);
