import { flinkTestObjects, goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { inputFile } from "@blumfeld/testing/support/sql-input-file.ts";
import { describe, expect, test } from "vitest";
import { compare } from "./test-support/compare.ts";
import { disturbedDifferences } from "./test-support/disturbed.ts";
import { withExactDeviations } from "./test-support/exact-deviations.ts";
import type { ChangeItem, GoldenAnswer, GoldenCase } from "./test-support/golden-case.ts";
import { earlyWatermarks, ownAnswers } from "./test-support/own-answers.ts";
import { runCase } from "./test-support/run-case.ts";
import { expectedResults, hasRestore, type Program, runProgram } from "./test-support/run-program.ts";

/**
 * Returns the case with its expected answer. Some nexmark queries have the same answer in batch and in streaming mode, and only one of the two cases has it. In
 * the other case, `sameAs` names the case with the answer.
 */
function withAnswer(each: GoldenCase, all: readonly GoldenCase[]): GoldenCase {
  const same = all.find(({ id }) => id === each.sameAs);
  return same === undefined ? each : { ...each, table: same.table! };
}

function compareAll(all: readonly GoldenCase[], isSkipped: boolean): void {
  const cases = all.filter(({ fault, id }) => fault === undefined && !ownAnswers.has(id)).map(withExactDeviations);

  test.skipIf(isSkipped).each(cases)("$id $note", (each) => {
    const { got, wanted } = compare(withAnswer(each, all), runCase(each, inputFile));
    expect(got).toEqual(wanted);
  });
}

for (const file of ["tables", "planned", "nexmark", "steps", "settings"].map((name) => `sql/${name}.jsonl`))
  compareAll(goldenObjects(file), missingGolden(file));

const programCases = flinkTestObjects<GoldenCase>("program-cases.jsonl");
compareAll(programCases, false);

describe("cases whose answer is not Flink's", () => {
  const tables = "sql/tables.jsonl";
  const steps = "sql/steps.jsonl";
  const caseOf = (file: string, id: string): GoldenCase =>
    goldenObjects<GoldenCase>(file).find((each) => each.id === id)!;

  test.skipIf(missingGolden(tables)).each(["window-014", "window-019"])("%s lists the same values", (id) => {
    const each = caseOf(tables, id);
    // The last value of each change is the result of LISTAGG.
    const sorted = (changes: readonly ChangeItem[]) =>
      changes.map((change) => [...change.slice(0, -1), String(change.at(-1)).split(",").sort()]);
    expect(sorted(runCase(each, inputFile).results[0]!.changelog!)).toEqual(sorted(each.changelog!));
  });

  // The items 5 and 6 retract extreme values. Then the column b has 1 and -3, and after that only one row is left.
  test.skipIf(missingGolden(tables)).each<[string, Record<number, Record<string, unknown>>]>([
    ["aggregate-006", { 6: { f: 0.2, d: 0.2 } }],
    ["aggregate-018", { 5: { b: "2" }, 6: { i: 0, b: "0", f: 0, d: 0 } }],
    ["aggregate-022", { 5: { b: "2" } }],
    ["aggregate-038", { 5: { b: "2" } }],
    ["aggregate-042", { 5: { b: "8" } }],
  ])("%s has the results of the remaining rows, where Flink's are wrong", (id, corrections) => {
    const each = withExactDeviations(caseOf(tables, id));
    const columns = each.schema!.map(([name]) => name);
    const changelog = each.changelog!.map(([item, kind, ...values]): ChangeItem => {
      const madeByItem = kind === "-U" || kind === "-D" ? Number(item) - 1 : Number(item);
      return [item, kind, ...values.map((value, at) => corrections[madeByItem]?.[columns[at]!] ?? value)] as ChangeItem;
    });
    const { got, wanted } = compare({ ...each, changelog }, runCase(each, inputFile));
    expect(got).toEqual(wanted);
  });

  const ids = ["steps-join-with-condition", "join-duplicate-emission-bug"];
  const reordered = [...goldenObjects<GoldenCase>(steps), ...programCases].filter(({ id }) => ids.includes(id));
  test.each(reordered)("$id leaves the same rows", (each) => {
    const tablesOf = ({ sinks }: GoldenAnswer) => Object.values(sinks!).map(({ table }) => table);
    expect(tablesOf(runCase(each, inputFile).results[0]!)).toEqual(tablesOf(each.results![0]!));
  });
});

describe("with a savepoint in the middle", () => {
  const resumable = goldenObjects<GoldenCase>("sql/steps.jsonl").filter(
    ({ error, id, sources }) => error === undefined && !ownAnswers.has(id) && Object.keys(sources).length > 0,
  );
  test.skipIf(missingGolden("sql/steps.jsonl")).each(resumable)("$id has Flink's answer", (each) => {
    const { got, wanted } = compare(each, runCase({ ...each, restoreAt: 3 }, inputFile));
    expect(got).toEqual(wanted);
  });

  const joins = goldenObjects<GoldenCase>("sql/steps.jsonl").filter(({ id }) => id.includes("join"));
  test.skipIf(missingGolden("sql/steps.jsonl")).each(joins)(
    "$id leaves the same rows with a restart at each row",
    (each) => {
      expect(disturbedDifferences(each, inputFile).differences).toEqual([]);
    },
  );

  const cases = new Map(programCases.map((each) => [each.id, each]));
  const programs = flinkTestObjects<Program>("programs.jsonl").filter(
    (program) =>
      hasRestore(program) &&
      cases.has(program.id) &&
      ![earlyWatermarks, ownAnswers].some((without) => without.has(program.id)),
  );

  test.each(programs)("$id", (program) => {
    expect(runProgram(program, cases.get(program.id)!)).toEqual(expectedResults(program));
  });
});
