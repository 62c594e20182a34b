import { expect, test } from "vitest";
import { Catalogs } from "../catalog/catalogs.ts";
import { readJobScript } from "../jobs/stored-script.ts";
import { parseScript } from "../syntax/index.ts";
import { writeJobScript } from "./job-script.ts";
import { Session } from "./session.ts";

test("a stored job has the functions of its session", () => {
  const catalogs = new Catalogs();
  const made = (name: string) => ({ className: `./it's.mjs#${name}`, language: "TYPESCRIPT", resources: [] }) as const;
  catalogs.database(["default_catalog", "default_database"]).functions.set("half", made("half"));
  catalogs.temporaryFunctions.set("`default_catalog`.`default_database`.`third`", made("third"));
  catalogs.systemFunctions.set("fourth", made("fourth"));
  catalogs.systemFunctions.set("old", { ...made("old"), language: "JAVA" });
  const state = {
    catalogs,
    settings: new Map(),
    modules: [],
    jars: new Set<string>(),
    statementSet: null,
    jobs: () => [],
  };
  const [insert] = parseScript("INSERT INTO t SELECT half(1)");
  const { statements } = readJobScript(writeJobScript(insert!, null, state));
  const functions = statements.flatMap((text) => {
    const [statement] = parseScript(text);
    return statement?.kind === "createFunction" ? [[statement.name.path.at(-1), statement.className]] : [];
  });
  expect(functions).toEqual([
    ["half", "./it's.mjs#half"],
    ["third", "./it's.mjs#third"],
    ["fourth", "./it's.mjs#fourth"],
  ]);
  expect(statements.at(-1)).toBe("INSERT INTO t SELECT half(1)");
});

test("a stored job that replaces a table has a table to replace", () => {
  const noPlanner = () => {
    throw new Error("CREATE TABLE needs no planner");
  };
  const session = new Session({
    planner: { columns: noPlanner, query: noPlanner, inserts: noPlanner },
    functions: { function: () => null },
  });
  session.execute(parseScript("CREATE TABLE t (n INT) WITH ('connector' = 'print')")[0]!);
  const [replace] = parseScript("REPLACE TABLE t WITH ('connector' = 'print') AS SELECT 1 AS n");
  const { statements } = readJobScript(writeJobScript(replace!, null, session.state));
  expect(statements.at(-2)).toMatch(/^CREATE TABLE `default_catalog`.`default_database`.`t`/);
});
