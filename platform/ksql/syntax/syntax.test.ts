// The grammar: how operators bind, the types of literals, errors with their places, and variables.
import { describe, expect, it } from "vitest";
import { typeText } from "../base/types.ts";
import {
  type ExpressionOf,
  errorText,
  expressionText,
  parseExpression,
  parseIn,
  parseStatement,
  statementsOf,
  type Variables,
} from "./index.ts";

function errorOf(script: string, variables: Variables = {}): string {
  try {
    for (const part of statementsOf(script)) parseIn(part, variables);
  } catch (error) {
    return errorText(error);
  }
  return "no error";
}

describe("expressions", () => {
  it.each([
    ["a + b * c - d", "((A + (B * C)) - D)"],
    ["a - -1", "(A - -1)"],
    ["-a->b[1]", "-(A->B[1])"],
    ["a || b + c = d", "(CONCAT(A, (B + C)) = D)"],
    ["NOT a = 1 OR b AND c IS NOT NULL", "((NOT (A = 1)) OR (B AND (NOT (C IS NULL))))"],
    ["a NOT BETWEEN 1 AND 2 AND b != 3", "((NOT (A BETWEEN 1 AND 2)) AND (B <> 3))"],
    ["a IS NOT DISTINCT FROM b", "(A IS NOT DISTINCT FROM B)"],
    [`"a""b".\`select\` LIKE 'it''s\\' ESCAPE '!'`, "(`a\"b`.`select` LIKE 'it''s\\' ESCAPE '!')"],
    ["2nd + @x /* + 1 */ -- + 2", "(`2ND` + @X)"],
    ["reduce(m, 0, (s, k, v) => s + v + x)", "REDUCE(M, 0, (S, K, V) => ((S + V) + X))"],
    ["timestampadd(day, day, t)", "TIMESTAMPADD(DAYS, DAY, T)"],
    ["cast(a as map<string, array<decimal(4,2)>>)", "CAST(A AS MAP<STRING, ARRAY<DECIMAL(4, 2)>>)"],
    ["struct(a := map('k' := array[0.05, 1e3]))", "STRUCT(A := MAP('k' := ARRAY[0.05, 1000.0E0]))"],
    ["case when a then 1 when b then 2 else 3 end", "(CASE WHEN A THEN 1 WHEN B THEN 2 ELSE 3 END)"],
  ])("reads %s", (text, written) => {
    expect(expressionText(parseExpression(text))).toBe(written);
    expect(expressionText(parseExpression(written))).toBe(written);
  });

  it.each([
    ["2147483647", "INTEGER"],
    ["-2147483648", "INTEGER"],
    ["2147483648", "BIGINT"],
    ["-9223372036854775808", "BIGINT"],
    ["12.50", "DECIMAL(4, 2)"],
    [".005", "DECIMAL(4, 3)"],
    ["DECIMAL '7'", "DECIMAL(1, 0)"],
    ["1e0", "DOUBLE"],
  ])("gives %s the type %s", (text, type) => {
    expect(typeText((parseExpression(text) as ExpressionOf<"literal">).type)).toBe(type);
  });
});

describe("statements", () => {
  it("tells clauses from aliases by the next word", () => {
    expect(
      parseStatement("SELECT k emit, v order FROM s partition PARTITION BY (k, v) EMIT CHANGES LIMIT 3"),
    ).toMatchObject({
      query: {
        select: [{ alias: "EMIT" }, { alias: "ORDER" }],
        from: { alias: "PARTITION" },
        partitionBy: [{}, {}],
        limit: 3,
      },
    });
  });

  it("reads windows in milliseconds", () => {
    const text = `SELECT * FROM a LEFT OUTER JOIN b WITHIN (1 SECOND, 2 MINUTES) GRACE PERIOD 3 HOURS ON a.k = b.k
      WINDOW HOPPING (SIZE 1 DAY, ADVANCE BY 5 MILLISECONDS, RETENTION 2 DAYS, GRACE PERIOD 0 SECONDS)`;
    expect(parseStatement(text)).toMatchObject({
      query: {
        joins: [{ kind: "LEFT", within: { beforeMs: 1000, afterMs: 120_000, graceMs: 10_800_000 } }],
        window: { type: "HOPPING", sizeMs: 86_400_000, advanceMs: 5, retentionMs: 172_800_000, graceMs: 0 },
      },
    });
  });

  it.each([
    ["SHOW STREAMS;\r\n  SELECT * FORM s;", "line 2:12: 'FORM' does not fit here. Did you mean FROM?"],
    ["\ufeffSHOW TABLES; SELECT size FROM s;", "line 1:21: 'size' does not fit here."],
    ["CREATE STREAM s (size INT);", "this reserved word needs backquotes"],
    ["SELECT 'a;\nb' x,\n 'open FROM s;", "line 3:2: This string has no end"],
    ["CREATE TABLE t (k INT KEY);", "line 1:17: A table's key is unique. Write PRIMARY KEY"],
    ["SELECT 9223372036854775808 FROM s;", "64 bits of a BIGINT"],
    ["SELECT COUNT(DISTINCT a) FROM s;", "Use COUNT_DISTINCT"],
    ["SELECT CASE a WHEN 1 THEN 2 END FROM s;", "CASE must be followed by WHEN"],
    ["CREATE STREAM s (d DECIMAL(1001, 2));", "from 1 to 1000"],
    ["CREATE STREAM s WITH (a = 1, A = 2);", "WITH has A twice"],
    [`SELECT ${"(".repeat(5000)}1`, "more than 200 deep"],
    [`SELECT ${"NOT ".repeat(5000)}1`, "more than 200 deep"],
    [`SELECT 1${" + 1".repeat(5000)}`, "more than 500 operators"],
    [`CREATE TYPE t AS ${"ARRAY<".repeat(5000)}`, "more than 200 deep"],
    [`CREATE TYPE t AS INT${" ARRAY".repeat(5000)}`, "'ARRAY' does not fit"],
  ])("refuses %#", (script, message) => {
    expect(errorOf(script)).toContain(message);
  });
});

describe("variables", () => {
  const reference = (name: string) => `\${${name}}`;

  it("stand for names, literals and parts of strings", () => {
    const [part] = statementsOf(
      `SELECT ${reference("n")}, '${reference("who")}-${reference("file")}' FROM ${reference("Source")};`,
    );
    const { text } = parseIn(part!, { N: "-1.5", who: "O'Neil", source: "orders" });
    expect(text).toBe(`SELECT -1.5, 'O''Neil-${reference("file")}' FROM orders;`);
  });

  it.each(["s; DROP STREAM s", "s WHERE 1 = 1", "s -- x", "'a' || 'b'", ""])("cannot add the SQL %j", (value) => {
    expect(errorOf(`SELECT * FROM ${reference("s")};`, { s: value })).toContain("must be one name or one literal");
  });

  it("must be defined, and cannot make a statement of any size", () => {
    expect(errorOf(`DROP STREAM ${reference("s")};`)).toContain("line 1:13: The variable s is not defined");
    expect(errorOf(`SET 'a' = '${reference("v").repeat(2000)}';`, { v: "x".repeat(1000) })).toContain(
      "longer than 1000000",
    );
  });
});
