// What the command and its test processes send to each other, as lines of JSON on a loopback connection.

export const portVariable = "BLUMFELD_MUTANTS_PORT";
/** Names the module that exports the `BundleLoader`. */
export const loaderVariable = "BLUMFELD_MUTANTS_LOADER";

/** Evaluates a test file anew, but not the modules that it imports. Returns null if the file has no bundle. */
export type BundleLoader = (file: string) => Promise<unknown> | null;

/** Asks a test process to run some tests of one file. It stops at the first failure. */
export interface RunRequest {
  readonly file: string;
  /** The mutant to turn on, or null for the code as it is. */
  readonly mutant: number | null;
  /** The usual duration of each test to run, by its id. With null, all tests run and report what they reach. */
  readonly usualMs: Readonly<Record<string, number>> | null;
  /** Whether the mutant is already on while the file's imports are loaded. The process is of no use afterwards. */
  readonly loadsWithMutant?: boolean;
}

export interface TestCoverage {
  readonly id: string;
  readonly durationMs: number;
  readonly reached: readonly number[];
}

export interface RunResponse {
  /** `testId` is null if the failure happened outside of a test, such as in `beforeAll`. */
  readonly failure: { readonly testId: string | null; readonly message: string; readonly isUnhandled?: boolean } | null;
  readonly tests: readonly TestCoverage[];
  /** The mutants that ran only while the file's imports were loaded. */
  readonly reachedByLoading: readonly number[];
  /** How much of its heap's limit the process uses, from 0 to 1. */
  readonly heapShare: number;
}
