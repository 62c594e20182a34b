// Expressions of the Table API. Each method makes a part of the syntax tree that the SQL parser would make of the same expression.
import type { AnyType, DataType } from "../../functions/user/data-types.ts";
import type { AnyUserFunction, UserAggregate, UserScalar } from "../../functions/user/index.ts";
import type { BoundNode, ExpressionNode, PlacedCall, QueryNode, SelectNode, SortNode } from "../../syntax/tree.ts";
import { orNull } from "../../types/index.ts";
import type { Aggregate, Expression, OverWindow } from "./expression-types.ts";
import { at, callNode, literalNode, nameNode, operatorNode, starNode, symbolNode } from "./nodes.ts";
import type { AnyOperand, Arguments } from "./types.ts";

/**
 * Marks the call of a function that the program has passed to `call` without registering it. The function is registered when a `Table` is made whose query
 * contains the call.
 */
export const calledFunction = Symbol("called function");
export type CalledNode = PlacedCall & { readonly [calledFunction]?: AnyUserFunction };

/** Something that can be used as a table in an expression, as in `in(table)`. */
interface Queried {
  readonly query: QueryNode;
}

export function nodeOf(value: unknown): ExpressionNode {
  if (value instanceof ExpressionBuilder) return value.node;
  if (typeof value === "object" && value !== null && "query" in value)
    return { kind: "query", query: (value as Queried).query, at };
  return literalNode(value);
}

const nodesOf = (values: readonly unknown[]): ExpressionNode[] => values.map(nodeOf);

/** Methods that stand for operators of SQL. The expression on which the method is called is the first operand. */
const operators = {
  isEqual: "=",
  isNotEqual: "<>",
  isGreater: ">",
  isGreaterOrEqual: ">=",
  isLess: "<",
  isLessOrEqual: "<=",
  isDistinctFrom: "IS DISTINCT FROM",
  isNull: "IS NULL",
  isNotNull: "IS NOT NULL",
  isTrue: "IS TRUE",
  isFalse: "IS FALSE",
  isNotTrue: "IS NOT TRUE",
  isNotFalse: "IS NOT FALSE",
  between: "BETWEEN",
  notBetween: "NOT BETWEEN",
  in: "IN",
  not: "NOT",
  plus: "+",
  minus: "-",
  times: "*",
  dividedBy: "/",
  mod: "%",
  negate: "NEGATE",
  like: "LIKE",
  at: "ITEM",
} as const;

/** Methods that stand for functions of SQL. The expression on which the method is called is the first argument. */
const functions = {
  ifNull: "IFNULL",
  abs: "ABS",
  sign: "SIGN",
  round: "ROUND",
  sqrt: "SQRT",
  exp: "EXP",
  ln: "LN",
  log10: "LOG10",
  power: "POWER",
  upperCase: "UPPER",
  lowerCase: "LOWER",
  initCap: "INITCAP",
  charLength: "CHAR_LENGTH",
  substring: "SUBSTRING",
  trim: "BTRIM",
  lpad: "LPAD",
  rpad: "RPAD",
  replace: "REPLACE",
  reverse: "REVERSE",
  startsWith: "STARTSWITH",
  endsWith: "ENDSWITH",
  regexp: "REGEXP",
  regexpReplace: "REGEXP_REPLACE",
  regexpExtract: "REGEXP_EXTRACT",
  toDate: "TO_DATE",
  toTimestamp: "TO_TIMESTAMP",
  dateFormat: "DATE_FORMAT",
  cardinality: "CARDINALITY",
  count: "COUNT",
  firstValue: "FIRST_VALUE",
  lastValue: "LAST_VALUE",
  arrayAgg: "ARRAY_AGG",
  lag: "LAG",
  lead: "LEAD",
  min: "MIN",
  max: "MAX",
  sum: "SUM",
  avg: "AVG",
  stddevPop: "STDDEV_POP",
  stddevSamp: "STDDEV_SAMP",
  varPop: "VAR_POP",
  varSamp: "VAR_SAMP",
  listAgg: "LISTAGG",
} as const;

export class ExpressionBuilder {
  readonly node: ExpressionNode;

  constructor(node: ExpressionNode) {
    this.node = node;
  }

