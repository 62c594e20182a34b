// Runs ksqlDB's kinds of tests without a broker.
export { type FailureKind, TestFailure } from "./failure.ts";
export type { TesterOptions } from "./memory-engine.ts";
export { answerQuestion } from "./questions.ts";
export { type RecordsResult, type RecordsTest, runRecordsTest } from "./records-test.ts";
export { runScriptTest } from "./script-test.ts";
