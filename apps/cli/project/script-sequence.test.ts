// Tests which scripts of a project may stand together.
import { expect, test } from "vitest";
import { Definitions } from "./script-sequence.ts";

const step = (isChange: boolean, form?: "definition" | "insert", queryName?: string) => ({
  subject: "T",
  isChange,
  form,
  queryName,
});

test.each([
  [step(true), step(false), true],
  [step(false), step(true), true],
  [step(false), step(false), false],
  [step(true, "definition"), step(false, "definition"), false],
  [step(true, "insert"), step(false, "insert"), true],
  [step(true, "insert", "A"), step(true, "insert", "B"), false],
  [step(true, "insert", "A"), step(true, "insert", "A"), true],
])("%j before %j is refused: %s", (first, second, isRefused) => {
  const definitions = new Definitions();
  definitions.add("a.sql", [first]);
  const adding = expect(() => definitions.add("b.sql", [second]));
  if (isRefused) adding.toThrow("also defined in a.sql");
  else adding.not.toThrow();
});
