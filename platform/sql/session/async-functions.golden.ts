// Runs recorded cases with asynchronous functions. In Flink, timing decides after which input row a result comes, so that is not compared.

import { flinkTestObjects, goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import type { Connector } from "../connectors/connector.ts";
import { print } from "../connectors/print.ts";
import { asyncScalarFunction, asyncTableFunction, sql } from "../functions/user/index.ts";
import { rowKinds } from "../operators/index.ts";
import type { GoldenCase, InputItem } from "../plan/test-support/golden-case.ts";
import { fromPlainJson } from "../values/test-support/from-plain-json.ts";
import { SqlEngine } from "./engine.ts";

const file = "sql/steps.jsonl";

/** The Java functions of the cases, in TypeScript. */
const functions = {
  squared: asyncScalarFunction({ takes: [sql.int], returns: sql.int, call: async (number) => number * number }),
  letters: asyncTableFunction({
    takes: [sql.string, sql.int],
    returns: sql.row({ letter: sql.string }),
    call: async (word, count) => [...word.slice(0, count)].map((letter) => ({ letter })),
  }),
  udf1: asyncScalarFunction({ takes: [sql.int], returns: sql.int, call: async (number) => number + 1 }),
  func1: asyncTableFunction({
    takes: [sql.string, sql.string],
    returns: sql.row({ word: sql.string }),
    call: async (text, prefix) => text.split("#").map((word) => ({ word: `${prefix}${word}` })),
  }),
};

/** Reads the rows of a case's tables, and prints what is written. */
const rowsConnector = ({ sources }: GoldenCase): Connector => ({
  name: "rows",
  abilities: () => ({
    sends: [rowKinds.insert],
    deletesByKey: false,
    isBounded: true,
    accepts: Object.values(rowKinds),
    hasLookUp: false,
    metadata: new Map(),
  }),
  source: ({ columns, path }, wanted) => ({
    async run(output) {
      output.open("0");
      await output.deliver("0", 1, (input) => {
        for (const [, ...values] of sources[path[2]] as readonly InputItem[])
          input.onRow(
            rowKinds.insert,
            wanted.map((at) => fromPlainJson(values[at]!, columns[at]!.type)),
          );
      });
    },
  }),
  sink: (table, host) => print.sink!({ ...table, table: { ...table.table, options: new Map() } }, host),
});

const ids = ["steps-async-scalar", "steps-async-table", "async-calc-condition", "async-correlate-catalog-func"];
const all = [...goldenObjects<GoldenCase>(file), ...flinkTestObjects<GoldenCase>("program-cases.jsonl")];

test.skipIf(missingGolden(file)).each(all.filter(({ id }) => ids.includes(id)))("$id", async (each) => {
  const lines: string[] = [];
  const engine = new SqlEngine({ functions, print: (line) => lines.push(line) }, [rowsConnector(each)]);
  const runner = engine.openRunner(new Map([["table.dml-sync", "true"]]));
  const tables = each.setup.filter((text) => text.startsWith("CREATE TABLE"));
  for (const text of [...tables, ...each.statements!]) await runner.execute(text);
  const [sink] = Object.values(each.results![0]!.sinks!);
  expect(lines).toEqual(sink!.changelog!.map(([, kind, ...values]) => `${kind}[${values.join(", ")}]`));
});
