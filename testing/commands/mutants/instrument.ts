// Finds the mutants of a source file, and rewrites the file so that it contains all of them, each behind a switch
// (switches.ts). The file is then compiled and loaded once, however many mutants are tried. No line moves.
import ts from "typescript";
import type { LineFilter } from "./changed-lines.ts";
import type { TypedSource } from "./typed-sources.ts";
import { swappableArguments, wrongValuesFor } from "./wrong-values.ts";

export interface Mutant {
  readonly id: number;
  readonly file: string;
  readonly line: number;
  /** The change in words, such as "`a < b` with <=". */
  readonly change: string;
  /** Identifies the mutant without its line number, so that it stays the same if other code moves. */
  readonly key: string;
}

const Kind = ts.SyntaxKind;
const excerptLengthMax = 70;
const otherOperators: Readonly<Record<string, string>> = {
  "<": "<=",
  "<=": "<",
  ">": ">=",
  ">=": ">",
  "+": "-",
  "-": "+",
  "*": "/",
  "/": "*",
};
const methodsWithPredicate = /^(filter|find|findIndex|findLast|findLastIndex|some|every)$/;
/** Calls that only describe what happens. Tests need not pin their wording, and no input makes an assertion fail. */
const describingCall = /^(assert|unreachable|rareBranch)$|\b[lL]og(ger)?\??\.(debug|info|warn|error)$/;

function isMessage(node: ts.Node): boolean {
  if (ts.isCallExpression(node)) return describingCall.test(node.expression.getText());
  return ts.isThrowStatement(node) || ts.isTypeNode(node);
}

function operatorOf(node: ts.Node): string | null {
  return ts.isBinaryExpression(node) ? node.operatorToken.getText() : null;
}

function isPredicateBody(node: ts.Node): boolean {
  const arrow = node.parent;
  if (!ts.isArrowFunction(arrow) || arrow.body !== node || ts.isBlock(node)) return false;
  const call = arrow.parent;
  if (!ts.isCallExpression(call) || !ts.isPropertyAccessExpression(call.expression)) return false;
  return methodsWithPredicate.test(call.expression.name.text);
}

/** The constants that are tried in place of the node, if it is a condition or a part of one. */
function constantsFor(node: ts.Node): readonly string[] {
  const { parent } = node;
  const isCondition =
    (ts.isIfStatement(parent) && parent.expression === node) ||
    (ts.isConditionalExpression(parent) && parent.condition === node) ||
    isPredicateBody(node);
  if (isCondition) return ["true", "false"];
  if (ts.isWhileStatement(parent) && parent.expression === node) return node.kind === Kind.TrueKeyword ? [] : ["false"];
  if (!ts.isBinaryExpression(parent) || node === parent.operatorToken) return [];
  const operator = operatorOf(parent);
  // In a chain such as `a && b && c`, the single operands are enough.
  if (operatorOf(node) === operator) return [];
  if (operator === "&&") return ["true"];
  if (operator === "||") return ["false"];
  return operator === "??" && parent.left === node ? ["undefined"] : [];
}

function isRemovable(node: ts.Node): node is ts.ExpressionStatement {
  if (!ts.isExpressionStatement(node) || isMessage(node.expression)) return false;
  if (ts.isCallExpression(node.expression) && node.expression.expression.kind === Kind.SuperKeyword) return false;
  // To remove the only statement of an `if` is the same as to make its condition false.
  return !ts.isIfStatement(node.parent) || node.parent.elseStatement !== undefined;
}

function isText(node: ts.Node): boolean {
  if (ts.isBinaryExpression(node)) return isText(node.left) || isText(node.right);
  return ts.isStringLiteralLike(node) || ts.isTemplateExpression(node);
}

/** The name of the nearest named function around the node, or null for code that only runs when the module loads. */
function functionNameAround(node: ts.Node): string | null {
  const around = ts.findAncestor(node.parent, (each) => ts.isFunctionLike(each) || ts.isPropertyDeclaration(each));
  if (around === undefined) return null;
  for (let each: ts.Node | undefined = around; each !== undefined; each = each.parent) {
    if (ts.isConstructorDeclaration(each)) return "constructor";
    const isTopVariable = ts.isVariableDeclaration(each) && ts.isSourceFile(each.parent.parent.parent);
    if (!isTopVariable && !ts.isFunctionDeclaration(each) && !ts.isClassElement(each)) continue;
    return (each as ts.NamedDeclaration).name?.getText() ?? "";
  }
  return "";
}

function excerptOf(node: ts.Node): string {
  const text = node.getText().replace(/\s+/g, " ");
  return `\`${text.length > excerptLengthMax ? `${text.slice(0, excerptLengthMax)}…` : text}\``;
}

/** The code around a value that tells a reader which of its uses is meant. */
function contextOf(node: ts.Node): ts.Node {
  const saysLittle = (each: ts.Node) => ts.isTemplateSpan(each) || ts.isShorthandPropertyAssignment(each);
  return saysLittle(node.parent) ? node.parent.parent : node.parent;
}

class Instrumenter {
  readonly mutants: Mutant[] = [];
  readonly #typed: TypedSource;
  readonly #firstId: number;
  readonly #isWanted: LineFilter;
  readonly #keyCounts = new Map<string, number>();

