// Parses all statements and expressions that Flink was given for the recording: each must be accepted or refused as by Flink, and refused at the same place.

import { flinkTestObjects, goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { SqlError } from "../errors.ts";
import { parseScript } from "./index.ts";

interface Refusal {
  readonly stage: string;
  readonly at?: readonly number[];
  readonly statement?: number;
}

interface Answer {
  readonly sql?: string;
  readonly expr?: string;
  readonly error?: Refusal;
}

interface Line {
  readonly id: string;
  readonly setup?: readonly string[];
  readonly query?: string;
  readonly statements?: readonly string[];
  readonly results?: readonly Answer[];
  readonly error?: Refusal;
}

/** The place of a text's syntax error, or null if there is none. Errors of later stages do not count. */
function refusalOf(text: string): { at: readonly number[] } | null {
  try {
    parseScript(text);
    return null;
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return error.stage === "parse" ? { at: [error.at!.line, error.at!.column] } : null;
  }
}

function check(text: string, expected: Refusal | undefined): void {
  const found = refusalOf(text);
  if (expected?.stage !== "parse") expect(found, text).toBeNull();
  else if (expected.at === undefined) expect(found, text).not.toBeNull();
  else expect(found, text).toEqual({ at: expected.at.slice(0, 2) });
}

function checkStatements({ setup = [], query, statements = [], results = [], error }: Line): void {
  for (const text of setup) check(text, undefined);
  if (query !== undefined) check(query, error);
  statements.forEach((text, i) => {
    check(text, error?.statement === i ? error : undefined);
  });
  for (const answer of results) if (answer.sql !== undefined) check(answer.sql, answer.error);
}

function checkExpressions({ results = [] }: Line): void {
  // Flink was given each expression within a query, so the recorded places count from the start of the query.
  const texts = results.map(({ expr, sql, error }) => ({ text: expr ?? sql, error }));
  for (const { text, error } of texts) if (text !== undefined) check(`SELECT ${text} AS x FROM t`, error);
}

describe.each(["tables", "nexmark", "steps", "grammar", "statements"])("Statements of %s", (name) => {
  const file = `sql/${name}.jsonl`;
  test.skipIf(missingGolden(file)).each(goldenObjects<Line>(file))("$id", checkStatements);
});

describe.each(["scalars", "calls"])("Expressions of %s", (name) => {
  const file = `sql/${name}.jsonl`;
  test.skipIf(missingGolden(file)).each(goldenObjects<Line>(file))("$id", checkExpressions);
});

test.each(flinkTestObjects<Line>("program-cases.jsonl"))("Flink's own program $id", checkStatements);
test.each(flinkTestObjects<Line>("functions.jsonl"))("Flink's own check $id", checkExpressions);
