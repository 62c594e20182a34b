// Repeats whole sessions of DDL, SHOW and DESCRIBE that Flink has run: here each statement must be accepted, or refused at the same stage, and return the same
// rows.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { SqlError, type Stage } from "../errors.ts";
import { parseScript } from "../syntax/index.ts";
import type { StatementResult } from "./result.ts";
import { Session, type SessionPlanner } from "./session.ts";

interface Line {
  readonly id: string;
  readonly setup: readonly string[];
  readonly results: readonly {
    readonly sql: string;
    readonly rows?: unknown;
    readonly error?: { readonly stage: Stage };
  }[];
}

class NeedsPlanner extends Error {}

const noPlanner = (): never => {
  throw new NeedsPlanner();
};
const planner: SessionPlanner = { columns: noPlanner, query: noPlanner, inserts: noPlanner };

/** Statements that Flink's clients carry out themselves. Flink has only parsed them for the recording, so the test does the same. */
const parsedOnly = new Set([
  "set",
  "reset",
  "addJar",
  "removeJar",
  "stopJob",
  "describeJob",
  "quit",
  "help",
  "clear",
  "beginStatementSet",
]);

/** Statements whose answer differs from Flink's, either on purpose or because an earlier statement needed the planner. This test has no planner. */
const differing = [
  // SHOW FUNCTIONS lists the built-in functions by their SQL names. Flink lists them by their names in the Table API.
  /^SHOW FUNCTIONS/,
  // Java classes are not loaded here, so nobody notices if one does not exist.
  /^(DESCRIBE|CREATE TEMPORARY|DROP TEMPORARY) FUNCTION|^SHOW USER FUNCTIONS$/,
  // In Blumfeld, DESCRIBE CATALOG answers for the default catalog as for any other.
  /^DESCRIBE CATALOG (EXTENDED )?default_catalog$/,
  // Flink accepts an aggregate function in a computed column, and fails only when the table is read.
  /AS SUM\(a\)/,
  // Views need the planner, which this test does without. So it does not compare statements about views, and statements whose answer depends on them.
  /\bVIEWS?\b|^DESCRIBE v\d|^SHOW TABLES$|MATERIALIZED|PARTITION \(a = 1\)$/,
  // In Blumfeld, the session knows that a statement set is open. In Flink, only the client does.
  /^BEGIN STATEMENT SET$/,
  // Flink refuses plans in files, parameters (`?`) and PIVOT too, but its errors give other reasons.
  /PLAN 'x'|= \?$|PIVOT/,
];

describe("A session", () => {
  const file = "sql/statements.jsonl";
  test.skipIf(missingGolden(file)).each(goldenObjects<Line>(file))("answers like Flink: $id", ({ setup, results }) => {
    const session = new Session({ planner, functions: { function: () => null } });
    const run = (text: string): StatementResult | null => {
      let result: StatementResult | null = null;
      for (const statement of parseScript(text))
        result = parsedOnly.has(statement.kind) ? null : session.execute(statement);
      return result;
    };
    for (const text of setup) run(text);
    for (const { error, rows, sql } of results) {
      let result: StatementResult | null = null;
      let stage: Stage | undefined;
      try {
        result = run(sql);
      } catch (refusal) {
        if (refusal instanceof NeedsPlanner) continue;
        if (!(refusal instanceof SqlError)) throw refusal;
        stage = refusal.stage;
      }
      if (differing.some((pattern) => pattern.test(sql))) continue;
      expect(stage, sql).toBe(error?.stage);
      if (rows !== undefined && result?.kind === "rows") {
        expect(
          result.rows.map((row) => row.map((value) => (value === null ? null : String(value)))),
          sql,
        ).toEqual(rows);
      }
    }
  });
});