  constructor(typed: TypedSource, firstId: number, isWanted: LineFilter) {
    this.#typed = typed;
    this.#firstId = firstId;
    this.#isWanted = isWanted;
  }

  withChildren(node: ts.Node, printChild = (child: ts.Node): string => this.#print(child)): string {
    const { source } = this.#typed;
    let printed = "";
    let position = node === source ? 0 : node.getStart();
    ts.forEachChild(node, (child) => {
      printed += source.text.slice(position, child.getStart()) + printChild(child);
      position = child.end;
    });
    return printed + source.text.slice(position, node.end);
  }

  #lineOf(node: ts.Node): number {
    return this.#typed.source.getLineAndCharacterOfPosition(node.getStart()).line + 1;
  }

  /** Returns the new mutant's id, or null unless the line of `node` or of `related` is wanted. */
  #add(node: ts.Node, how: string, related = node): number | null {
    const { file } = this.#typed;
    const change = `${excerptOf(node)} ${how}`;
    const key = `${file} ${functionNameAround(node)}: ${change}`;
    // Mutants on other lines count too, so that a key does not depend on which lines are wanted.
    const count = (this.#keyCounts.get(key) ?? 0) + 1;
    this.#keyCounts.set(key, count);
    const line = [this.#lineOf(node), this.#lineOf(related)].find(this.#isWanted);
    if (line === undefined) return null;
    const id = this.#firstId + this.mutants.length;
    this.mutants.push({ id, file, line, change, key: count === 1 ? key : `${key} (${count})` });
    return id;
  }

  #print(node: ts.Node): string {
    if (isMessage(node)) return node.getText();
    if (functionNameAround(node) === null) return this.withChildren(node);
    const constants = constantsFor(node).map((text) => ({ text, id: this.#add(node, `as ${text}`) }));
    const wrongValues = wrongValuesFor(node, this.#typed.checker).map(({ declaration, text }) => ({
      text,
      id: this.#add(node, `as \`${text}\` in ${excerptOf(contextOf(node))}`, declaration),
    }));
    const switches = [...constants, ...wrongValues]
      .filter(({ id }) => id !== null)
      .map(({ id, text }) => `__mutants.isOn(${id}) ? ${text} : `);
    const own = this.#withOwnMutant(node, constants.length > 0) ?? this.withChildren(node);
    if (switches.length === 0) return own;
    const name = ts.isShorthandPropertyAssignment(node.parent) ? `${node.getText()}: ` : "";
    return `${name}(${switches.join("")}(${own}))`;
  }

  /** Null if the node has no mutant besides those that replace it. */
  #withOwnMutant(node: ts.Node, isCondition: boolean): string | null {
    if (isRemovable(node)) {
      const id = this.#add(node, "removed");
      return id === null ? null : `{ if (!__mutants.isOn(${id})) ${this.withChildren(node)} }`;
    }
    const operator = operatorOf(node) ?? "";
    const other = otherOperators[operator];
    if (ts.isBinaryExpression(node) && other !== undefined && !isText(node)) {
      const id = this.#add(node, `with ${other}`, node.operatorToken);
      if (id === null) return null;
      const operands = this.withChildren(node, (child) => (child === node.operatorToken ? "," : this.#print(child)));
      return `__mutants.compute(${id}, "${operator}", "${other}", ${operands})`;
    }
    const isNegation = ts.isPrefixUnaryExpression(node) && node.operator === Kind.ExclamationToken;
    const isLiteral = node.kind === Kind.TrueKeyword || node.kind === Kind.FalseKeyword;
    const isBoolean = isNegation || operator === "===" || operator === "!==" || isLiteral;
    if (isBoolean && !isCondition && !ts.isWhileStatement(node.parent)) {
      const id = this.#add(isLiteral ? node.parent : node, "negated", node);
      return id === null ? null : `__mutants.negate(${id}, ${this.withChildren(node)})`;
    }
    return this.#withOppositeExtreme(node) ?? this.#withSwappedArguments(node);
  }

  #withOppositeExtreme(node: ts.Node): string | null {
    const extreme = ts.isPropertyAccessExpression(node) ? /^Math\.(min|max)$/.exec(node.getText())?.[1] : undefined;
    if (extreme === undefined) return null;
    const opposite = extreme === "min" ? "max" : "min";
    const id = this.#add(node.parent, `with ${opposite}`);
    return id === null ? null : `Math[__mutants.isOn(${id}) ? "${opposite}" : "${extreme}"]`;
  }

  #withSwappedArguments(node: ts.Node): string | null {
    const [first, second] = swappableArguments(node, this.#typed.checker) ?? [];
    if (first === undefined || second === undefined) return null;
    const id = this.#add(first, `swapped with ${excerptOf(second)}`, second);
    if (id === null) return null;
    return this.withChildren(node, (child) => {
      if (child === first) return `...__mutants.swap(${id}, ${this.#print(child)}`;
      return child === second ? `${this.#print(child)})` : this.#print(child);
    });
  }
}

/** Returns the file's text with switches, and the mutants of the wanted lines, whose ids count up from `firstId`. */
export function instrument(typed: TypedSource, firstId: number, isWanted: LineFilter) {
  const instrumenter = new Instrumenter(typed, firstId, isWanted);
  return { text: instrumenter.withChildren(typed.source), mutants: instrumenter.mutants };
}
