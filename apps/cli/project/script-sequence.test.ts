// Tests which scripts of a project may stand together.
import { expect, test } from "vitest";
import { asPrelude, Definitions } from "./script-sequence.ts";

const step = (isChange: boolean, statement?: string) => ({
  subject: "T",
  action: "",
  text: "",
  warnings: [],
  isChange,
  ...(statement && { statement }),
});
const insert = (id: string): string => `INSERT INTO t WITH (QUERY_ID='${id}') SELECT * FROM s`;

test.each([
  [step(true), step(false), true],
  [step(false), step(true), true],
  [step(false), step(false), false],
  [step(true, "CREATE STREAM t"), step(false, "CREATE STREAM t"), false],
  [step(true, "INSERT INTO t"), step(false, "INSERT INTO t"), true],
  [step(true, insert("a")), step(true, insert("b")), false],
  [step(true, insert("a")), step(true, insert("A")), true],
])("%j before %j is refused: %s", (first, second, isRefused) => {
  const definitions = new Definitions();
  definitions.add("a.sql", [first]);
  const adding = expect(() => definitions.add("b.sql", [second]));
  if (isRefused) adding.toThrow("also defined in a.sql");
  else adding.not.toThrow();
});

test("a prelude takes back its settings and variables", () => {
  const script = "-- SET 'no'='1';\nDEFINE a='1'; SET 'b'='c=d'; DROP STREAM s;";
  expect(asPrelude(script)).toBe(`${script}\n;\nUNSET 'b';\nUNDEFINE a;\n`);
});
