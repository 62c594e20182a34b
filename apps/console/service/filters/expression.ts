// Evaluates the expression of a filter on a record. The expression never runs as JavaScript: it can only do what the code below offers, in a limited number of
// steps. So it is safe to open a stranger's link that contains an expression.

import { isMembers, Moment, meantBy, numberIn, Typed } from "@blumfeld/operations/records/typed-values";
import { type Node, namesIn, parseExpression, partsOf } from "../../contract/expression-syntax.ts";
import { badRequest } from "../base/console-error.ts";
import { changeEventIn } from "../decoding/changes.ts";
import {
  arithmetic,
  atMs,
  isNumeric,
  isSame,
  isTrue,
  numberOf,
  order,
  Several,
  somePair,
  textOf,
  toDouble,
} from "./comparison.ts";

/** How many steps an expression may take for one record. */
export const stepsMax = 100_000;
const textCharsMax = 1_000_000;

/** The names that an expression can use, such as `value`, each with a function that computes its value when it is first needed. */
export type Scope = Readonly<Record<string, () => unknown>>;

export interface Expression {
  /**
   * Whether the record fits. Fields that it does not have are undefined, so that a topic with different kinds of
   * records can be searched. `onDoubt` is called if a comparison has no answer, so that the record may fit after all.
   */
  fits(scope: Scope, onDoubt?: (reason: string) => void): boolean;
  readonly names: ReadonlySet<string>;
}

export function compileExpression(text: string, known: readonly string[]): Expression {
  let root: Node;
  try {
    root = parseExpression(text);
  } catch (error) {
    throw badRequest((error as Error).message, 'write it like value.total > 100 && key == "a"');
  }
  checkCalls(root);
  const names = new Set(namesIn(root));
  for (const name of names)
    if (!known.includes(name))
      throw badRequest(
        `the expression uses ${name}, which records do not have`,
        `write "${name}" for a string and value.${name} for a field, or use ${known.join(", ")}`,
      );
  return { names, fits: (scope, onDoubt) => isTrue(new Evaluation(scope, onDoubt).evaluate(root)) };
}

function checkCalls(node: Node): void {
  partsOf(node).forEach(checkCalls);
  if (node.kind !== "call") return;
  const known = node.of === null ? functions : methods;
  if (!(node.name in known))
    throw badRequest(`the expression calls ${node.name}, which does not exist`, `use ${Object.keys(known).join(", ")}`);
  const [first] = node.args;
  if (known[node.name] === functions.time && first?.kind === "constant" && !(timeOf(first.value) instanceof Moment))
    throw badRequest(`${JSON.stringify(first.value)} is not a valid time`, 'write it like time("2026-12-22T14:03Z")');
}

function timeOf(given: unknown): unknown {
  const value = meantBy(given);
  if (value instanceof Moment) return value;
  return atMs(isNumeric(value) ? toDouble(value) : Date.parse(textOf(value)));
}

type Each = (item: unknown) => unknown;
type Method = (of: unknown, args: readonly unknown[], each: Each | null) => unknown;

/** Makes a method of strings. Numbers, dates and objects have it too, and count as their text. */
const textual = (work: (text: string, argument: string) => unknown): Method => {
  return (of, [argument]) => (of === undefined || of === null ? undefined : work(textOf(of), textOf(argument)));
};
const hasText = textual((text, wanted) => text.includes(wanted));
const textIndex = textual((text, wanted) => text.indexOf(wanted));
const integerOf = (value: unknown): number => toDouble(numberOf(value) ?? Number.NaN);
const listed = (work: (items: readonly unknown[], each: Each) => unknown): Method => {
  return (of, _, each) => (Array.isArray(of) && each !== null ? work(of, each) : undefined);
};

const methods: Readonly<Record<string, Method>> = {
  __proto__: null as never,
  includes: (of, args) => (Array.isArray(of) ? of.some((item) => isSame(item, args[0])) : hasText(of, args, null)),
  startsWith: textual((text, start) => text.startsWith(start)),
  endsWith: textual((text, end) => text.endsWith(end)),
  toLowerCase: textual((text) => text.toLowerCase()),
  toUpperCase: textual((text) => text.toUpperCase()),
  trim: textual((text) => text.trim()),
  indexOf: (of, args) =>
    Array.isArray(of) ? of.findIndex((item) => isSame(item, args[0])) : textIndex(of, args, null),
  slice: (of, [from = 0, to]) =>
    of === undefined || of === null
      ? undefined
      : (Array.isArray(of) ? of : textOf(of)).slice(integerOf(from), to === undefined ? undefined : integerOf(to)),
  some: listed((items, each) => items.some((item) => isTrue(each(item)))),
  every: listed((items, each) => items.every((item) => isTrue(each(item)))),
  filter: listed((items, each) => items.filter((item) => isTrue(each(item)))),
  find: listed((items, each) => items.find((item) => isTrue(each(item)))),
  map: listed((items, each) => items.map(each)),
};

