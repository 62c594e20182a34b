// Lint rules for single files: length, file names, opening comment, markers of unfinished work, and what core may not use.
import ts from "typescript";
import { type Finding, isGenerated, isTest, isTypeScript, lineAt, type SourceFile } from "./finding.ts";
import { engineFolder } from "./workspaces.ts";

export const fileLinesWarn = 400;
export const fileLinesMax = 600;
export const functionLinesWarn = 70;
export const commentColumnsMax = 160;

// The words that mark unfinished work are put together here, so that this file does not match its own rule.
const unfinished = new RegExp(
  `\\b(${["TO", "FIX"].map((word, index) => word + ["DO", "ME"][index]).join("|")}|X{3})\\b`,
);
const hashPrivate = /^(client|platform|apps)\//;
const machinePath = /(?<![\w.$-])(\/work\/main|\/root\/|\/home\/[a-z][\w-]*\/|\/Users\/[A-Za-z][\w-]*\/)/;

export function houseFindings(file: SourceFile, machinePaths: readonly string[] = []): Finding[] {
  const findings: Finding[] = [];
  const { path, text } = file;
  const add = (rule: string, position: number, message: string, isWarning = false): void => {
    findings.push({ file: path, line: position < 0 ? 0 : lineAt(text, position), rule, message, isWarning });
  };
  if (/\/testdata\//.test(path) || path === "package-lock.json") return findings;
  const marked = unfinished.exec(text);
  if (marked !== null) add("unfinished", marked.index, `${marked[0]}: finish it, or leave it out`);
  const path1 = machinePath.exec(text);
  if (path1 !== null)
    add("machine-path", path1.index, `${path1[0]} is a path of one machine; the tree must work on any`);
  for (const own of machinePaths) {
    const at = text.indexOf(own);
    if (at >= 0) add("machine-path", at, `${own} is a path of this machine; the tree must work on any`);
  }
  if (isTypeScript(path) && !isGenerated(path)) sourceFindings(file, add);
  return findings;
}

type Add = (rule: string, position: number, message: string, isWarning?: boolean) => void;

function sourceFindings({ path, text }: SourceFile, add: Add): void {
  const lineCount = text.split("\n").length - 1;
  if (lineCount > fileLinesMax)
    add("file-length", -1, `${lineCount} lines: above ${fileLinesMax} it is more than one idea; split it`);
  else if (lineCount > fileLinesWarn)
    add("file-length", -1, `${lineCount} lines: about ${fileLinesWarn} is one idea`, true);
  const name = path.slice(path.lastIndexOf("/") + 1);
  if (!/^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z]+){0,3}\.tsx?$/.test(name))
    add("file-name", -1, "file names are kebab-case, so that they are the same on every file system");
  const speaksForItself = isTest(path) || name.endsWith(".config.ts") || isListOfExports(text);
  if (!speaksForItself && !/^(#![^\n]*\n)?(\/\/|\/\*)/.test(text))
    add("opening", -1, "a file opens with a comment: what it is, what it never does, who owns its buffers");
  for (const comment of text.matchAll(/^ *(\/\/|\/\*|\* ).*/gm))
    if (comment[0].length > commentColumnsMax && !/https?:|^ *\/\/ biome-ignore/.test(comment[0]))
      add("comment-width", comment.index, `a comment of ${comment[0].length} columns: wrap it at ${commentColumnsMax}`);
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const isPure = (path.startsWith("core/") || engineFolder.test(path)) && !isTest(path);
  const visit = (node: ts.Node): void => {
    if (isPure) coreFinding(node, source, add);
    functionFinding(node, source, add);
    if (ts.isSpreadAssignment(node) && ts.isObjectLiteralExpression(node.expression))
      add("spread", node.getStart(source), "write the properties out: the spread of a literal copies them at run time");
    if (
      node.kind === ts.SyntaxKind.PrivateKeyword &&
      hashPrivate.test(path) &&
      !ts.isConstructorDeclaration(node.parent)
    )
      add(
        "private",
        node.getStart(source),
        "write #name: `private` is only for code in which the simulator plants bugs",
      );
    if (ts.isExportAssignment(node) && !name.endsWith(".config.ts"))
      add(
        "default-export",
        node.getStart(source),
        "export it by name: a default export has another name wherever it is imported",
      );
    ts.forEachChild(node, visit);
  };
  visit(source);
}

function isListOfExports(text: string): boolean {
  return text.split("\n").every((line) => line === "" || /^(export (type )?(\*|\{)| {2}[\w ]+,$|\})/.test(line));
}

const forbiddenMembers = new Set(["Date.now", "Math.random", "process.env", "process.hrtime", "performance.now"]);
const forbiddenCalls = new Set(["setTimeout", "setInterval", "setImmediate", "queueMicrotask", "fetch"]);
const pureReason =
  "core and the stream engines are functions of their input: time, chance and the world come through ports (core/base/ports.ts)";

function coreFinding(node: ts.Node, source: ts.SourceFile, add: Add): void {
  if (ts.isPropertyAccessExpression(node) && ts.isIdentifier(node.expression)) {
    const name = `${node.expression.text}.${node.name.text}`;
    if (forbiddenMembers.has(name)) add("pure-core", node.getStart(source), `${name}: ${pureReason}`);
  } else if (
    ts.isCallExpression(node) &&
    ts.isIdentifier(node.expression) &&
    forbiddenCalls.has(node.expression.text)
  ) {
    add("pure-core", node.getStart(source), `${node.expression.text}: ${pureReason}`);
  } else if (
    ts.isNewExpression(node) &&
    ts.isIdentifier(node.expression) &&
    node.expression.text === "Date" &&
    !node.arguments?.length
  ) {
    add("pure-core", node.getStart(source), `new Date(): ${pureReason}`);
  }
}

function functionFinding(node: ts.Node, source: ts.SourceFile, add: Add): void {
  if (!ts.isFunctionDeclaration(node) && !ts.isMethodDeclaration(node) && !ts.isArrowFunction(node)) return;
  if (node.body === undefined) return;
  const first = source.getLineAndCharacterOfPosition(node.getStart(source)).line;
  const lines = source.getLineAndCharacterOfPosition(node.end).line - first + 1;
  if (lines <= functionLinesWarn || isTest(source.fileName)) return;
  add(
    "function-length",
    node.getStart(source),
    `${lines} lines: a function fits a screen (${functionLinesWarn})`,
    true,
  );
}
