// Evaluates the expression of a filter on a record. The expression never runs as JavaScript: it can only do what the code below offers, in a limited number of
// steps. So it is safe to open a stranger's link that contains an expression.
import { badRequest } from "../base/console-error.ts";
import { type Node, parseExpression } from "./expression-syntax.ts";

/** How many steps an expression may take for one record. */
export const stepsMax = 100_000;
const textCharsMax = 1_000_000;

/** The names that an expression can use, such as `value`, each with a function that computes its value when it is first needed. */
export type Scope = Readonly<Record<string, () => unknown>>;

export interface Expression {
  /** Whether the record fits. Fields that it does not have are undefined, so that a topic with different kinds of records can be searched. */
  fits(scope: Scope): boolean;
  readonly names: ReadonlySet<string>;
}

export function compileExpression(text: string, known: readonly string[]): Expression {
  const root = parseExpression(text);
  const names = new Set<string>();
  collectNames(root, new Set(), names);
  for (const name of names)
    if (!known.includes(name))
      throw badRequest(`the expression uses ${name}, which records do not have`, `use ${known.join(", ")}`);
  return { names, fits: (scope) => isTrue(new Evaluation(scope).evaluate(root)) };
}

function collectNames(node: Node, own: ReadonlySet<string>, names: Set<string>): void {
  const visit = (inner: Node): void => collectNames(inner, own, names);
  switch (node.kind) {
    case "name":
      if (!own.has(node.name)) names.add(node.name);
      return;
    case "each":
      return collectNames(node.body, new Set([...own, node.name]), names);
    case "call":
      if (node.of !== null) visit(node.of);
      if (node.of === null ? !(node.name in functions) : !(node.name in methods))
        throw badRequest(
          `the expression calls ${node.name}, which does not exist`,
          `use ${Object.keys(methods).join(", ")}`,
        );
      return node.args.forEach(visit);
    case "member":
      visit(node.of);
      return visit(node.name);
    case "unary":
      return visit(node.of);
    case "binary":
      visit(node.left);
      return visit(node.right);
    case "choice":
      return [node.test, node.yes, node.no].forEach(visit);
    case "list":
      return node.items.forEach(visit);
  }
}

type Each = (item: unknown) => unknown;
type Method = (of: unknown, args: readonly unknown[], each: Each | null) => unknown;

const textual = (work: (text: string, args: readonly unknown[]) => unknown): Method => {
  return (of, args) => (typeof of === "string" ? work(of, args) : undefined);
};
const listed = (work: (items: readonly unknown[], each: Each) => unknown): Method => {
  return (of, _, each) => (Array.isArray(of) && each !== null ? work(of, each) : undefined);
};

const methods: Readonly<Record<string, Method>> = {
  __proto__: null as never,
  includes: (of, [wanted]) =>
    Array.isArray(of) ? of.some((item) => isSame(item, wanted)) : typeof of === "string" && of.includes(String(wanted)),
  startsWith: textual((text, [start]) => text.startsWith(String(start))),
  endsWith: textual((text, [end]) => text.endsWith(String(end))),
  toLowerCase: textual((text) => text.toLowerCase()),
  toUpperCase: textual((text) => text.toUpperCase()),
  trim: textual((text) => text.trim()),
  indexOf: textual((text, [wanted]) => text.indexOf(String(wanted))),
  slice: (of, [from, to]) =>
    typeof of === "string" || Array.isArray(of)
      ? of.slice(Number(from ?? 0), to === undefined ? undefined : Number(to))
      : undefined,
  some: listed((items, each) => items.some((item) => isTrue(each(item)))),
  every: listed((items, each) => items.every((item) => isTrue(each(item)))),
  filter: listed((items, each) => items.filter((item) => isTrue(each(item)))),
  find: listed((items, each) => items.find((item) => isTrue(each(item)))),
  map: listed((items, each) => items.map(each)),
};

const functions: Readonly<Record<string, (value: unknown) => unknown>> = {
  __proto__: null as never,
  /** The milliseconds since 1970 of a time such as "2026-12-22T14:03Z". */
  time: (value) => Date.parse(String(value)),
  Number: (value) => (typeof value === "bigint" ? value : Number(value)),
  String: (value) => (typeof value === "object" && value !== null ? "" : String(value)),
};

class Evaluation {
  readonly #scope: Scope;
  readonly #own = new Map<string, unknown>();
  #steps = 0;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  evaluate(node: Node): unknown {
    if (++this.#steps > stepsMax)
      throw badRequest(`the expression takes more than ${stepsMax} steps for one record`, "make it simpler");
    switch (node.kind) {
      case "constant":
        return node.value;
      case "name":
        return this.#own.has(node.name) ? this.#own.get(node.name) : this.#scope[node.name]?.();
      case "member":
        return memberOf(this.evaluate(node.of), this.evaluate(node.name));
      case "call":
        return this.#call(node);
      case "unary":
        return unary(node.operator, this.evaluate(node.of));
      case "binary":
        return this.#binary(node);
      case "choice":
        return this.evaluate(isTrue(this.evaluate(node.test)) ? node.yes : node.no);
      case "list":
        return node.items.map((item) => this.evaluate(item));
      case "each":
        return undefined;
    }
  }

