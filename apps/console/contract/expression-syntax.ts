// Parses the expressions of filters. They are JavaScript without assignments, without functions that change anything,
// and without access to anything but the record. The service runs them, and the page tells them from text.
import { expressionError, type Token, tokensOf } from "./expression-tokens.ts";

export const recordNames = ["key", "value", "headers", "offset", "partition", "timestamp", "topic", "size"];

export type Node =
  | { readonly kind: "number"; readonly digits: string }
  | { readonly kind: "constant"; readonly value: unknown }
  | { readonly kind: "name"; readonly name: string }
  | { readonly kind: "member"; readonly of: Node; readonly name: Node }
  | { readonly kind: "call"; readonly of: Node | null; readonly name: string; readonly args: readonly Node[] }
  | { readonly kind: "unary"; readonly operator: string; readonly of: Node }
  | { readonly kind: "binary"; readonly operator: string; readonly left: Node; readonly right: Node }
  | { readonly kind: "choice"; readonly test: Node; readonly yes: Node; readonly no: Node }
  | { readonly kind: "list"; readonly items: readonly Node[] }
  /** A function `item => …`, which is the argument of functions such as `some`. */
  | { readonly kind: "each"; readonly name: string; readonly body: Node };

const precedences: Readonly<Record<string, number>> = {
  "??": 1,
  "||": 1,
  "&&": 2,
  "==": 3,
  "!=": 3,
  "===": 3,
  "!==": 3,
  "<": 4,
  "<=": 4,
  ">": 4,
  ">=": 4,
  in: 4,
  "+": 5,
  "-": 5,
  "*": 6,
  "/": 6,
  "%": 6,
};
const words: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ["true", true],
  ["false", false],
  ["null", null],
  ["undefined", undefined],
]);
const depthMax = 100;

/** Throws a SyntaxError that names the place of the mistake. */
export function parseExpression(expression: string): Node {
  return new Parser(tokensOf(expression)).whole();
}

class Parser {
  readonly #tokens: readonly Token[];
  #at = 0;
  #depth = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  whole(): Node {
    const node = this.#choice();
    if (this.#next.kind !== "end") throw this.#unexpected();
    return node;
  }

  get #next(): Token {
    return this.#tokens[this.#at]!;
  }

  #choice(): Node {
    if (++this.#depth > depthMax) throw expressionError(`it is nested deeper than ${depthMax} levels`, this.#next.at);
    const test = this.#binary(0);
    let node = test;
    if (this.#takes("?")) {
      const yes = this.#choice();
      this.#demand(":");
      node = { kind: "choice", test, yes, no: this.#choice() };
    }
    this.#depth--;
    return node;
  }

  #binary(precedenceMin: number): Node {
    let left = this.#unary();
    for (;;) {
      const { kind, value } = this.#next;
      const precedence =
        kind === "mark" || (kind === "name" && value === "in") ? precedences[String(value)] : undefined;
      if (precedence === undefined || precedence <= precedenceMin) return left;
      this.#at++;
      left = { kind: "binary", operator: String(value), left, right: this.#binary(precedence) };
    }
  }

  #unary(): Node {
    const { kind, value } = this.#next;
    if (kind !== "mark" || !["!", "-", "+"].includes(value)) return this.#members(this.#primary());
    if (++this.#depth > depthMax) throw expressionError(`it is nested deeper than ${depthMax} levels`, this.#next.at);
    this.#at++;
    const node: Node = { kind: "unary", operator: value, of: this.#unary() };
    this.#depth--;
    return node;
  }

  #members(first: Node): Node {
    let node = first;
    for (;;) {
      if (this.#takes(".") || this.#takes("?.")) {
        if (this.#takes("[")) {
          node = this.#index(node);
          continue;
        }
        const { kind, value } = this.#next;
        if (kind !== "name") throw this.#unexpected();
        this.#at++;
        node = this.#takes("(")
          ? { kind: "call", of: node, name: value, args: this.#list(")") }
          : { kind: "member", of: node, name: { kind: "constant", value } };
      } else if (this.#takes("[")) node = this.#index(node);
      else return node;
    }
  }

  #index(of: Node): Node {
    const name = this.#choice();
    this.#demand("]");
    return { kind: "member", of, name };
  }

  #primary(): Node {
    const token = this.#next;
    this.#at++;
    if (token.kind === "number") return { kind: "number", digits: token.value };
    if (token.kind === "text") return { kind: "constant", value: token.value };
    if (token.kind === "name") {
      if (words.has(token.value)) return { kind: "constant", value: words.get(token.value) };
      if (this.#takes("=>")) return { kind: "each", name: token.value, body: this.#choice() };
      if (this.#takes("(")) return { kind: "call", of: null, name: token.value, args: this.#list(")") };
      return { kind: "name", name: token.value };
    }
    if (token.value === "[") return { kind: "list", items: this.#list("]") };
    if (token.value !== "(") {
      this.#at--;
      throw this.#unexpected();
    }
    const [name, end, arrow] = this.#tokens.slice(this.#at, this.#at + 3);
    if (name?.kind === "name" && end?.value === ")" && arrow?.value === "=>") {
      this.#at += 3;
      return { kind: "each", name: name.value, body: this.#choice() };
    }
    const inner = this.#choice();
    this.#demand(")");
    return inner;
  }

  #list(end: string): Node[] {
    const items: Node[] = [];
    while (!this.#takes(end)) {
      if (items.length > 0) this.#demand(",");
      items.push(this.#choice());
    }
    return items;
  }

  #takes(mark: string): boolean {
    const { kind, value } = this.#next;
    if (kind !== "mark" || value !== mark) return false;
    this.#at++;
    return true;
  }

  #demand(mark: string): void {
    if (!this.#takes(mark)) throw expressionError(`${JSON.stringify(mark)} is missing`, this.#next.at);
  }

  #unexpected(): Error {
    const { at, kind, value } = this.#next;
    return expressionError(
      kind === "end" ? "it ends too early" : `${JSON.stringify(String(value))} does not belong here`,
      at,
    );
  }
}

/** The nodes directly inside a node. */
export function partsOf(node: Node): readonly Node[] {
  switch (node.kind) {
    case "member":
      return [node.of, node.name];
    case "call":
      return node.of === null ? node.args : [node.of, ...node.args];
    case "unary":
      return [node.of];
    case "binary":
      return [node.left, node.right];
    case "choice":
      return [node.test, node.yes, node.no];
    case "list":
      return node.items;
    case "each":
      return [node.body];
    default:
      return [];
  }
}

/** The names that an expression uses, without the parameters of its own functions. */
export function namesIn(node: Node): string[] {
  if (node.kind === "name") return [node.name];
  const names = partsOf(node).flatMap(namesIn);
  return node.kind === "each" ? names.filter((name) => name !== node.name) : names;
}
