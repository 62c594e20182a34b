// Why a test has ended early.
import { errorText, SqlError } from "../base/errors.ts";
import { AssertionFailure } from "./assertions.ts";

/** "record": a query has failed on a record. "internal": a fault of this program. */
export type FailureKind = "syntax" | "statement" | "assertion" | "record" | "internal";

export class TestFailure extends Error {
  override readonly name = "TestFailure";
  readonly kind: FailureKind;
  /** The index of the statement. */
  readonly statement: number | undefined;

  constructor(kind: FailureKind, cause: unknown, statement?: number) {
    super(kind === "internal" && cause instanceof Error ? cause.stack : errorText(cause), { cause });
    this.kind = kind;
    this.statement = statement;
  }

  /** The failure of a statement. */
  static of(error: unknown, statement?: number): TestFailure {
    if (error instanceof TestFailure) return error;
    if (error instanceof SqlError)
      return new TestFailure(error.stage === "parse" ? "syntax" : "statement", error, statement);
    return new TestFailure(error instanceof AssertionFailure ? "assertion" : "internal", error, statement);
  }
}
