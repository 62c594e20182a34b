// Calls of scalar, table and aggregate functions.
import type { AggregateFunction, TypedExpression } from "@blumfeld/sql/expressions";
import type { Value } from "@blumfeld/sql/values";
import { refusal } from "../base/errors.ts";
import { arrayType, type SqlType, typeText } from "../base/types.ts";
import type { AggregateDefinition, RowContext, ScalarDefinition } from "../functions/base/definition.ts";
import { type Argument, chooseVariant, fits, typeOfPattern } from "../functions/base/overloads.ts";
import { patternText, type Signature, unitType } from "../functions/base/signature.ts";
import type { Expression, ExpressionOf, TimeUnit } from "../syntax/tree.ts";
import { typeLambda, withBudget } from "./lambdas.ts";
import { implicitCast, literal, nullIfFailed, operation, type Typing, withErrorPlace } from "./typed.ts";

type CallNode = ExpressionOf<"call">;

const unitMs: Readonly<Record<TimeUnit, number>> = {
  MILLISECONDS: 1,
  SECONDS: 1000,
  MINUTES: 60_000,
  HOURS: 3_600_000,
  DAYS: 86_400_000,
};

/**
 * The work of lambdas is limited for each row. Passing a value to a function costs this share of what making it costs.
 */
const readingWeight = 1 / 16;

/**
 * Types an argument of a call. Returns null for a lambda, which can be typed only when a variant has been chosen. A
 * call or a cast that fails becomes a null argument, so that IFNULL and COALESCE can replace it.
 */
function typeArgument(node: Expression, typing: Typing): TypedExpression | null {
  if (node.kind === "lambda") return null;
  if (node.kind === "unit") return literal(unitMs[node.unit], unitType);
  const typed = typing.type(node);
  if (node.kind === "call" || node.kind === "cast") return nullIfFailed(typed, typing.scope);
  // Inside a lambda, the size of the argument counts towards the limit on the work for one row.
  return node.kind === "literal" ? typed : withBudget(typed, typing, readingWeight);
}

/**
 * Chooses the variant (overload) of a function that fits a call, converts the arguments to its parameters' types, and
 * works out the result's type. A parameter's type is a pattern such as `ARRAY<T>`, and `bindings` says what T is in
 * this call. Lambdas are typed last, because their parameters' types come from those bindings.
 */
function resolveCall<Variant extends Signature>(
  definition: { readonly name: string; readonly variants: readonly Variant[] },
  { args: nodes, at, name }: CallNode,
  typing: Typing,
  mayConvert: boolean,
) {
  const typedArgs = nodes.map((node) => typeArgument(node, typing));
  const argumentTypes = nodes.map(
    (node, index): Argument =>
      node.kind === "lambda"
        ? { kind: "untypedLambda", parameterCount: node.parameters.length }
        : typedArgs[index]!.type,
  );
  const { bindings, parameters, variant } = chooseVariant(definition, argumentTypes, at, mayConvert);
  const requireType = (type: SqlType | null): SqlType => {
    if (type !== null && type.kind !== "NULL") return type;
    throw refusal(`the NULL in this call of ${name} has no type; write CAST(NULL AS type)`, at);
  };
  const args = nodes.map((node, index) => {
    const arg = typedArgs[index]!;
    const pattern = parameters[index]!.type;
    if (node.kind !== "lambda" || pattern.kind !== "lambda")
      return implicitCast(arg, typeOfPattern(pattern, bindings, arg.type) ?? arg.type, node.at);
    const types = pattern.parameters.map((each) => requireType(typeOfPattern(each, bindings)));
    const typed = typeLambda(node, types, typing);
    if (fits(pattern.result, typed.type, bindings, false)) return typed;
    const wanted = patternText(typeOfPattern(pattern.result, bindings) ?? pattern.result);
    throw refusal(`this lambda of ${name} must return ${wanted}, but returns ${typeText(typed.type)}`, node.at);
  });
  const types = args.map(({ type }) => type);
  const result = requireType(variant.resultOf?.(types) ?? typeOfPattern(variant.result, bindings, types[0]));
  return { variant, parameters, args, types, result };
}

/** Types a call of a scalar or a table function. The value of a table function is the array of its rows' values. */
export function typeCall(definition: ScalarDefinition, node: CallNode, typing: Typing): TypedExpression {
  const { args, result, types, variant } = resolveCall(definition, node, typing, true);
  const type = definition.kind === "table" ? arrayType(result) : result;
  return operation(definition.name, args, type, node.at, (computes, context) =>
    withErrorPlace(variant.compile(computes, { types, result, context }), definition.name, node.at),
  );
}

export interface TypedAggregate {
  /** The arguments that are computed for each row. */
  readonly args: readonly TypedExpression[];
  readonly type: SqlType;
  /** False for a user's function without `merge`, which session windows need. */
  readonly canMerge: boolean;
  make(context: RowContext): AggregateFunction;
}

/**
 * Types a call of an aggregate function. The arguments that must be literals, such as `k` of TOPK, are given to the
 * aggregator once. The others are computed for each row.
 */
export function typeAggregateCall(definition: AggregateDefinition, node: CallNode, typing: Typing): TypedAggregate {
  const { settings } = typing.scope;
  // Converting an aggregate's arguments implicitly is one of our additions to ksqlDB, which this setting switches.
  const mayConvert = settings.get("blumfeld.ksql.extensions");
  const { args: all, parameters, result, variant } = resolveCall(definition, node, typing, mayConvert);
  const literals: Record<string, Value> = {};
  const args: TypedExpression[] = [];
  for (const [index, arg] of all.entries()) {
    const { name } = parameters[index]!;
    const { at } = node.args[index]!;
    if (variant.literals?.includes(name) !== true) {
      if (arg.type.kind === "NULL") throw refusal(`this NULL has no type; write CAST(NULL AS type)`, at);
      args.push(arg);
      continue;
    }
    if (arg.kind !== "literal" || arg.value === null) throw refusal(`${name} of ${node.name} must be a literal`, at);
    if (typeof arg.value === "number" && arg.value < 1)
      throw refusal(`${name} of ${node.name} is ${arg.value}, but must be at least 1`, at);
    literals[name] = arg.value;
  }
  const types = args.map(({ type }) => type);
  return {
    args,
    type: result,
    canMerge: variant.canMerge ?? true,
    make: (context) => ({ ...variant.make({ types, result, literals, settings, context }), name: definition.name }),
  };
}
