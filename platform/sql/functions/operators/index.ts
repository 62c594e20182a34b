// Finds the operators by the names that the parser gives them.
import { SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/typed.ts";
import { isExact, isInterval, isNumeric, orNull, typeText } from "../../types/index.ts";
import { type Call, callOf, type FunctionDefinition, type FunctionGroup, misfit } from "../base/definition.ts";
import { converted } from "../cast/convert.ts";
import { arithmetic, type Operator } from "./arithmetic.ts";
import { type ComparisonOperator, compared, contained, distinguished } from "./comparison.ts";
import { coalesced, ifChosen, ifNull, nullIf } from "./conditions.ts";
import { joined, negated, nullTested, truthTested } from "./logic.ts";
import { timeArithmetic } from "./time-arithmetic.ts";
import { negatedNumber } from "./unary.ts";

const define = (
  group: FunctionGroup,
  name: string,
  form: string,
  about: string,
  call: (call: Call) => TypedExpression,
): FunctionDefinition => ({ names: [name], group, forms: [form], about, call });

/** The expression for an arithmetic operator. A bare NULL gets the type of the other side. */
function calculated(operator: Operator, call: Call): TypedExpression {
  const known = call.args.find((arg) => arg.type.kind !== "NULL");
  if (known === undefined) throw misfit(call, [`number ${operator} number`]);
  const typed = {
    ...call,
    args: call.args.map((arg) => (arg.type.kind === "NULL" ? converted(arg, known.type) : arg)),
  };
  const result = arithmetic(operator, typed) ?? timeArithmetic(operator, typed);
  if (result !== null) return result;
  const [left, right] = call.args.map((arg) => typeText(orNull(arg.type)));
  throw new SqlError(
    "validate",
    `${left} ${operator} ${right} is not possible; convert one of them with CAST`,
    call.at,
  );
}

const calculation = (operator: Operator, about: string): FunctionDefinition =>
  define("arithmetic", operator, `number ${operator} number`, about, (call) => calculated(operator, call));

const comparison = (operator: ComparisonOperator, about: string): FunctionDefinition =>
  define("comparison", operator, `value ${operator} value`, about, (call) => compared(operator, call));

const between = (call: Call, isSymmetric: boolean): TypedExpression => {
  const [value, low, high] = call.args as readonly [TypedExpression, TypedExpression, TypedExpression];
  const side = (operator: ComparisonOperator, bound: TypedExpression): TypedExpression =>
    compared(operator, callOf(operator, [value, bound], call.at));
  const both = (from: TypedExpression, to: TypedExpression): TypedExpression =>
    joined("AND", callOf("AND", [side(">=", from), side("<=", to)], call.at));
  if (!isSymmetric) return both(low, high);
  return joined("OR", callOf("OR", [both(low, high), both(high, low)], call.at));
};

const not = (value: TypedExpression, call: Call): TypedExpression => negated(callOf("NOT", [value], call.at));

const truthTests = ["TRUE", "FALSE", "UNKNOWN"].flatMap((value) => [
  define(
    "logic",
    `IS ${value}`,
    `condition IS ${value}`,
    `True if the condition is ${value.toLowerCase()}. Never null.`,
    truthTested,
  ),
  define(
    "logic",
    `IS NOT ${value}`,
    `condition IS NOT ${value}`,
    `True if the condition is not ${value.toLowerCase()}. Never null.`,
    truthTested,
  ),
]);

export const operators: readonly FunctionDefinition[] = [
  comparison("=", "True if both values are equal."),
  comparison("<>", "True if the values differ."),
  comparison("<", "True if the first value is smaller."),
  comparison("<=", "True if the first value is smaller, or both are equal."),
  comparison(">", "True if the first value is greater."),
  comparison(">=", "True if the first value is greater, or both are equal."),
  define("comparison", "IS NULL", "value IS NULL", "True if the value is null.", nullTested),
  define("comparison", "IS NOT NULL", "value IS NOT NULL", "True if the value is not null.", nullTested),
  define(
    "comparison",
    "IS DISTINCT FROM",
    "value IS DISTINCT FROM value",
    "True if the values differ. Two nulls do not.",
    (call) => distinguished(false, call),
  ),
  define(
    "comparison",
    "IS NOT DISTINCT FROM",
    "value IS NOT DISTINCT FROM value",
    "Like `=`, but two nulls are equal.",
    (call) => distinguished(true, call),
  ),
  define(
    "comparison",
    "BETWEEN",
    "value BETWEEN low AND high",
    "True if the value lies between the bounds or is one of them.",
    (call) => between(call, false),
  ),
  define("comparison", "NOT BETWEEN", "value NOT BETWEEN low AND high", "The opposite of BETWEEN.", (call) =>
    not(between(call, false), call),
  ),
  define(
    "comparison",
    "BETWEEN SYMMETRIC",
    "value BETWEEN SYMMETRIC a AND b",
    "Like BETWEEN, whichever bound is the smaller one.",
    (call) => between(call, true),
  ),
  define(
    "comparison",
    "NOT BETWEEN SYMMETRIC",
    "value NOT BETWEEN SYMMETRIC a AND b",
    "The opposite of BETWEEN SYMMETRIC.",
    (call) => not(between(call, true), call),
  ),
  define(
    "comparison",
    "IN",
    "value IN (value, …)",
    "True if the value is in the list. If it is not and the list has a null, the result is null.",
    contained,
  ),
  define("comparison", "NOT IN", "value NOT IN (value, …)", "The opposite of IN.", (call) =>
    not(contained(call), call),
  ),
  define("logic", "AND", "condition AND condition", "True if both conditions are true.", (call) => joined("AND", call)),
  define("logic", "OR", "condition OR condition", "True if one of the conditions is true.", (call) =>
    joined("OR", call),
  ),
  define("logic", "NOT", "NOT condition", "True if the condition is false.", negated),
  ...truthTests,
  calculation("+", "The sum. Also adds an interval to a date or time."),
  calculation("-", "The difference. Also subtracts an interval from a date or time."),
  calculation("*", "The product."),
  calculation("/", "The quotient. That of integers is cut towards zero."),
  calculation("%", "The remainder, with the sign of the first number."),
  define("arithmetic", "MOD", "MOD(number, number)", "The same as `%`.", (call) => {
    if (call.args.length !== 2 || !call.args.every((arg) => isExact(arg.type)))
      throw misfit(call, ["MOD(number, number)"]);
    return calculated("%", call);
  }),
  define("arithmetic", "NEGATE", "-number", "The number or interval with the other sign.", negatedNumber),
  define("arithmetic", "PLUS", "+number", "The number or interval itself.", (call) => {
    const [value] = call.args;
    if (!isNumeric(value!.type) && !isInterval(value!.type))
      throw misfit({ ...call, name: "+" }, ["+number", "+interval"]);
    return value!;
  }),
  define("conditions", "COALESCE", "COALESCE(value, …)", "The first value that is not null.", coalesced),
  define(
    "conditions",
    "IFNULL",
    "IFNULL(value, replacement)",
    "The value, or the replacement if the value is null.",
    (call) => {
      if (call.args.length !== 2) throw misfit(call, ["IFNULL(value, replacement)"]);
      return ifNull(call);
    },
  ),
  define(
    "conditions",
    "NULLIF",
    "NULLIF(value, other)",
    "Null if both values are equal, otherwise the first one.",
    (call) => {
      if (call.args.length !== 2) throw misfit(call, ["NULLIF(value, other)"]);
      return nullIf(call);
    },
  ),
  define(
    "conditions",
    "IF",
    "IF(condition, value, otherwise)",
    "The second value if the condition is true, otherwise the third.",
    (call) => {
      if (call.args.length !== 3 || call.args[0]!.type.kind !== "BOOLEAN")
        throw misfit(call, ["IF(condition, value, otherwise)"]);
      return ifChosen(call);
    },
  ),
];
