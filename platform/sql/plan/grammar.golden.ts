// Queries and INSERT statements of all kinds: each is planned, or refused at the stage where Flink refuses it.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import { SqlError, type Stage } from "../errors.ts";
import { parseScript } from "../syntax/index.ts";
import { planInserts, planQuery } from "./index.ts";
import { TestSession } from "./test-support/test-session.ts";

interface Line {
  readonly id: string;
  readonly setup: readonly string[];
  readonly results: readonly { readonly sql: string; readonly error?: { readonly stage: Stage } }[];
}

const file = "sql/grammar.jsonl";

function stageOf(session: TestSession, sql: string): Stage | "planned" | "other" {
  try {
    const statements = parseScript(sql);
    if (statements.length > 1) return "other";
    for (const statement of statements) {
      if (statement.kind === "query") planQuery(statement.query, session.context);
      else if (statement.kind === "insert") planInserts([statement], session.context);
      else if (statement.kind === "statementSet") planInserts(statement.inserts, session.context);
      else return "other";
    }
    return "planned";
  } catch (error) {
    if (error instanceof SqlError) return error.stage;
    throw error;
  }
}

test.skipIf(missingGolden(file))("queries are refused where Flink refuses them", () => {
  const differing: string[] = [];
  for (const { results, setup } of goldenObjects<Line>(file)) {
    const session = new TestSession(new Map());
    for (const text of setup) session.run(text);
    for (const { error, sql } of results) {
      const stage = stageOf(session, sql);
      if (stage !== "other" && stage !== (error?.stage ?? "planned"))
        differing.push(`${sql} => ${stage}, not ${error?.stage ?? "planned"}`);
    }
  }
  expect(differing).toEqual([]);
});
