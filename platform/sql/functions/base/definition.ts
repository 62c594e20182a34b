// How a built-in scalar function is declared: which arguments it takes, what type it returns, how it is computed, and what the documentation says about it.
import { type Place, SqlError } from "../../errors.ts";
import type { RunContext, ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import type { PlacedCall } from "../../syntax/tree.ts";
import { notNull, orNull, type SqlType, typeText, withNullable } from "../../types/index.ts";
import { converted } from "../cast/convert.ts";
import { type Implementation, loosely, strictly } from "./strict.ts";

export interface Call {
  readonly name: string;
  /** The call's arguments that are values, not keywords or types. */
  readonly args: readonly TypedExpression[];
  /** The keywords among the arguments, such as `DAY` in `EXTRACT(DAY FROM d)`. */
  readonly words: readonly string[];
  /** The call in the script's syntax tree. Null: the call is not in the script, but the planner needs it to compute another one. */
  readonly node: PlacedCall | null;
  readonly at: Place;
}

/** Describes a function call that is not in the script, but that the planner needs in order to compute another call. */
export const callOf = (
  name: string,
  args: readonly TypedExpression[],
  at: Place,
  words: readonly string[] = [],
): Call => ({
  name,
  args,
  words,
  node: null,
  at,
});

export type FunctionGroup =
  | "comparison"
  | "logic"
  | "arithmetic"
  | "text"
  | "time"
  | "conditions"
  | "conversion"
  | "collections"
  | "json"
  | "hashes"
  | "bitmaps"
  | "other";

export interface FunctionDefinition {
  /** The function's name and its aliases, in upper case. Scripts may write them in any case. */
  readonly names: readonly string[];
  readonly group: FunctionGroup;
  /** The ways to write a call, for the documentation and for errors, such as `SUBSTRING(text FROM start [FOR length])`. */
  readonly forms: readonly string[];
  /** One or more sentences about the function, for the documentation. */
  readonly about: string;
  /** Checks the arguments of a call and makes the typed expression for it. Throws an SqlError if they do not fit. */
  readonly call: (call: Call) => TypedExpression;
}

/** A parameter of a function: which types its argument may have. */
export interface Parameter {
  /** A name for the accepted values: `a text`, `an integer`. */
  readonly text: string;
  readonly accepts: (type: SqlType) => boolean;
  /** If this is set, the argument may also be NULL, or an integer of a smaller type. It is then converted to this type. */
  readonly target?: SqlType;
}

export interface Signature {
  readonly parameters: readonly Parameter[];
  /** How many parameters at the end may be left out. */
  readonly optional?: number;
  /** Whether the last parameter takes any number of arguments. */
  readonly isVarying?: boolean;
}

export type Make = (types: readonly SqlType[], result: SqlType, context: RunContext) => Implementation;

export interface SimpleFunction {
  readonly group: FunctionGroup;
  readonly forms: readonly string[];
  readonly about: string;
  readonly takes: readonly Signature[];
  readonly gives: SqlType | ((types: readonly SqlType[], args: readonly TypedExpression[], call: Call) => SqlType);
  /**
   * Whether the type of the function's result is nullable:
   *
   * - "always", "never"
   * - "args": if the type of an argument is nullable
   * - "typed": if the type in `gives` is nullable
   *
   * Default: "args".
   */
  readonly nullable?: "args" | "always" | "never" | "typed";
  /** Whether the function is also called if arguments are null. Otherwise the result is null then, without a call. */
  readonly takesNulls?: boolean;
  /** Whether equal arguments always give equal results. This is false for functions such as RAND. */
  readonly isDeterministic?: boolean;
  readonly shownArgs?: ScalarFunction["shownArgs"];
  readonly make: Make;
}

/** Declares a function that needs the values of all its arguments, unlike CASE or COALESCE. */
export function simpleFunction(names: string | readonly string[], simple: SimpleFunction): FunctionDefinition {
  const allNames = typeof names === "string" ? [names] : names;
  const { about, forms, group, isDeterministic = true, make, shownArgs, takesNulls = false } = simple;
  const fn: ScalarFunction = {
    name: allNames[0]!,
    isDeterministic,
    shownArgs,
    compile(args, types, result, context) {
      const implementation = make(types, result, context);
      return takesNulls ? loosely(implementation, args) : strictly(implementation, args);
    },
  };
  return {
    names: allNames,
    group,
    forms,
    about,
    call(call) {
      const args = fitted(call, simple);
      const types = args.map((arg) => arg.type);
      const type = typeof simple.gives === "function" ? simple.gives(types, args, call) : simple.gives;
      return { kind: "call", fn, args, type: nullability(type, types, simple.nullable ?? "args"), at: call.at };
    },
  };
}

function nullability(type: SqlType, types: readonly SqlType[], rule: "args" | "always" | "never" | "typed"): SqlType {
  if (rule === "typed") return type;
  if (rule === "args")
    return withNullable(
      type,
      types.some((each) => each.nullable),
    );
  return rule === "always" ? orNull(type) : notNull(type);
}

/** Finds the first signature that fits the arguments of a call, and converts them to the types that it asks for. Throws an SqlError if none fits. */
function fitted(call: Call, { forms, takes }: SimpleFunction): readonly TypedExpression[] {
  for (const signature of takes) {
    const parameters = parametersFor(signature, call.args.length);
    if (parameters === null || !call.args.every((arg, index) => fits(arg.type, parameters[index]!))) continue;
    return call.args.map((arg, index) => {
      const { target } = parameters[index]!;
      return target === undefined || parameters[index]!.accepts(arg.type) ? arg : converted(arg, target);
    });
  }
  throw misfit(call, forms);
}

/** The parameter that each of `count` arguments belongs to. Null: the signature does not take that many arguments. */
function parametersFor({ isVarying, optional = 0, parameters }: Signature, count: number): readonly Parameter[] | null {
  if (count < parameters.length - optional) return null;
  if (count <= parameters.length) return parameters.slice(0, count);
  if (!isVarying) return null;
  return [...parameters, ...new Array<Parameter>(count - parameters.length).fill(parameters.at(-1)!)];
}

const integerOrder = ["TINYINT", "SMALLINT", "INT", "BIGINT"];

function fits(type: SqlType, { accepts, target }: Parameter): boolean {
  if (accepts(type)) return true;
  if (target === undefined) return false;
  if (type.kind === "NULL") return true;
  const place = integerOrder.indexOf(type.kind);
  return place >= 0 && place < integerOrder.indexOf(target.kind);
}

export const bareNull = (at: Place): SqlError =>
  new SqlError("validate", "a bare NULL has no type; write CAST(NULL AS INT) or another type", at);

/** The error for a call whose arguments do not fit the function. Its message shows the right ways to write the call. */
export function misfit({ args, at, name }: Call, forms: readonly string[]): SqlError {
  const given =
    args.length === 0
      ? "no arguments"
      : args.map((arg) => typeText(notNull(arg.type)).replace(/ NOT NULL$/, "")).join(", ");
  return new SqlError("validate", `${name} cannot be called with ${given}; write ${forms.join(" or ")}`, at);
}
