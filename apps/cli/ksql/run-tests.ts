// Finds the files of `blum ksql test`, runs their tests, and prints the results.
import { createReadStream, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { compareStrings, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { lineBatches } from "@blumfeld/ksql/client";
import { errorText, statementsOf } from "@blumfeld/ksql/syntax";
import {
  answerQuestion,
  recordsIn,
  runFileTest,
  runRecordFilesTest,
  type TesterOptions,
  testsIn,
  type Verdict,
} from "@blumfeld/ksql/tester";
import { parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { counted } from "../sql/result-text.ts";
import { decodeScript } from "../sql/script.ts";
import { statementFailure } from "../sql/statement-failure.ts";
import { userFunctions } from "./functions-folder.ts";
import { joined, paragraph, section, table } from "./text-parts.ts";

export interface TestFlags {
  readonly testDirectory?: readonly string[];
  readonly sqlFile?: string;
  readonly inputFile?: string;
  readonly outputFile?: string;
  readonly functions?: string;
  readonly extensionDir?: string;
  readonly set?: readonly string[];
  readonly strict?: boolean;
  readonly cases?: string;
  readonly json?: boolean;
}

interface Test {
  readonly file: string;
  readonly line: number;
  readonly name: string;
  run(options: TesterOptions): Promise<Verdict>;
}

interface Result extends Verdict, Omit<Test, "run"> {
  /** What a server would have written to the processing log. */
  readonly log: readonly string[];
}

const loggedMax = 20;
const usage = (message: string, nextStep: string) => new CliFailure(message, nextStep, exitCode.usage);
const read = (file: string) => decodeScript(file, readFileSync(file));

export async function runTests(io: CliIo, given: readonly string[], flags: TestFlags): Promise<void> {
  const paths = [...given, ...(flags.testDirectory ?? [])];
  const hasRecordFiles = (flags.sqlFile ?? flags.inputFile ?? flags.outputFile) !== undefined;
  if ([paths.length > 0, hasRecordFiles, flags.cases !== undefined].filter(Boolean).length !== 1)
    throw usage("name the tests in one way", "give SQL files or folders, or -s with -o, or --cases");
  if (flags.cases !== undefined) return answerCases(io, flags.cases);
  const tests = hasRecordFiles ? [recordFilesTest(flags)] : paths.flatMap(sqlFilesIn).flatMap(fileTests);
  const options = {
    settings: parsePairs("--set", flags.set ?? []),
    functions: userFunctions(io, flags.functions ?? flags.extensionDir),
  };
  const results: Result[] = [];
  for (const { run, ...test } of tests) {
    const log: string[] = [];
    const { reason, status } = await run({
      ...options,
      log: (step, error, _, outcome) =>
        log.length < loggedMax && log.push(`${step} ${outcome} a row: ${errorText(error)}`),
    });
    results.push({ ...test, status: flags.strict === true && status !== "passed" ? "failed" : status, reason, log });
    if (flags.json === true) io.out(`${JSON.stringify(results.at(-1))}\n`);
  }
  if (flags.json !== true) io.out(`${resultsText(results)}\n`);
  const failedCount = results.filter(({ status }) => status === "failed").length;
  if (failedCount > 0) throw new CliFailure(`${failedCount} of ${counted(results.length, "test")} failed`);
}

async function answerCases(io: CliIo, file: string): Promise<void> {
  for await (const lines of lineBatches(createReadStream(file)))
    for (const line of lines) {
      io.out(`${await answerQuestion(line)}\n`);
      // A case may never leave the queue of promises. A full pipe is written only in a turn of the event loop.
      await sleep(systemTimers, 0);
    }
}

function sqlFilesIn(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path, { recursive: true, encoding: "utf8" });
  const files = names.filter((name) => /^[^.].*\.k?sql$/i.test(basename(name))).sort(compareStrings);
  if (files.length === 0) throw usage(`${path} has no SQL files`, "the names of test files end in .sql");
  return files.map((name) => join(path, name));
}

function fileTests(file: string): Test[] {
  const script = read(file);
  try {
    return testsIn(script.text, basename(file)).map((test) => ({
      file,
      line: test.line,
      name: test.name,
      run: (options) => runFileTest(test, options),
    }));
  } catch (error) {
    throw statementFailure(script.text, error, { script, start: 0 });
  }
}

function recordFilesTest({ inputFile, outputFile, sqlFile }: TestFlags): Test {
  if (sqlFile === undefined || outputFile === undefined)
    throw usage(
      "a test with records in JSON files needs -s and -o",
      "-i is needed unless the statements insert the records",
    );
  const recordsOf = (file: string, name: "inputs" | "outputs") => {
    const { text } = read(file);
    try {
      return recordsIn(text, name);
    } catch (error) {
      throw new CliFailure(`${file}: ${errorText(error)}`);
    }
  };
  const test = {
    statements: statementsOf(read(sqlFile).text),
    inputs: inputFile === undefined ? [] : recordsOf(inputFile, "inputs"),
    outputs: recordsOf(outputFile, "outputs"),
  };
  return { file: sqlFile, line: 1, name: basename(outputFile), run: (options) => runRecordFilesTest(test, options) };
}

function resultsText(results: readonly Result[]): string {
  const count = (wanted: Verdict["status"]) => results.filter(({ status }) => status === wanted).length;
  const unverified =
    count("unverified") === 0 ? "" : `, ${count("unverified")} with a message that could not be verified`;
  return joined([
    table(
      ["result", "test", "file"],
      results.map(({ file, line, name, status }) => [status, name, `${file}:${line}`]),
    ),
    ...results.map(({ file, log, name, reason }) =>
      section(
        `${name} (${file})`,
        paragraph([reason, ...log.map((entry) => `Processing log: ${entry}`)].join("\n").trim()),
      ),
    ),
    `${count("passed")} passed, ${count("failed")} failed${unverified}`,
  ]);
}
