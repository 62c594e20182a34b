// Resolves the PATTERN of MATCH_RECOGNIZE. Choices (A | B) and repeated groups are supported, though Flink refuses them. Other patterns that Flink refuses are
// refused here too.

import { type Place, SqlError } from "../../errors.ts";
import type { Pattern } from "../../operators/index.ts";
import type { PatternNode } from "../../syntax/tree.ts";

const refusal = (message: string, at: Place): SqlError => new SqlError("plan", message, at);

/** The pattern with a number for each variable, which is the index of its name in `variables`. Adds the names to that list. */
export function patternOf(node: PatternNode, variables: string[]): Pattern {
  switch (node.kind) {
    case "variable": {
      if (variables.includes(node.name))
        throw refusal(`${node.name} stands twice in the PATTERN: use two variables, and SUBSET to name both`, node.at);
      return { kind: "variable", variable: variables.push(node.name) - 1 };
    }
    case "sequence":
    case "choice":
      return { kind: node.kind, parts: node.parts.map((part) => patternOf(part, variables)) };
    case "repeat":
      return { ...node, part: patternOf(node.part, variables) };
    case "permute":
      throw refusal("PERMUTE is not supported: write the orders as a choice, (A B | B A)", node.at);
    case "excluded":
      throw refusal("{- … -} is not supported, since only ALL ROWS PER MATCH has a use for it", node.at);
  }
}

export function checkPattern(pattern: PatternNode): void {
  checkQuantifiers(pattern);
  if (canBeEmpty(pattern))
    throw refusal("the PATTERN fits no rows at all: at least one variable must be there in each match", pattern.at);
  checkEnd(pattern);
  checkOptional(pattern);
}

function checkQuantifiers(node: PatternNode): void {
  if (node.kind === "sequence" || node.kind === "choice") return node.parts.forEach(checkQuantifiers);
  if (node.kind !== "repeat") return;
  checkQuantifiers(node.part);
  const isOptional = node.min === 0 && node.max === 1;
  if (isOptional && node.isReluctant) throw refusal("?? is not supported: use ?", node.at);
  if (node.max === 0) throw refusal("the greatest number in { } must be 1 or more", node.at);
  if (node.isWithoutMin) throw refusal("{ } begins with the smallest number: write {0,2} and not {,2}", node.at);
}

function canBeEmpty(node: PatternNode): boolean {
  if (node.kind === "sequence") return node.parts.every(canBeEmpty);
  if (node.kind === "choice") return node.parts.some(canBeEmpty);
  return node.kind === "repeat" && (node.min === 0 || canBeEmpty(node.part));
}

/** Refuses a greedy repetition at the end of the pattern. It would wait forever, because the next row might belong to it too. */
function checkEnd(node: PatternNode): void {
  if (node.kind === "sequence") return checkEnd(node.parts.at(-1)!);
  if (node.kind === "choice") return node.parts.forEach(checkEnd);
  if (node.kind !== "repeat") return;
  const isOptional = node.min === 0 && node.max === 1;
  if (!node.isReluctant && !isOptional && node.min !== node.max)
    throw refusal(
      "the PATTERN ends with a greedy quantifier, so a match would never end: write *? or +? instead",
      node.at,
    );
  checkEnd(node.part);
}

const isGreedy = ({ isReluctant, max, min }: Repeat): boolean =>
  !isReluctant && min !== max && !(min === 0 && max === 1);

type Repeat = PatternNode & { readonly kind: "repeat" };

/** Refuses an optional variable after a greedy one, such as `B* C?`, as Flink does. */
function checkOptional(node: PatternNode): void {
  if (node.kind === "choice") return node.parts.forEach(checkOptional);
  if (node.kind === "repeat") return checkOptional(node.part);
  if (node.kind !== "sequence") return;
  node.parts.forEach(checkOptional);
  for (const [place, part] of node.parts.entries()) {
    const before = node.parts[place - 1];
    if (before?.kind === "repeat" && isGreedy(before) && part.kind === "repeat" && part.min === 0)
      throw refusal("an optional variable cannot follow a greedy quantifier: write *? or +? for the first", part.at);
  }
}
