// How a function is declared: its name and description, and its variants with their implementations.
import type { AggregateFunction, Compute, RunContext } from "@blumfeld/sql/expressions";
import { type Implementation, loosely, strictly } from "@blumfeld/sql/kernels";
import type { Value } from "@blumfeld/sql/values";
import type { QuerySettings } from "../../base/query-settings.ts";
import type { SqlType } from "../../base/types.ts";
import { parametersOf, type Signature, type Takes, type TypePattern } from "./signature.ts";

/** What expressions get from outside while a query runs. */
export interface RowContext extends Pick<RunContext, "now" | "random"> {
  /**
   * Reports a failure that does not fail the whole expression, or a value that was not kept: an element that became
   * null, or a value beyond the limit of COLLECT_LIST.
   */
  report(error: unknown): void;
}

export interface Call {
  /** The types of the arguments, after they were converted for the variant. */
  readonly types: readonly SqlType[];
  readonly result: SqlType;
  readonly context: RowContext;
}

/** A variant of a scalar function, or of a table function: then it returns an array with a value for each row. */
export interface ScalarVariant extends Signature {
  compile(args: readonly Compute[], call: Call): Compute;
}

export interface AggregateCall extends Call {
  /** The values of the parameters that `literals` names, by name. */
  readonly literals: Readonly<Record<string, Value>>;
  readonly settings: QuerySettings;
}

export type Aggregator = Omit<AggregateFunction, "name">;

export interface AggregateVariant extends Signature {
  /** The parameters whose arguments must be literals, and for numbers at least 1. They are not passed to `add`. */
  readonly literals?: readonly string[];
  /** Default: true. */
  readonly canMerge?: boolean;
  make(call: AggregateCall): Aggregator;
}

export type Category =
  | "MATHEMATICAL"
  | "CONDITIONAL"
  | "STRING"
  | "REGULAR EXPRESSION"
  | "URL"
  | "JSON"
  | "ARRAY"
  | "MAP"
  | "LAMBDA"
  | "DATE / TIME"
  | "TABLE"
  | "AGGREGATE"
  | "OTHER";

interface Described {
  readonly name: string;
  readonly category: Category;
  readonly description: string;
}

export interface ScalarDefinition extends Described {
  readonly kind: "scalar" | "table";
  readonly variants: readonly ScalarVariant[];
}

export interface AggregateDefinition extends Described {
  readonly kind: "aggregate";
  readonly variants: readonly AggregateVariant[];
}

export type Definition = ScalarDefinition | AggregateDefinition;

/** Returns the function that declares the scalar functions of a category. */
export const scalarsOf =
  (category: Category) =>
  (name: string, description: string, ...variants: ScalarVariant[]): ScalarDefinition => ({
    kind: category === "TABLE" ? "table" : "scalar",
    name,
    category,
    description,
    variants,
  });

/** An implementation, or what makes one for each call in a statement. It throws a plain Error to fail the row. */
type Body = Implementation | { readonly make: (call: Call) => Implementation };

/**
 * Declares a body that is made once for each call in a statement, so that it can use the call's types or keep a cache.
 */
export const perCall = (make: (call: Call) => Implementation): Body => ({ make });

/** Returns the function that declares a variant. `bind` decides what its body does about null arguments. */
const variantBy =
  (bind: typeof strictly) =>
  (takes: Takes, result: TypePattern, body: Body): ScalarVariant => ({
    parameters: parametersOf(takes),
    result,
    compile: (args, call) => bind("make" in body ? body.make(call) : body, args),
  });

/** A variant that returns null, without a call of its body, if an argument is null. */
export const strict = variantBy(strictly);
/** A variant whose body is also called with nulls. */
export const loose = variantBy(loosely);

export const aggregate = (name: string, description: string, ...variants: AggregateVariant[]): AggregateDefinition => ({
  kind: "aggregate",
  name,
  category: "AGGREGATE",
  description,
  variants,
});

/** Declares one overload of an aggregate function: its parameters, its result's type, and what makes its aggregator. */
export const aggregating = (takes: Takes, result: TypePattern, make: AggregateVariant["make"]): AggregateVariant => ({
  parameters: parametersOf(takes),
  result,
  make,
});
