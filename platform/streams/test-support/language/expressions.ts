// The expressions in the tests whose results were recorded from Kafka Streams. In the topologies of these tests, expressions take the place of a program's own
// functions. testing/golden/streams/README.md describes them.
import { isDeepStrictEqual } from "node:util";
import type { Windowed } from "../../stores/api.ts";

export type Expression = string | number | boolean | null | readonly Expression[];

/** What an expression can use: its variables and, in the code of a processor, additional functions (`call`), for example to read a store. */
export interface Scope {
  variable(name: string): unknown;
  call?(name: string, values: readonly unknown[]): unknown;
}

export function evaluate(expression: Expression, scope: Scope): unknown {
  if (typeof expression === "string") return scope.variable(expression);
  if (!isCall(expression)) return expression;
  const [name, ...rest] = expression as readonly [string, ...Expression[]];
  const truth = (index: number): boolean => truthOf(evaluate(rest[index]!, scope));
  if (name === "lit") return rest[0];
  if (name === "if") return evaluate(rest[truth(0) ? 1 : 2]!, scope);
  if (name === "and") return rest.every((_, index) => truth(index));
  if (name === "or") return rest.some((_, index) => truth(index));
  const values = rest.map((each) => evaluate(each, scope));
  const own = functions[name];
  if (own !== undefined) return own(...(values as never[]));
  if (scope.call === undefined) throw new Error(`there is no function ${name} here`);
  return scope.call(name, values);
}

/** Returns a scope that has only these variables. An expression that uses any other one throws an error. */
export function variables(values: Readonly<Record<string, unknown>>): Scope {
  return {
    variable(name) {
      if (name in values) return values[name];
      throw new Error(`there is no variable ${name} here`);
    },
  };
}

export function truthOf(value: unknown): boolean {
  if (typeof value === "boolean") return value;
  throw new TypeError(`${value} is not a boolean`);
}

/** The text that Java's `String.valueOf` gives. */
export function stringifyValue(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  const { key, window } = value as Windowed<unknown>;
  return `[${stringifyValue(key)}@${window.start}/${window.end}]`;
}

const functions: Readonly<Record<string, (...values: never[]) => unknown>> = {
  upper: (text: unknown) => (text === null ? null : stringifyValue(text).toUpperCase()),
  lower: (text: unknown) => (text === null ? null : stringifyValue(text).toLowerCase()),
  len: (text: unknown) => stringifyValue(text).length,
  concat: (...parts: unknown[]) => parts.map(stringifyValue).join(""),
  str: stringifyValue,
  part: (text: unknown, index: number) => (text === null ? null : stringifyValue(text).split(":")[index] || null),
  words: (text: unknown) =>
    text === null
      ? []
      : stringifyValue(text)
          .split(" ")
          .filter((word) => word !== ""),
  has: (text: unknown, part: unknown) => text !== null && stringifyValue(text).includes(stringifyValue(part)),
  starts: (text: unknown, part: unknown) => text !== null && stringifyValue(text).startsWith(stringifyValue(part)),
  remove: (text: unknown, part: unknown) => stringifyValue(text).replace(stringifyValue(part), () => ""),
  parseInt: (text: unknown) => {
    if (/^[+-]?[0-9]+$/.test(stringifyValue(text))) return Number(text);
    throw new TypeError(`not an integer: "${stringifyValue(text)}"`);
  },
  int: (value: unknown) => value,
  double: (value: unknown) => value,
  add: (one: unknown, other: unknown) => numberOf(one) + numberOf(other),
  sub: (one: unknown, other: unknown) => numberOf(one) - numberOf(other),
  mul: (one: unknown, other: unknown) => numberOf(one) * numberOf(other),
  mod: (one: unknown, other: unknown) => numberOf(one) % numberOf(other),
  min: (one: unknown, other: unknown) => Math.min(numberOf(one), numberOf(other)),
  max: (one: unknown, other: unknown) => Math.max(numberOf(one), numberOf(other)),
  eq: isDeepStrictEqual,
  lt: (one: unknown, other: unknown) => compare(one, other) < 0,
  gt: (one: unknown, other: unknown) => compare(one, other) > 0,
  not: (value: unknown) => !truthOf(value),
  isNull: (value: unknown) => value === null,
  list: (...values: unknown[]) => values,
  pair: (key: unknown, value: unknown) => ({ key, value }),
  inner: ({ key }: Windowed<unknown>) => key,
  start: ({ window }: Windowed<unknown>) => window.start,
  end: ({ window }: Windowed<unknown>) => window.end,
  fail: (message: unknown) => {
    throw new Error(stringifyValue(message));
  },
};

function isCall(expression: Expression): expression is readonly Expression[] {
  return Array.isArray(expression);
}

function numberOf(value: unknown): number {
  if (typeof value === "number") return value;
  throw new TypeError(`${value} is not a number`);
}

function compare(one: unknown, other: unknown): number {
  if (one === null || typeof one !== typeof other) throw new TypeError(`${one} cannot be compared with ${other}`);
  if (one === other) return 0;
  return (one as string | number) < (other as string | number) ? -1 : 1;
}
