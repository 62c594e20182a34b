// Lint rule for quick and system tests: no fixed sleep, because it is too short on a busy machine and too long on any
// other. The interval of a polling loop, a timer that can be cancelled, and simulated time are not fixed sleeps.
import ts from "typescript";
import { type Finding, lineAt, type SourceFile } from "./finding.ts";

const message =
  "a fixed sleep depends on the machine's speed: wait for a condition or control the clock. " +
  "If the passage of time is the subject, call letTimePass of testing/support/real-time.ts";

export function sleepFindings({ path, text }: SourceFile): Finding[] {
  const isChecked = /\.(test|golden|sim)\.tsx?$/.test(path) && !path.endsWith(".long.test.ts");
  if (!isChecked || !/setTimeout|waitForTimeout|systemTimers|scheduler/.test(text)) return [];
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const importedSleeps = importedSleepsOf(source);
  const findings: Finding[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isCallExpression(node) && isSleep(node, importedSleeps) && !isPollingInterval(node))
      findings.push({ file: path, line: lineAt(text, node.getStart()), rule: "sleeps", message });
    ts.forEachChild(node, visit);
  };
  visit(source);
  return findings;
}

/** The names under which the file can call `setTimeout` of node:timers/promises. */
function importedSleepsOf(source: ts.SourceFile): string[] {
  return source.statements.filter(ts.isImportDeclaration).flatMap(({ importClause, moduleSpecifier }) => {
    if (importClause === undefined || !moduleSpecifier.getText().includes("timers/promises")) return [];
    const bindings = importClause.namedBindings;
    if (bindings === undefined || ts.isNamespaceImport(bindings))
      return [`${(bindings ?? importClause).name?.text}.setTimeout`];
    return bindings.elements
      .filter(({ name, propertyName }) => (propertyName ?? name).text === "setTimeout")
      .map(({ name }) => name.text);
  });
}

function isSleep(call: ts.CallExpression, importedSleeps: readonly string[]): boolean {
  const callee = call.expression.getText();
  if (importedSleeps.includes(callee) || /\.waitForTimeout$|^scheduler\.wait$/.test(callee)) return true;
  if (callee === "sleep") return call.arguments[0]?.getText() === "systemTimers";
  if (/^(globalThis\.)?setTimeout$/.test(callee)) return !isHandleKept(call);
  // Tests of the timers themselves call this too, but not to resolve a promise.
  return callee === "systemTimers.after" && isPromiseExecutor(ts.findAncestor(call, ts.isFunctionLike));
}

/** A timer whose handle is kept gets cancelled, so it is a deadline or the implementation of a port. */
function isHandleKept({ parent }: ts.CallExpression): boolean {
  return (
    ts.isVariableDeclaration(parent) ||
    (ts.isBinaryExpression(parent) && parent.operatorToken.kind === ts.SyntaxKind.EqualsToken)
  );
}

function isPromiseExecutor(node: ts.Node | undefined): boolean {
  return node !== undefined && ts.isNewExpression(node.parent) && node.parent.expression.getText() === "Promise";
}

/** Whether the nearest loop around the call, in the same function, ends on a condition rather than after a count. */
function isPollingInterval(call: ts.CallExpression): boolean {
  const loop = ts.findAncestor(
    call,
    (node) => ts.isIterationStatement(node, false) || (ts.isFunctionLike(node) && !isPromiseExecutor(node)),
  );
  if (loop === undefined) return false;
  if (ts.isWhileStatement(loop) || ts.isDoStatement(loop)) return true;
  if (!ts.isForStatement(loop)) return false;
  const isCounted = /^\w+ [<>]=? [\w.]+$/.test(loop.condition?.getText() ?? "");
  return !isCounted || leavesLoop(loop.statement);
}

function leavesLoop(node: ts.Node): boolean {
  if (ts.isFunctionLike(node)) return false;
  if (ts.isReturnStatement(node)) return true;
  if (!ts.isBreakStatement(node)) return ts.forEachChild(node, leavesLoop) === true;
  const target = ts.findAncestor(node, (each) => ts.isSwitchStatement(each) || ts.isIterationStatement(each, false));
  return target !== undefined && !ts.isSwitchStatement(target);
}
