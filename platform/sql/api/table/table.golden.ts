// Takes SQL queries for which Flink's answers were recorded, and builds the same queries with the Table API. Both forms must have the same plans and results.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import { describeQuery, planQuery } from "../../plan/index.ts";
import { compare } from "../../plan/test-support/compare.ts";
import type { GoldenCase } from "../../plan/test-support/golden-case.ts";
import { ownAnswers } from "../../plan/test-support/own-answers.ts";
import { runCase } from "../../plan/test-support/run-case.ts";
import { TestSession } from "../../plan/test-support/test-session.ts";
import { parseQuery } from "../../syntax/index.ts";
import { queryText } from "./query-text.ts";
import type { TableScope } from "./scope.ts";
import { transcribed } from "./test-support/transcribe.ts";

const file = "sql/tables.jsonl";
const cases = goldenObjects<GoldenCase>(file).filter(
  ({ error, fault, query }) => query !== undefined && error === undefined && fault === undefined,
);
/** For each query, the Table API and SQL must lead to the same plan. Equal plans have equal results, so only one query in four is also run. */
const planOnlyCount = 4;

test.skipIf(missingGolden(file))(
  "a query of the Table API has the plan and the results of the same query in SQL",
  () => {
    let count = 0;
    for (const each of cases) {
      const { config, mode = "streaming", setup } = each;
      const session = new TestSession(new Map(Object.entries({ ...config, "execution.runtime-mode": mode })));
      for (const text of setup) session.run(text);
      const { context } = session;
      const runner = { session: { columns: (query: never) => describeQuery(query, context) } };
      const parsed = parseQuery(each.query!);
      const made = transcribed(parsed, { runner } as unknown as TableScope);
      if (made === null) continue;
      expect(planQuery(made.query, context).explain(), each.id).toBe(planQuery(parsed, context).explain());
      // Calls of JSON functions have keywords that the Table API leaves out when it writes a query as SQL text. So the text of such a query cannot be run.
      if (count++ % planOnlyCount !== 0 || each.query!.includes("JSON_")) continue;
      // The recorded result of such a case is not ours, so only its plan is compared.
      if (ownAnswers.has(each.id)) continue;
      const query = queryText(made.query);
      const { got, wanted } = compare(
        each,
        runCase({ ...each, query }, () => []),
      );
      expect(got, `${each.id}: ${query}`).toEqual(wanted);
    }
    expect(count).toBeGreaterThan(150);
  },
);
