// The lint rule for wording: messages, help, the console and the manual use the words that an engineer searches for.
// It reads the strings and JSX text of shipped code, and the prose of Markdown files. Comments and tests are not read.
import ts from "typescript";
import { type Finding, isGenerated, isTest, isTypeScript, lineAt, type SourceFile } from "./finding.ts";

/** Each phrase to avoid, and what to write instead. A space in a pattern also matches a line break. */
const wordList: readonly (readonly [phrase: string, replacement: string])[] = [
  ["(?<!there )(is|are|was|were) no(?= )(?! (longer|more|less|\\w+er than)\\b)", '"is not a valid X", or "invalid X"'],
  ["texts|a text(?! (file|column|editor|field|format|frame|node)\\b)", '"string"'],
  ["whole numbers?", '"integer"'],
  ["processor time", '"CPU time"'],
  ["under way", '"in flight" or "in progress"'],
  ["anew", '"again", or "rebalancing" for a group'],
  ["(go|goes|going|went) on(?! (the|a|an|top)\\b)", '"continue" or "resume"'],
  ["for ever", '"forever"'],
  ["growing (waits|pauses|intervals|delays)", '"exponential backoff"'],
  ["(is|are|was|were|be)( still)? away", '"is unavailable"'],
  ["work(s|ed|ing)? off", '"process"'],
  ["mend(s|ed|ing)?", '"fix"'],
  ["(an|the|its|no) answers?", '"response" or "result"'],
  ["left out", '"skipped" or "omitted"'],
  ["rights(?![./-]\\w)", '"permissions"'],
  ["needs? somebody", '"needs attention"'],
];

const rules = wordList.map(([phrase, replacement]) => ({
  pattern: new RegExp(`\\b(?:${phrase.replaceAll(" ", "\\s+")})\\b`, "gi"),
  replacement,
}));

/** Files whose wording is not held to the list, and why. */
const exceptions: readonly (readonly [prefix: string, reason: string])[] = [
  ["testing/golden/", "describes and quotes what the originals do"],
  ["tools/tidy/words.ts", "is the list"],
];

type Span = readonly [start: number, text: string];

export function wordFindings(file: SourceFile): Finding[] {
  if (exceptions.some(([prefix]) => file.path.startsWith(prefix))) return [];
  return spansOf(file).flatMap(([start, text]) =>
    rules.flatMap(({ pattern, replacement }) =>
      [...text.matchAll(pattern)].map((found) => ({
        file: file.path,
        line: lineAt(file.text, start + found.index),
        rule: "words",
        message: `"${found[0].replace(/\s+/g, " ")}": write ${replacement}, which people search for`,
      })),
    ),
  );
}

function spansOf({ path, text }: SourceFile): Span[] {
  // Code in Markdown is blanked, so that positions stay the same. It has names and output that are checked elsewhere.
  if (path.endsWith(".md")) return [[0, text.replace(/```.*?```|`[^`\n]*`|\]\([^)\s]*\)/gs, blank)]];
  if (!isTypeScript(path) || isTest(path) || isGenerated(path)) return [];
  if (!rules.some(({ pattern }) => text.search(pattern) >= 0)) return [];
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest);
  const spans: Span[] = [];
  const visit = (node: ts.Node): void => {
    const isText = ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node) || ts.isJsxText(node);
    // A string without a space is a value that programs read, such as a JSON field or a state.
    if (isText && /\s/.test(node.text)) spans.push([node.getStart(source), node.getText(source)]);
    ts.forEachChild(node, visit);
  };
  visit(source);
  return spans;
}

function blank(code: string): string {
  return "_".repeat(code.length);
}
