// Lint rule: a regular expression is not made from a variable. A user's pattern has Java's or RE2's syntax, which
// JavaScript reads differently without a word, and may take very long to match.
import ts from "typescript";
import { type Finding, isGenerated, isTest, isTypeScript, lineAt, type SourceFile } from "./finding.ts";
import { importsIn } from "./imports.ts";

/** The files that may, each with its reason. */
const exceptions: Readonly<Record<string, string>> = {
  "core/base/secrets.ts": "escapes each character of a secret",
  "core/java/bounded-matching.ts": "compiles what the translator has written",
  "core/java/character-sets.ts": "asks JavaScript for the members of a Unicode property",
  "platform/schemas/json-schema/pattern.ts": "JSON Schema's patterns are JavaScript's; only simple ones are compiled",
  "platform/schemas/json-schema/pattern-syntax.ts": "asks JavaScript for the members of a Unicode property",
  "apps/kafka-tools/kcat/consume.ts": "librdkafka's patterns have JavaScript's syntax",
  "apps/console/service/filters/text-search.ts": "escapes each character of a search string",
  "apps/operations/access/platform-access.ts": "escapes an ACL's name around its placeholders",
  "platform/mqtt/topics/topic-rules.ts": "escapes a rule's template around its variables",
  "platform/connectors/mysql-cdc/check.ts": "escapes a grant's database around its wildcards",
  "platform/connectors/jdbc/base/table-name.ts": "inserts the dialect's quote character",
  "platform/schemas/protobuf/codec/compile.ts": "inserts the name of one of its own helpers",
  "platform/sql/expressions/literals.ts": "joins its own patterns for the fields of an interval",
  "apps/console/service/cluster/cluster-pages.ts": "inserts the name of a metric",
  "apps/operations/doctor/brokers.ts": "inserts the name of a metric",
  "apps/console/service/requests/neighbour-fetch.ts": "inserts the scheme of its own Authorization header",
  "apps/testkit/matchers/compare.ts": "copies a RegExp",
  "core/json/write.ts": "copies a RegExp",
  "platform/kafkajs/consumer/consumer.ts": "copies a RegExp",
};

export function patternFindings(file: SourceFile): Finding[] {
  const { path, text } = file;
  const isProduct = isTypeScript(path) && !isTest(path) && !isGenerated(path) && !/^(tools|examples)\//.test(path);
  if (!isProduct) return [];
  const findings: Finding[] = [];
  const add = (position: number, message: string): void => {
    findings.push({ file: path, line: lineAt(text, position), rule: "patterns", message });
  };
  if (!path.startsWith("core/java/"))
    for (const { name, position } of importsIn(file))
      if (name === "re2js") add(position, "use LinearRegex or javaRegExp of core/java, which load re2js and limit it");
  if (path in exceptions || !/\bRegExp\(/.test(text)) return findings;
  // Outside of functions, an expression can only be made of the module's constants.
  const visit = (node: ts.Node, isInFunction: boolean): void => {
    if (isInFunction && isRegExpOfVariable(node))
      add(
        node.end,
        "a RegExp made from a variable: use javaRegExp of core/java, or list the file in tools/tidy/patterns.ts",
      );
    ts.forEachChild(node, (child) => visit(child, isInFunction || ts.isFunctionLike(node)));
  };
  visit(ts.createSourceFile(path, text, ts.ScriptTarget.Latest), false);
  return findings;
}

function isRegExpOfVariable(node: ts.Node): boolean {
  if (!ts.isNewExpression(node) && !ts.isCallExpression(node)) return false;
  const source = node.arguments?.[0];
  const isRegExp = ts.isIdentifier(node.expression) && node.expression.text === "RegExp";
  return isRegExp && source !== undefined && !ts.isStringLiteralLike(source);
}
