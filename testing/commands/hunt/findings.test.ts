import { expect, test } from "vitest";
import { findingsOf, findingsOfTurn } from "./findings.ts";

test("each failure gets its own output and its own command", () => {
  const output = "trace 1\nFAIL  one\nREPEAT  check --seed 1\n\nFAIL  two\nREPEAT  check --seed 5\n\n9 seeds, 2 failed";
  expect(findingsOf(output, "check --seconds 9")).toEqual([
    { command: "check --seed 1", output: "trace 1\nFAIL  one" },
    { command: "check --seed 5", output: "FAIL  two" },
  ]);
});

test("commands that follow each other share the output above them", () => {
  expect(findingsOf("both fail\nREPEAT  a\nREPEAT  b\n", "all").map(({ output }) => output)).toEqual([
    "both fail",
    "both fail",
  ]);
});

test("a failure that names no command is repeated by the whole run", () => {
  expect(findingsOf("LOST\n", "crash --seed 7")).toEqual([{ command: "crash --seed 7", output: "LOST" }]);
});

test("a turn that is ended has hung, unless the hunt's own time is up", () => {
  const ended = { code: null, output: "seed 1 is clean", timedOut: true };
  expect(findingsOfTurn(ended, "sim", true)).toEqual([]);
  expect(findingsOfTurn(ended, "sim", false)).toEqual([
    { command: "sim", output: expect.stringContaining("has hung") },
  ]);
  expect(findingsOfTurn({ ...ended, output: "LOST\nREPEAT  sim --seed 2" }, "sim", true)).toEqual([
    { command: "sim --seed 2", output: "LOST" },
  ]);
});
