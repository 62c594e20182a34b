// Finds out from the syntax of a statement which columns it names, and which of them it uses as times or numbers.
import type { ExpressionNode, QueryNode, SelectNode, SortNode } from "../syntax/tree.ts";

const timeFunctions = new Set([
  ...["DATE_FORMAT", "EXTRACT", "FLOOR", "CEIL", "CEILING", "TIMESTAMPADD", "TIMESTAMPDIFF", "TYPEOF", "+", "-"],
  ...["YEAR", "QUARTER", "MONTH", "WEEK", "DAYOFYEAR", "DAYOFMONTH", "DAYOFWEEK", "HOUR", "MINUTE", "SECOND"],
]);
const numberFunctions =
  /^([-+*/%]|SUM0?|AVG|STDDEV.*|VAR(IANCE|_.*)|PERCENTILE|ROUND|ABS|MOD|POWER|SQRT|FLOOR|CEIL(ING)?|TRUNCATE|SIGN)$/;
const windowFunctions = /^(TUMBLE|HOP|SESSION)(_|$)/;
const comparisons = /^([<>]=?|=|<>|(NOT )?BETWEEN.*)$/;
/** Functions that mean the same for a string and a time. */
const neutralFunctions = /^(COUNT|IS (NOT )?NULL|FIRST_VALUE|LAST_VALUE|LAG|LEAD)$/;

/** Each set has all parts of the names: `a`, `b` and `c` for `a.b.c`. */
export class ColumnUses {
  readonly named = new Set<string>();
  /** In a function of times, a CAST to a time, or a comparison with something that is not a string. */
  readonly asTime = new Set<string>();
  /** In any other function or CAST, or in a comparison with a string. */
  readonly asText = new Set<string>();
  /** In ORDER BY, MIN, MAX, or a comparison with another column. */
  readonly ordered = new Set<string>();
  /** In arithmetic, a function of numbers, or a comparison with a number or another column. */
  readonly asNumber = new Set<string>();
  /** Like `asText`, but not in arithmetic or a function of numbers. */
  readonly asString = new Set<string>();
  /** Like `ordered`, but also by an alias or a position, or inside of COALESCE. */
  readonly sorted = new Set<string>();
  /** As the time of a window. */
  readonly windowed = new Set<string>();

  readonly #aliases: (readonly [alias: string, value: ExpressionNode])[] = [];

  /** `part`: a statement, or any part of one. */
  add(part: unknown): void {
    this.#visit(part);
    // An alias may stand for another one, which comes later in the list because its query is nested deeper.
    for (const [alias, value] of this.#aliases)
      for (const set of [this.sorted, this.asNumber]) if (set.has(alias)) noteThrough(set, value);
  }

  #visit(part: unknown): void {
    if (typeof part !== "object" || part === null || part instanceof Uint8Array) return;
    if ("isDescending" in part) {
      note(this.ordered, (part as SortNode).value);
      noteThrough(this.sorted, (part as SortNode).value);
    }
    if ("body" in part && "orderBy" in part) this.#addPositions(part as QueryNode);
    if ("kind" in part && part.kind === "select") {
      for (const { alias, value } of (part as SelectNode).items) if (alias !== null) this.#aliases.push([alias, value]);
    } else if ("kind" in part) this.#addNode(part as ExpressionNode);
    for (const child of Object.values(part)) this.#visit(child);
  }

  #addPositions({ body, orderBy }: QueryNode): void {
    for (const { value } of orderBy) {
      const item = value.kind === "number" && body.kind === "select" ? body.items[Number(value.text) - 1] : undefined;
      if (item !== undefined) noteThrough(this.sorted, item.value);
    }
  }

  #addNode(node: ExpressionNode): void {
    if (node.kind === "name") note(this.named, node);
    else if (node.kind === "cast")
      for (const set of [this.asString, isTime(node) ? this.asTime : this.asText]) note(set, node.value);
    else if (node.kind === "descriptor")
      for (const name of node.columns.flat()) for (const set of [this.named, this.asTime, this.windowed]) set.add(name);
    else if (node.kind === "call")
      for (const set of this.#setsFor(node.path.at(-1)!.toUpperCase(), node.args))
        for (const arg of node.args) (set === this.sorted || set === this.asNumber ? noteThrough : note)(set, arg);
  }

  #setsFor(name: string, args: readonly ExpressionNode[]): readonly Set<string>[] {
    if (windowFunctions.test(name)) return [this.asTime, this.windowed];
    if (numberFunctions.test(name)) return [this.asNumber, timeFunctions.has(name) ? this.asTime : this.asText];
    if (timeFunctions.has(name)) return [this.asTime];
    if (name === "MIN" || name === "MAX") return [this.ordered, this.sorted];
    if (neutralFunctions.test(name)) return [];
    if (!comparisons.test(name) || args.some(({ kind }) => kind === "string")) return [this.asText, this.asString];
    if (args.every(({ kind }) => kind === "name"))
      return name === "=" || name === "<>" ? [] : [this.ordered, this.asNumber];
    return [...(args.some(isTime) ? [this.asTime] : []), ...(args.some(isNumber) ? [this.asNumber] : [])];
  }
}

const isNumber = (node: ExpressionNode): boolean =>
  node.kind === "number" || (node.kind === "call" && numberFunctions.test(node.path.at(-1)!.toUpperCase()));

function isTime(node: ExpressionNode): boolean {
  if (node.kind === "cast") return /^(DATE|TIME)/.test(node.type.kind);
  if (node.kind !== "call") return node.kind === "dateTime";
  return /^([+-]|NOW|(CURRENT_|LOCAL|TO_)(DATE|TIMESTAMP).*|TIMESTAMPADD|FLOOR|CEIL)$/i.test(node.path.at(-1)!);
}

function note(set: Set<string>, node: ExpressionNode): void {
  if (node.kind === "name") for (const part of node.path) set.add(part);
}

/** Like `note`, but also for the arguments of a function that returns one of them. */
function noteThrough(set: Set<string>, node: ExpressionNode): void {
  note(set, node);
  if (node.kind === "call" && /^(COALESCE|IFNULL|NULLIF|GREATEST|LEAST|MIN|MAX)$/i.test(node.path.at(-1)!))
    for (const arg of node.args) noteThrough(set, arg);
}
