// Generated values are read for many changes at once, and never from before a change's commit.
import { RetriableError } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import { unavailable } from "../../cdc/index.ts";
import type { CompletedRelation } from "../catalog/generated-columns.ts";
import type { Message, TextRow } from "../replication/pgoutput.ts";
import { UnchangedValues } from "./unchanged-values.ts";

const generated = { places: [0], identity: [1] };
const relation: CompletedRelation = {
  kind: "relation",
  oid: 1,
  namespace: "s",
  name: "t",
  identity: "d",
  columns: ["g", "id"].map((name) => ({ name, type: 25, modifier: -1, isIdentity: name === "id" })),
  generated,
};
const insert = (key: TextRow[number], oid = 1): Message => ({ kind: "insert", oid, row: [key] });
const begin = (xid: number): Message => ({ kind: "begin", xid, finalLsn: 0n, timeUs: 0n });

/** A table whose generated value is its key in upper case. Queries see the transactions before 10. */
function open(upcoming: Message[], guarded = "f") {
  const batches: string[] = [];
  const query = vi.fn().mockImplementation(async (sql: string, keys: string[]) => {
    if (sql.includes("pg_class")) return [{ name: "t", kind: "r", guarded, seen: "10:10:" }];
    batches.push(keys.join(""));
    return keys.flatMap((key, number) => (key === "-" ? [] : { number, v0: key.toUpperCase(), t0: "25" })).reverse();
  });
  const lose = vi.fn();
  const parts = { session: { query }, notices: { lose }, signal: new AbortController().signal };
  const values = new UnchangedValues(parts, () => upcoming.splice(0));
  const fetch = async (key: TextRow[number], xid = 5) => {
    const row: TextRow = [unavailable, key];
    await values.fetch({ ...generated, relation, row, xid });
    return row[0];
  };
  return { batches, fetch, lose, query };
}

test("one query serves the changes that have arrived, also of later transactions", async () => {
  const removal: Message = { kind: "delete", oid: 1, old: { isWhole: false, row: ["y"] } };
  const { batches, fetch, lose, query } = open([insert("-"), insert("x", 2), removal, begin(6), insert("b")]);
  expect([await fetch("a"), await fetch("-"), await fetch("b", 6)]).toEqual(["A", unavailable, "B"]);
  expect([batches, lose.mock.calls]).toEqual([["a-b"], []]);
  expect(query.mock.lastCall![0]).toMatch(/= \$2 UNION ALL SELECT 2 AS number, .* FROM ONLY t WHERE "id" = \$3$/);
});

test.each([
  ["a commit that queries do not see", begin(10)],
  ["new columns", relation],
  ["a key that the log lacks", insert(unavailable)],
])("a batch ends before %s", async (_, message) => {
  const { batches, fetch } = open([insert("b"), message, insert("c")]);
  await fetch("a");
  expect(batches).toEqual(["ab"]);
});

test("a batch has at most 100 rows", async () => {
  const { batches, fetch } = open(Array.from({ length: 150 }, () => insert("b")));
  await fetch("a");
  expect(batches[0]).toHaveLength(100);
});

test.each([
  ["b", 6],
  ["c", 5],
])("a value is not used for another change: %s in %d", async (key, xid) => {
  const { batches, fetch } = open([insert("b")]);
  await fetch("a");
  await fetch(key, xid);
  expect(batches).toEqual(["ab", key]);
});

test("values that cannot be read give a notice, unless the table is gone or the failure passes", async () => {
  const { fetch, lose, query } = open([insert("-")], "t");
  for (const key of ["a", "-", unavailable] as const) await fetch(key);
  query.mockResolvedValueOnce([]).mockRejectedValueOnce(new RetriableError("away"));
  expect(await fetch("a")).toBe(unavailable);
  await expect(fetch("a")).rejects.toThrow("away");
  expect(lose.mock.calls.map(([{ text }]) => text)).toEqual([
    expect.stringMatching(/generated values in g.*row-level security/),
    expect.stringContaining("the row's key"),
  ]);
});
