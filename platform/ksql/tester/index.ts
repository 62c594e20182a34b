// Runs ksqlDB's kinds of tests without a broker.

export { recordsIn, runRecordFilesTest } from "./compare.ts";
export { type FailureKind, TestFailure } from "./failure.ts";
export type { TesterOptions } from "./memory-engine.ts";
export { answerQuestion } from "./questions.ts";
export { type RecordsResult, type RecordsTest, runRecordsTest } from "./records-test.ts";
export { runScriptTest } from "./script-test.ts";
export { runFileTest, testsIn, type Verdict } from "./test-files.ts";
