// Makes random queries with small tables, for a comparison with Apache Flink. The same seed gives the same queries.
import type { GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import type { Choices } from "./choices.ts";
import { groupQueries } from "./group-queries.ts";
import { joinQueries } from "./join-queries.ts";
import { withOneAnswer } from "./one-answer.ts";
import { timeQueries } from "./time-queries.ts";

const makers = [...groupQueries, ...joinQueries, ...timeQueries];

export const miniBatch = {
  "table.exec.mini-batch.enabled": "true",
  "table.exec.mini-batch.allow-latency": "5 s",
  "table.exec.mini-batch.size": "3",
};
const configs: readonly Readonly<Record<string, string>>[] = [
  ...[{}, {}, {}, {}, {}],
  miniBatch,
  { "table.exec.state.ttl": "1 h" },
];

/** Makes a random test case with this id. Its query uses only functions whose results do not depend on the time or on chance. */
export function randomQuery(choice: Choices, id: string): GoldenCase {
  const { mode, query, tables, views = [], config = choice.of(configs) } = choice.of(makers)(choice);
  const order = choice.shuffled(tables.flatMap(({ name, rows }) => rows.map(() => name)));
  return withOneAnswer({
    id,
    mode: mode ?? (choice.is(4) ? "batch" : "streaming"),
    config,
    // With mini-batches, the changes that a query sends depend on which operators collect rows. So only the rows that are left in the end are compared.
    ...(config === miniBatch && { brief: true }),
    setup: [...tables.map(({ definition }) => definition), ...views],
    sources: Object.fromEntries(tables.map(({ name, rows }) => [name, rows])),
    ...(tables.length > 1 && { order }),
    query,
  });
}