  #call({ args, name, of }: Extract<Node, { kind: "call" }>): unknown {
    if (of === null) return functions[name]!(args[0] === undefined ? undefined : this.evaluate(args[0]));
    const target = this.evaluate(of);
    const [first] = args;
    const each = first?.kind === "each" ? this.#each(first) : null;
    return methods[name]!(target, each === null ? args.map((arg) => this.evaluate(arg)) : [], each);
  }

  #each({ body, name }: Extract<Node, { kind: "each" }>): Each {
    return (item) => {
      const [had, before] = [this.#own.has(name), this.#own.get(name)];
      this.#own.set(name, item);
      const result = this.evaluate(body);
      if (had) this.#own.set(name, before);
      else this.#own.delete(name);
      return result;
    };
  }

  #binary({ left, operator, right }: Extract<Node, { kind: "binary" }>): unknown {
    const one = this.evaluate(left);
    if (operator === "&&") return isTrue(one) ? this.evaluate(right) : one;
    if (operator === "||") return isTrue(one) ? one : this.evaluate(right);
    if (operator === "??") return one ?? this.evaluate(right);
    const other = this.evaluate(right);
    switch (operator) {
      case "==":
      case "===":
        return isSame(one, other);
      case "!=":
      case "!==":
        return !isSame(one, other);
      case "in":
        return Array.isArray(other) ? other.some((item) => isSame(one, item)) : hasMember(other, one);
      case "+":
        if (typeof one === "string" || typeof other === "string") return joined(one, other);
        return arithmetic(operator, one, other);
      case "-":
      case "*":
      case "/":
      case "%":
        return arithmetic(operator, one, other);
      default:
        return isOrdered(operator, one, other);
    }
  }
}

const isNumber = (value: unknown): value is number | bigint => typeof value === "number" || typeof value === "bigint";

const isTrue = (value: unknown): boolean => Boolean(value);

/** Compares by value: `1 == 1.0`, `null == undefined`, and a text never equals a number. */
function isSame(one: unknown, other: unknown): boolean {
  // biome-ignore lint/suspicious/noDoubleEquals: compares a number with a bigint exactly
  if (isNumber(one) && isNumber(other)) return one == other;
  return one === other || (one ?? null) === (other ?? null);
}

function isOrdered(operator: string, one: unknown, other: unknown): boolean {
  const areComparable = (isNumber(one) && isNumber(other)) || (typeof one === "string" && typeof other === "string");
  if (!areComparable) return false;
  const [left, right] = [one as number, other as number];
  if (operator === "<") return left < right;
  if (operator === "<=") return left <= right;
  return operator === ">" ? left > right : left >= right;
}

function joined(one: unknown, other: unknown): string {
  const text = `${functions.String!(one)}${functions.String!(other)}`;
  if (text.length > textCharsMax)
    throw badRequest(`the expression makes a string of more than ${textCharsMax} characters`);
  return text;
}

const wholeResults: Readonly<Record<string, (one: bigint, other: bigint) => bigint>> = {
  "+": (one, other) => one + other,
  "-": (one, other) => one - other,
  "*": (one, other) => one * other,
  "%": (one, other) => one % other,
};

/** Applies an arithmetic operator to two values. Results that are integers stay exact, whatever their size. All others are as in JavaScript. */
function arithmetic(operator: string, one: unknown, other: unknown): unknown {
  if (!isNumber(one) || !isNumber(other)) return Number.NaN;
  const [left, right] = [Number(one), Number(other)];
  const plain = { "+": left + right, "-": left - right, "*": left * right, "/": left / right, "%": left % right }[
    operator
  ]!;
  const isWhole = (value: number | bigint): boolean => typeof value === "bigint" || Number.isInteger(value);
  const isExact = typeof one === "number" && typeof other === "number" && Number.isSafeInteger(plain);
  if (isExact || operator === "/" || !isWhole(one) || !isWhole(other) || (operator === "%" && right === 0))
    return plain;
  // The result is too large for a double. Computing it exactly would only take memory.
  if (!Number.isFinite(plain)) return plain;
  return narrowed(wholeResults[operator]!(BigInt(one), BigInt(other)));
}

const narrowed = (value: bigint): number | bigint => (Number.isSafeInteger(Number(value)) ? Number(value) : value);

function unary(operator: string, value: unknown): unknown {
  if (operator === "!") return !isTrue(value);
  if (!isNumber(value)) return Number.NaN;
  return operator === "-" ? -value : value;
}

/** Returns a member of a value. Only members of the record itself can be reached, and the length and the items of texts and lists. */
function memberOf(of: unknown, name: unknown): unknown {
  if (typeof of === "string" || Array.isArray(of)) {
    if (name === "length") return of.length;
    const index = Number(name);
    return Number.isInteger(index) ? of[index < 0 ? of.length + index : index] : undefined;
  }
  return hasMember(of, name) ? (of as Record<string, unknown>)[String(name)] : undefined;
}

function hasMember(of: unknown, name: unknown): boolean {
  return typeof of === "object" && of !== null && Object.hasOwn(of, String(name));
}
