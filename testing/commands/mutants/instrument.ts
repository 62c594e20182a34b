// Finds the mutants of a source file, and rewrites the file so that it contains all of them, each behind a switch
// (switches.ts). The file is then compiled and loaded once, however many mutants are tried. No line moves.
import ts from "typescript";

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

/** Returns the file's text with switches, and its mutants, whose ids count up from `firstId`. */
export function instrument(file: string, text: string, firstId: number): { text: string; mutants: Mutant[] } {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const mutants: Mutant[] = [];
  const keyCounts = new Map<string, number>();

  const add = (node: ts.Node, how: string): number => {
    const change = `${excerptOf(node)} ${how}`;
    const key = `${file} ${functionNameAround(node)}: ${change}`;
    const count = (keyCounts.get(key) ?? 0) + 1;
    keyCounts.set(key, count);
    const line = source.getLineAndCharacterOfPosition(node.getStart()).line + 1;
    const id = firstId + mutants.length;
    mutants.push({ id, file, line, change, key: count === 1 ? key : `${key} (${count})` });
    return id;
  };

  const withChildren = (node: ts.Node, printChild: (child: ts.Node) => string = print): string => {
    let printed = "";
    let position = node === source ? 0 : node.getStart();
    ts.forEachChild(node, (child) => {
      printed += text.slice(position, child.getStart()) + printChild(child);
      position = child.end;
    });
    return printed + text.slice(position, node.end);
  };

  const withOwnMutant = (node: ts.Node, isCondition: boolean): string => {
    if (isRemovable(node)) return `{ if (!__mutants.isOn(${add(node, "removed")})) ${withChildren(node)} }`;
    const operator = operatorOf(node) ?? "";
    const other = otherOperators[operator];
    if (ts.isBinaryExpression(node) && other !== undefined && !isText(node)) {
      const id = add(node, `with ${other}`);
      const operands = withChildren(node, (child) => (child === node.operatorToken ? "," : print(child)));
      return `__mutants.compute(${id}, "${operator}", "${other}", ${operands})`;
    }
    const isNegation = ts.isPrefixUnaryExpression(node) && node.operator === Kind.ExclamationToken;
    const isLiteral = node.kind === Kind.TrueKeyword || node.kind === Kind.FalseKeyword;
    const isBoolean = isNegation || operator === "===" || operator === "!==" || isLiteral;
    if (isBoolean && !isCondition && !ts.isWhileStatement(node.parent))
      return `__mutants.negate(${add(isLiteral ? node.parent : node, "negated")}, ${withChildren(node)})`;
    const extreme = ts.isPropertyAccessExpression(node) ? /^Math\.(min|max)$/.exec(node.getText())?.[1] : undefined;
    if (extreme === undefined) return withChildren(node);
    const opposite = extreme === "min" ? "max" : "min";
    return `Math[__mutants.isOn(${add(node.parent, `with ${opposite}`)}) ? "${opposite}" : "${extreme}"]`;
  };

  const print = (node: ts.Node): string => {
    if (isMessage(node)) return node.getText();
    if (functionNameAround(node) === null) return withChildren(node);
    const constants = constantsFor(node);
    if (constants.length === 0) return withOwnMutant(node, false);
    const switches = constants.map((constant) => `__mutants.isOn(${add(node, `as ${constant}`)}) ? ${constant} : `);
    return `(${switches.join("")}(${withOwnMutant(node, true)}))`;
  };

  return { text: withChildren(source), mutants };
}
