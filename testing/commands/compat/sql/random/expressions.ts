// Makes random expressions over the columns of `expression-tables.ts`.
import type { ExpressionCase } from "@blumfeld/sql/expressions/test-support/golden-expressions.ts";
import type { Choices } from "./choices.ts";
import { forms } from "./expression-forms.ts";
import { randomTable } from "./expression-tables.ts";
import { ends, families, type Kind, words } from "./expression-words.ts";

const zones = ["UTC", "UTC", "America/New_York", "Europe/Berlin", "Asia/Kolkata"];
const depthMax = 2;
/** On average, one of this many parts of an expression gets a random type instead of the one that belongs there. Flink refuses most of these expressions. */
const misfitEvery = 60;

const kinds = Object.keys(ends).filter((kind) => kind !== "days" && kind !== "months") as Kind[];

function expression(choice: Choices, kind: Kind, depth: number): string {
  if (depth >= depthMax || (depth > 0 && choice.is(2))) return choice.of<string>(ends[kind]);
  const form = choice.of(forms[kind]).replaceAll(/<([a-z]+)>/g, (_, name: string) => {
    if (name === "digits") return String(choice.below(10));
    if (name in words) return choice.of<string>(words[name as keyof typeof words]);
    const family = name in families ? choice.of<Kind>(families[name as keyof typeof families]) : (name as Kind);
    return expression(choice, choice.is(misfitEvery) ? choice.of(kinds) : family, depth + 1);
  });
  return depth > 0 && !/^[A-Z_]+\d*\(.*\)$/.test(form) ? `(${form})` : form;
}

/** A question for Flink: expressions, and the rows over which they are computed. */
export type ExpressionQuestion = Omit<ExpressionCase, "results"> & { readonly exprs: readonly string[] };

export function randomExpressions(choice: Choices, id: string, count: number): ExpressionQuestion {
  const { columns, rows } = randomTable(choice, 5);
  const exprs = Array.from({ length: count }, () => expression(choice, choice.of(kinds), 0));
  return { id, config: { "table.local-time-zone": choice.of(zones) }, columns, rows, exprs };
}
