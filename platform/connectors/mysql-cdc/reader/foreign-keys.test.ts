// The warning about cascading foreign keys follows the migrations.
import { expect, test, vi } from "vitest";
import { ServerError } from "../protocol/errors.ts";
import { Catalog } from "../tables/catalog.ts";
import { effectsIn, mariadbFacts } from "../test-support/statements.ts";
import { CascadeWatch } from "./foreign-keys.ts";

const key = "FOREIGN KEY (id) REFERENCES u (id) ON DELETE CASCADE";
/** For each table, what the server shows of it, or the number of its error. */
type Shown = Record<string, string | number>;

async function watching(first: Shown, facts = mariadbFacts) {
  let shown = first;
  const query = vi.fn(async (sql: string) => {
    if (!sql.startsWith("SHOW")) return Object.keys(shown).map((name) => ["shop", name]);
    const answer = shown[sql.at(-2)!] ?? 1146;
    if (typeof answer === "number") throw new ServerError(answer, "", "refused");
    return [["", answer]];
  });
  const catalog = new Catalog();
  effectsIn(catalog, "CREATE TABLE a (id int)");
  const set = vi.fn();
  const onCascades = vi.fn();
  const watch = new CascadeWatch({
    server: { query },
    facts,
    choice: { has: ({ name }) => name !== "x" },
    watch: { onCascades },
    notices: { set },
  });
  await watch.begin({ query });
  const migrate = async (sql: string, next: Shown) => {
    shown = next;
    await watch.onStatement(effectsIn(catalog, sql));
    return onCascades.mock.lastCall;
  };
  return { migrate, query, warning: () => set.mock.lastCall![1] };
}

test("only the rules of chosen tables count, and no comments", async () => {
  const { warning } = await watching({ d: "ON UPDATE SET NULL", a: key, b: `COMMENT '${key}'`, c: 1142, x: key });
  expect(warning()).toContain("changes in shop.a, shop.d. Let");
  await expect(watching({ a: 1205 })).rejects.toThrow("refused");
});

test("a key is followed from its creation through a rename to its end", async () => {
  const { migrate, query, warning } = await watching({});
  for (const sql of ["ALTER TABLE a ADD n int", "TRUNCATE a", `CREATE TABLE x (id int, ${key})`])
    await migrate(sql, {});
  expect(query).toHaveBeenCalledOnce();
  expect(await migrate(`ALTER TABLE a ADD ${key}`, { a: key })).toEqual([["shop.a"], ["shop.a"]]);
  expect(await migrate("RENAME TABLE a TO b", { b: key })).toEqual([["shop.b"], []]);
  expect(warning()).toContain("shop.b");
  expect(await migrate("ALTER TABLE b DROP FOREIGN KEY k", { b: "" })).toEqual([[], []]);
  expect(warning()).toBeNull();
  expect(await migrate(`ALTER TABLE b ADD ${key}`, { b: "" })).toEqual([[], ["shop.b"]]);
  expect(await migrate(`CREATE TABLE c (id int, ${key})`, { c: 1142 })).toEqual([["shop.c"], ["shop.c"]]);
});

test.each([
  [90_600, "OFF", false],
  [90_600, "ON", true],
  [90_500, "OFF", true],
])("MySQL %i with native keys %s needs the warning: %s", async (version, native, isNeeded) => {
  const variables = new Map([["innodb_native_foreign_keys", native]]);
  const { migrate, warning } = await watching({ b: key }, { ...mariadbFacts, isMariadb: false, version, variables });
  await migrate(`ALTER TABLE a ADD ${key}`, { a: key });
  expect(warning() !== null).toBe(isNeeded);
});