  #changed(part: Partial<PlacedCall>): ExpressionBuilder {
    return new ExpressionBuilder({ ...(this.node as PlacedCall), ...part });
  }

  #chain(name: string, others: readonly unknown[]): ExpressionBuilder {
    return new ExpressionBuilder(nodesOf(others).reduce((whole, each) => operatorNode(name, [whole, each]), this.node));
  }

  and(...others: readonly unknown[]): ExpressionBuilder {
    return this.#chain("AND", others);
  }

  or(...others: readonly unknown[]): ExpressionBuilder {
    return this.#chain("OR", others);
  }

  concat(...others: readonly unknown[]): ExpressionBuilder {
    return this.#chain("||", others);
  }

  // biome-ignore lint/suspicious/noThenProperty: Flink calls the method so. It throws if it is called as that of a promise.
  then(yes: unknown, no: unknown): ExpressionBuilder {
    if (typeof yes === "function")
      throw new TypeError("an expression is not a promise: omit `await`, and do not return it from an async function");
    const whens = [{ condition: this.node, result: nodeOf(yes) }];
    return new ExpressionBuilder({ kind: "case", operand: null, whens, otherwise: nodeOf(no), at });
  }

  cast({ type }: DataType<unknown>): ExpressionBuilder {
    return new ExpressionBuilder({ kind: "cast", value: this.node, type: orNull(type), isTry: false, at });
  }

  tryCast({ type }: DataType<unknown>): ExpressionBuilder {
    return new ExpressionBuilder({ kind: "cast", value: this.node, type: orNull(type), isTry: true, at });
  }

  extract(unit: string): ExpressionBuilder {
    return new ExpressionBuilder(callNode("EXTRACT", [symbolNode(unit), this.node]));
  }

  floor(unit?: string): ExpressionBuilder {
    return this.#rounded("FLOOR", unit);
  }

  ceil(unit?: string): ExpressionBuilder {
    return this.#rounded("CEIL", unit);
  }

  #rounded(name: string, unit: string | undefined): ExpressionBuilder {
    return new ExpressionBuilder(callNode(name, unit === undefined ? [this.node] : [this.node, symbolNode(unit)]));
  }

  get(name: string): ExpressionBuilder {
    const { node } = this;
    return new ExpressionBuilder(
      node.kind === "name" ? nameNode(...node.path, name) : { kind: "field", value: node, name, at },
    );
  }

  asc(nulls?: "nullsFirst" | "nullsLast"): SortBuilder {
    return new SortBuilder(this.node, false, nulls);
  }

  desc(nulls?: "nullsFirst" | "nullsLast"): SortBuilder {
    return new SortBuilder(this.node, true, nulls);
  }

  distinct(): ExpressionBuilder {
    return this.#changed({ isDistinct: true });
  }

  filter(condition: unknown): ExpressionBuilder {
    return this.#changed({ filter: nodeOf(condition) });
  }

  over({ orderBy, partitionBy = [], range, rows }: OverWindow): ExpressionBuilder {
    if (range !== undefined && rows !== undefined) throw new TypeError("over takes either `rows` or `range`");
    const distance = rows ?? range;
    const from = (): BoundNode =>
      distance === "all" ? { kind: "unboundedPreceding" } : { kind: "preceding", value: nodeOf(distance) };
    return this.#changed({
      over: {
        base: null,
        partitionBy: nodesOf(listOf(partitionBy)),
        orderBy: listOf(orderBy).map(sortNode),
        frame:
          distance === undefined
            ? null
            : { unit: rows === undefined ? "RANGE" : "ROWS", from: from(), to: { kind: "current" } },
        at,
      },
    });
  }
}

for (const [method, name] of Object.entries(operators))
  Object.defineProperty(ExpressionBuilder.prototype, method, {
    value(this: ExpressionBuilder, ...args: unknown[]) {
      return new ExpressionBuilder(operatorNode(name, [this.node, ...nodesOf(args)]));
    },
  });
for (const [method, name] of Object.entries(functions))
  Object.defineProperty(ExpressionBuilder.prototype, method, {
    value(this: ExpressionBuilder, ...args: unknown[]) {
      return new ExpressionBuilder(callNode(name, [this.node, ...nodesOf(args)]));
    },
  });

class SortBuilder {
  readonly sort: SortNode;

  constructor(value: ExpressionNode, isDescending: boolean, nulls: "nullsFirst" | "nullsLast" | undefined) {
    this.sort = { value, isDescending, nullsFirst: nulls === undefined ? null : nulls === "nullsFirst" };
  }
}

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);

export const sortNode = (value: unknown): SortNode =>
  value instanceof SortBuilder ? value.sort : { value: nodeOf(value), isDescending: false, nullsFirst: null };

const built = <T>(node: ExpressionNode): Expression<T> => new ExpressionBuilder(node) as unknown as Expression<T>;

/** A constant. If a type is given, the constant is converted to it: `lit("2026-01-31", sql.date)`. */
export function lit<const Given extends string | number | bigint | boolean | Date | Uint8Array>(
  value: Given,
): Expression<LiteralType<Given>>;
export function lit<T extends AnyType>(
  value: string | number | bigint | boolean | Date | Uint8Array | null,
  type: T,
): Expression<T>;
export function lit(value: unknown, type?: AnyType): unknown {
  const builder = new ExpressionBuilder(literalNode(value));
  return type === undefined ? builder : builder.cast(type);
}

