// npm run check -- compat sql-queries: runs random queries and expressions here and on the real Apache Flink. Both must
// have the same types, send the same changes and leave the same rows, or refuse the query in the same stage.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { seededRandom } from "@blumfeld/core/base";
import { differencesIn, type ExpressionCase } from "@blumfeld/sql/expressions/test-support/golden-expressions.ts";
import { compare } from "@blumfeld/sql/plan/test-support/compare.ts";
import type { GoldenAnswer, GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { runCase } from "@blumfeld/sql/plan/test-support/run-case.ts";
import { goldenPath } from "../../../golden/index.ts";
import { cacheDir } from "../runner/cache.ts";
import { type Check, judge } from "../runner/checks.ts";
import { fetchJava17 } from "../runner/java.ts";
import { run } from "../runner/process.ts";
import type { ClientReport } from "../runner/report.ts";
import { Choices } from "./random/choices.ts";
import { differsByCutVariances } from "./random/cut-variances.ts";
import { hasSameEffect } from "./random/effect.ts";
import { randomExpressions } from "./random/expressions.ts";
import {
  isAllowed,
  withoutClock,
  withoutNullLags,
  withoutZeroVariances,
  withTrueSamples,
} from "./random/flinks-faults.ts";
import { randomQuery } from "./random/queries.ts";
import { hasFaultyRows } from "./random/query-faults.ts";
import { refusedQuery } from "./random/refused-queries.ts";

export const queriesRun = "sql-queries";

const dayMs = 86_400_000;
const minutesMax = 60;
/** Flink computes the expressions of one table together, which takes hardly longer than a single one. */
const expressionsPerTable = 40;

const refusedEvery = 5;

type Answer = GoldenCase | ExpressionCase;

const isExpressions = (answer: Answer): answer is ExpressionCase => !("query" in answer);

function differencesOf(answer: Answer): readonly string[] {
  if (isExpressions(answer)) return differencesIn(answer, isAllowed) ?? [];
  const ours = runCase(answer, () => []);
  // If Blumfeld and Flink both refuse a query, only the stage at which they refuse it is compared. They may name different places in the query: Blumfeld a
  // single word, and Flink a longer part that begins with it.
  if (answer.error && ours.error?.stage === answer.error.stage) return [];
  const comparable = <Each extends GoldenAnswer>(each: Each): Each =>
    withoutNullLags(withoutZeroVariances(withoutClock(each), answer), answer);
  const flinks = comparable(withTrueSamples(answer));
  const results = ours.results.map(comparable);
  const { got, wanted } = compare(flinks, { ...ours, results });
  if (isDeepStrictEqual(got, wanted) || hasSameEffect(results[0], flinks)) return [];
  if (!ours.error && differsByCutVariances(results[0], flinks)) return [];
  if (!answer.error && !ours.error && hasFaultyRows(flinks, results[0]!)) return [];
  const reasons = [ours.error && `ours: ${ours.error.message}`, answer.error && `Flink's: ${answer.error.message}`];
  const why = reasons.filter((reason) => reason).join("; ");
  const text = `${answer.query}: ${JSON.stringify(got)} instead of ${JSON.stringify(wanted)}${why && ` (${why})`}`;
  return isAllowed({ text, ...(answer.error && !ours.error && { flinksError: answer.error.message }) }) ? [] : [text];
}

/** Lets Flink run the queries and expressions in `questions`. Flink answers them in order, so if it ends early, the last ones have no answer. */
async function answersOf(questions: readonly object[]): Promise<{ answers: readonly Answer[]; output: string }> {
  const work = mkdtempSync(join(tmpdir(), "blumfeld-queries-"));
  const asked = join(work, "cases.jsonl");
  const answered = join(work, "answers.jsonl");
  writeFileSync(asked, questions.map((each) => `${JSON.stringify(each)}\n`).join(""));
  const env = {
    FLINK_ORACLE_HOME: join(cacheDir, "flink-oracle"),
    FLINK_ORACLE_JAVA: await fetchJava17(),
    PYTHONDONTWRITEBYTECODE: "1",
  };
  const program = goldenPath("tools/flink-oracle/run.py");
  const { output } = await run("python3", [program, "Oracle", asked, answered], {
    deadlineMs: minutesMax * 60_000,
    env,
  });
  if (!existsSync(answered)) throw new Error(`Flink has not started: ${output}`);
  const lines = readFileSync(answered, "utf8").split("\n");
  rmSync(work, { recursive: true, force: true });
  return { answers: lines.filter((line) => line.trim() !== "").map((line) => JSON.parse(line) as Answer), output };
}

export async function runQueries({ say }: { readonly say: (line: string) => void }): Promise<ClientReport> {
  const startedMs = performance.now();
  // By default, the seed changes every day, so that other queries are tested. The report contains the seed, with which the same queries can be tested again.
  const seed = Number(process.env.BLUMFELD_SEED ?? Math.floor(Date.now() / dayMs));
  const queryCount = Number(process.env.COMPAT_QUERIES ?? 500);
  const choice = new Choices(seededRandom(seed));
  // Flink must not explain the queries: that takes longer than running them, and the plans are not compared.
  const queries = Array.from({ length: queryCount }, (_, number) => ({
    ...(choice.is(refusedEvery) ? refusedQuery : randomQuery)(choice, `query-${number}`),
    explain: false,
  }));
  const expressions = Array.from({ length: Math.ceil(queryCount / 10) }, (_, number) =>
    randomExpressions(choice, `expressions-${number}`, expressionsPerTable),
  );
  const asked = [...queries, ...expressions];
  const { answers, output } = await answersOf(asked);
  const checks = answers.map((answer): Check => {
    const differences = differencesOf(answer);
    return { name: answer.id, ok: differences.length === 0, why: `${differences.join("\n")} (BLUMFELD_SEED=${seed})` };
  });
  const expressionCount = expressions.length * expressionsPerTable;
  say(
    `${queriesRun}: ${checks.filter(({ ok }) => !ok).length} differences from Flink in ${queryCount} queries and ${expressionCount} expressions of seed ${seed}`,
  );
  const isWhole = answers.length === asked.length;
  checks.push({ name: "every query has an answer", ok: isWhole, why: isWhole ? "" : output.slice(-500) });
  return { client: queriesRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