const functions: Readonly<Record<string, (value: unknown) => unknown>> = {
  __proto__: null as never,
  time: timeOf,
  Number: (value) =>
    numberOf(value) ?? (typeof meantBy(value) === "object" && value !== null ? Number.NaN : Number(meantBy(value))),
  String: textOf,
};

class Evaluation {
  readonly #scope: Scope;
  readonly #own = new Map<string, unknown>();
  readonly #onDoubt: ((reason: string) => void) | undefined;
  #steps = 0;

  constructor(scope: Scope, onDoubt?: (reason: string) => void) {
    this.#onDoubt = onDoubt;
    this.#scope = scope;
  }

  evaluate(node: Node): unknown {
    if (++this.#steps > stepsMax)
      throw badRequest(`the expression takes more than ${stepsMax} steps for one record`, "make it simpler");
    switch (node.kind) {
      case "constant":
        return node.value;
      case "number":
        return numberIn(node.digits) ?? Number(node.digits);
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
    const given = each === null ? args.map((arg) => this.evaluate(arg)) : [];
    const call = (one: unknown): unknown => methods[name]!(meantBy(one), given, each);
    if (!(target instanceof Several)) return call(target);
    const results = target.all.map(call);
    return results.includes(true) || new Several(results);
  }

  #each({ body, name }: Extract<Node, { kind: "each" }>): Each {
    return (item) => {
      const had = this.#own.has(name);
      const before = this.#own.get(name);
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
    if (operator === "??") return (meantBy(one) ?? null) === null ? this.evaluate(right) : one;
    const other = this.evaluate(right);
    switch (operator) {
      case "==":
      case "===":
        return isSame(one, other, operator === "===");
      case "!=":
      case "!==":
        return !isSame(one, other, operator === "!==");
      case "in":
        return isIn(one, other);
      case "+":
        if (typeof meantBy(one) === "string" || typeof meantBy(other) === "string") return joined(one, other);
        return arithmetic(operator, one, other);
      case "-":
      case "*":
      case "/":
      case "%":
        return arithmetic(operator, one, other);
      default:
        return somePair(one, other, (first, second) => this.#isOrdered(operator, first, second, [left, right]));
    }
  }

  #isOrdered(operator: string, one: unknown, other: unknown, nodes: readonly Node[]): boolean {
    // A limit in quotes is a string, and a plain number is neither before nor after it.
    const isQuoted = nodes.some((node) => node.kind === "constant" && typeof node.value === "string");
    const found = isQuoted && [one, other].some(isNumeric) ? Number.NaN : order(one, other);
    if (Number.isNaN(found) && [one, other].every((value) => (meantBy(value) ?? null) !== null))
      this.#onDoubt?.(`${kindOf(one)} cannot be compared with ${kindOf(other)}`);
    if (operator === "<") return found < 0;
    if (operator === "<=") return found <= 0;
    return operator === ">" ? found > 0 : found >= 0;
  }
}

function kindOf(given: unknown): string {
  const value = meantBy(given);
  if (isNumeric(value)) return Number.isNaN(value) ? "NaN" : "a number";
  if (value instanceof Moment) return "a time";
  return Array.isArray(value) ? "a list" : isMembers(value) ? "an object" : `a ${typeof value}`;
}

function isIn(one: unknown, other: unknown): boolean {
  const whole = meantBy(other);
  if (Array.isArray(whole)) return whole.some((item) => isSame(one, item));
  return typeof whole === "string" ? whole.includes(textOf(one)) : memberOf(other, one) !== undefined;
}

function joined(one: unknown, other: unknown): string {
  const text = `${textOf(one)}${textOf(other)}`;
  if (text.length > textCharsMax)
    throw badRequest(`the expression makes a string of more than ${textCharsMax} characters`);
  return text;
}

const unary = (operator: string, value: unknown): unknown =>
  operator === "!" ? !isTrue(value) : arithmetic(operator, 0, numberOf(value));

/**
 * Returns a member of a value. Only members of the record itself can be reached, and the length and the items of
 * strings and lists. A change event also has the fields of its row.
 */
function memberOf(of: unknown, name: unknown): unknown {
  if (of instanceof Typed) {
    const meant = memberOf(of.meant, name);
    return meant === undefined ? memberOf(of.written, name) : meant;
  }
  if (of instanceof Moment) return memberOf(of.text, name);
  if (typeof of === "string" || Array.isArray(of)) {
    if (name === "length") return of.length;
    const index = integerOf(name);
    return Number.isInteger(index) ? of.at(index) : undefined;
  }
  if (!isMembers(of)) return undefined;
  const field = textOf(name);
  if (Object.hasOwn(of, field)) return of[field];
  const event = changeEventIn(of);
  return event === null ? undefined : memberOf(event.after === null ? of.before : of.after, name);
}