type LiteralType<Given> = Given extends string
  ? DataType<string, "STRING">
  : Given extends boolean
    ? DataType<boolean, "BOOLEAN">
    : Given extends Date
      ? DataType<Date, "TIMESTAMP_LTZ">
      : Given extends Uint8Array
        ? DataType<Uint8Array, "BYTES">
        : Given extends bigint
          ? DataType<number | bigint, "BIGINT">
          : Given extends number
            ? `${Given}` extends `${bigint}`
              ? DataType<number, "INT">
              : DataType<number, "DOUBLE">
            : never;

/** A length of time: `interval(5, "MINUTE")`. */
export function interval(
  count: number,
  unit: "YEAR" | "MONTH" | "DAY" | "HOUR" | "MINUTE" | "SECOND",
): Expression<DataType<number, "INTERVAL">> {
  const text = String(Math.abs(count));
  if (!/^\d+(\.\d{1,3})?$/.test(text) || (text.includes(".") && unit !== "SECOND"))
    throw new TypeError(
      `${count} ${unit} is not a valid interval: the number must be whole, or have up to 3 digits after the point for seconds`,
    );
  const digits = text.replace(/\..*/, "").length;
  return built({
    kind: "interval",
    sign: count < 0 ? -1 : 1,
    text,
    unit,
    precision: digits > 2 ? digits : null,
    fraction: null,
    at,
  });
}

/** The number of rows: COUNT(*). */
export const countAll = (): Aggregate<DataType<number | bigint, "BIGINT">> =>
  new ExpressionBuilder(callNode("COUNT", [starNode])) as never;

/** The number of a row in its partition, in the order that `over` names. */
export const rowNumber = (): { over(window: OverWindow): Expression<DataType<number | bigint, "BIGINT">> } =>
  new ExpressionBuilder(callNode("ROW_NUMBER", [])) as never;

let functionCount = 0;
const functionNames = new WeakMap<AnyUserFunction, string>();

function nameOfFunction(fn: AnyUserFunction): string {
  const name = functionNames.get(fn) ?? `function_${++functionCount}`;
  functionNames.set(fn, name);
  return name;
}

/**
 * Calls a function. If it was written in TypeScript, pass the function itself, so that the TypeScript compiler checks the arguments. Any other function of SQL
 * is called by its name. Call `cast` on its result to give it a type that the compiler knows.
 */
export function call<const Takes extends readonly AnyType[], Result>(
  fn: UserScalar<Takes, Result>,
  ...args: Arguments<Takes>
): Expression<Result>;
export function call<const Takes extends readonly AnyType[], Result>(
  fn: UserAggregate<Takes, Result>,
  ...args: Arguments<Takes>
): Aggregate<Result>;
// biome-ignore lint/suspicious/noExplicitAny: the compiler does not know what the functions of SQL return.
export function call(name: string, ...args: (AnyOperand | null)[]): any;
export function call(fn: string | AnyUserFunction, ...args: readonly unknown[]): unknown {
  if (typeof fn !== "string") return new ExpressionBuilder(functionCall(fn, args));
  const path = fn.split(".");
  return new ExpressionBuilder({ ...callNode("", nodesOf(args)), path: path.length === 1 ? [fn.toUpperCase()] : path });
}

export const functionCall = (fn: AnyUserFunction, args: readonly unknown[]): CalledNode => ({
  ...callNode(nameOfFunction(fn), nodesOf(args)),
  [calledFunction]: fn,
});

export type Item = readonly [name: string, value: ExpressionNode];

/** Turns a selection such as `{ total: order.price.sum() }` into a list of names and expressions. */
export const itemsOf = (selection: unknown): readonly Item[] =>
  Object.entries(selection as object).map(([name, value]): Item => [name, nodeOf(value)]);

/** Makes an element of SELECT. A column that keeps its name gets no alias. */
export const selectItem = ([name, value]: Item): SelectNode["items"][number] => ({
  value,
  alias: value.kind === "name" && value.path.at(-1) === name ? null : name,
  at,
});

/** Makes the object that callbacks get for a row. It has a property for each column, with the expression for that column. */
export function columnsAccess(names: readonly string[], nodeOfName: (name: string) => ExpressionNode): unknown {
  const known = new Map(names.map((name) => [name, new ExpressionBuilder(nodeOfName(name))]));
  return new Proxy(
    {},
    {
      get(_, name) {
        if (typeof name !== "string") return undefined;
        const found = known.get(name);
        if (found !== undefined) return found;
        throw new TypeError(`no column is named ${name}; there are ${names.join(", ")}`);
      },
      has: (_, name) => known.has(String(name)),
      ownKeys: () => [...names],
      getOwnPropertyDescriptor: (_, name) =>
        known.has(String(name)) ? { configurable: true, enumerable: true, value: known.get(String(name)) } : undefined,
    },
  );
}
