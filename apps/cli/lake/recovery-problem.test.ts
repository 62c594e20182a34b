// Tests which recovered tables the status names.
import { blankMetadata } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { recoveryProblem } from "./recovery-problem.ts";

test.each([
  ["rebuilt", true, expect.stringContaining("not filled it again")],
  ["earlier", false, expect.stringContaining("last commits")],
  ["earlier", true, null],
  ["exact", false, null],
])("an empty table that is %s (with a sink: %s)", (recovery, hasSink, problem) => {
  const properties = { "blumfeld.recovery": recovery, "blumfeld.offsets.sink": "{}" };
  expect(recoveryProblem({ ...blankMetadata, properties }, hasSink)).toEqual(problem);
});
