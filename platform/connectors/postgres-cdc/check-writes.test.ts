// What the check announces, and what it advises on managed servers, whose roles are imitated.
import { expect, test, vi } from "vitest";
import { TableChoice } from "../cdc/index.ts";
import type { TableFacts } from "./catalog/tables.ts";
import { acceptsGuard, settingAdvice, standingOf } from "./check-providers.ts";
import { migrationFindings, readyFindings, refusalFindings } from "./check-writes.ts";

const table = (name: string, identity = "d") => ({ namespace: "s", name, identity }) as TableFacts;

test("each table that would refuse writes is named once", () => {
  const keyless = { ...table("p"), root: 1, reason: "identity" } as const;
  const virtual = { ...table("v"), root: 3, reason: "virtual" } as const;
  expect(refusalFindings([keyless, { ...keyless, root: 2 }, virtual])).toMatchObject([
    { level: "problem", sql: ['ALTER TABLE "s"."p" REPLICA IDENTITY FULL;'] },
    { level: "problem", nextStep: expect.stringContaining("s.v has a virtual") },
  ]);
  expect(refusalFindings([virtual])).toHaveLength(1);
});

test.each([
  ["trigger", 180_000, "d", "ok", /event trigger/],
  ["trigger", 180_000, "i", "warning", /s.t fail while DROP INDEX CONCURRENTLY/],
  ["poll", 180_000, "d", "warning", /generated column.*about a second/],
  ["off", 170_000, "d", "warning", /NOTHING, or adds.*an administrator/],
] as const)("the migrations that make writes fail are announced: %s %d %s", (mode, version, identity, level, text) => {
  expect(migrationFindings(mode, version, [table("t", identity)])).toMatchObject([
    { level, text: expect.stringMatching(text) },
  ]);
});

test("the tables that a ready publication lacks are left out, unless the user has asked for them", () => {
  expect(readyFindings("own", [], true)).toMatchObject([{ level: "ok" }]);
  expect(readyFindings("own", [table("a")], true)[1]!.level).toBe("problem");
  const tables = ["a+b", "c, ü", "aab"].map((name) => table(name));
  const { level, sourceOptions } = readyFindings("own", tables.slice(0, 2), false)[1]!;
  const choice = new TableChoice({ config: sourceOptions!, namespaceWord: "schema", isBuiltIn: () => false });
  expect(sourceOptions!["table.exclude.list"]).toMatch(/^\(\?<unpublished>/);
  expect([level, ...tables.map((each) => choice.has(each))]).toEqual(["warning", false, false, true]);
});

test.each([
  [{}, { name: "other", super: "t" }, false, false, "ALTER SYSTEM"],
  [{ super: "t" }, { name: "other" }, true, true, "ALTER SYSTEM"],
  [{}, { name: "rds_replication", member: "t" }, true, false, "rds.logical_replication"],
  [{}, { name: "cloudsqlsuperuser", member: "t" }, false, true, "cloudsql.logical_decoding"],
  [{ replicates: "t" }, { name: "azure_pg_admin", member: "f" }, true, false, "Azure server parameters"],
])(
  "the roles tell the provider and the user's rights: %#",
  async (user, role, mayReplicate, mayCreateTriggers, advice) => {
    const query = vi.fn().mockResolvedValue([role, { name: "user", own: "t", ...user }]);
    const { provider, ...rights } = await standingOf({ query });
    expect(rights).toEqual({ mayReplicate, mayCreateTriggers });
    expect(JSON.stringify(settingAdvice(provider, "wal_level = logical", provider?.logical))).toContain(advice);
  },
);

test.each([
  [null, true],
  ["SQLSTATE 42501", false],
  ["SQLSTATE 53100", "Error: SQLSTATE 53100"],
])("the triggers are tried and rolled back: %s", async (failure, expected) => {
  const query = vi.fn().mockImplementation(async (sql: string) => {
    if (failure !== null && sql.includes("CREATE EVENT TRIGGER")) throw new Error(failure);
  });
  expect(await acceptsGuard({ query, version: 150_000, pid: "7" }).catch(String)).toBe(expected);
  expect(query.mock.calls.flat()).toEqual(["BEGIN", expect.any(String), "ROLLBACK"]);
});

test("no suggested statement publishes a table that would then refuse writes", () => {
  const tables = ["v", "a", "b"].map((name, oid) => ({ ...table(name), oid }));
  const refusing = [{ ...table("v"), root: 0, reason: "virtual" } as const];
  expect(readyFindings("own", tables, true, refusing)[1]).toMatchObject({
    sql: ['ALTER PUBLICATION "own" ADD TABLE ONLY "s"."a", ONLY "s"."b";'],
    nextStep: expect.stringContaining("s.v has a virtual"),
  });
  expect(readyFindings("own", tables.slice(0, 1), true, refusing)[1]!.sql).toEqual([]);
});

test.each([
  ["identity", "virtual", /primary key.*has a virtual/],
  ["identity", "stored", /primary key.*publish_generated_columns/],
  ["filter", "list", /without the filter.*column list/],
] as const)("a full identity is not advised where it makes updates fail: %s, %s", (reason, ifFull, advice) => {
  const findings = refusalFindings([{ ...table("t"), root: 1, reason, ifFull }]);
  expect(findings).toMatchObject([{ nextStep: expect.stringMatching(advice) }]);
  expect(JSON.stringify(findings)).not.toContain("FULL;");
});
