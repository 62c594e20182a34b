// Tests that the entry of the bundle for `blum sql` prints and ends as `blum` does.

import { processIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { runBlum } from "./main.ts";
import { runSql } from "./sql-entry.ts";

async function outcomeOf(run: typeof runBlum, args: readonly string[]) {
  const printed = { out: "", error: "" };
  const code = await run(["sql", ...args], {
    ...processIo,
    out(text) {
      printed.out += text;
    },
    error(text) {
      printed.error += text;
    },
    isTerminal: false,
    environment: {},
  });
  return { code, ...printed };
}

test.each<readonly [readonly string[], number]>([
  [["--help"], 0],
  [["start", "--help"], 0],
  [["--json", "SELECT 1 + 1 AS two"], 0],
  [["SELECT id FORM orders"], 1],
  [["--no-such-option"], 2],
  [["SELECT 1", "--file", "job.sql"], 2],
])(
  "blum sql %j ends with %i",
  async (args, code) => {
    const outcome = await outcomeOf(runSql, args);
    expect(outcome).toEqual({ ...(await outcomeOf(runBlum, args)), code });
  },
  300_000,
);
