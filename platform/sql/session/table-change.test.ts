// Which edits of a script let the table of a CREATE TABLE … AS keep its state.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { int } from "../functions/user/data-types.ts";
import { scalarFunction } from "../functions/user/functions.ts";
import { changedScript, readJobScript } from "../jobs/stored-script.ts";
import { parseScript, splitScript } from "../syntax/index.ts";
import { changeOf } from "./table-change.ts";
import { plainEngine } from "./test-support/plain-engine.ts";

const script = `SET 'table.exec.state.ttl' = '2 d';
CREATE TABLE scans (depot STRING, grams INT) WITH ('connector' = 'kafka', 'topic' = 'scans', 'format' = 'json');
CREATE VIEW heavy AS SELECT depot, grams FROM scans WHERE grams > 1;
CREATE TABLE totals (PRIMARY KEY (depot) NOT ENFORCED)
  WITH ('connector' = 'upsert-kafka', 'topic' = 'totals', 'key.format' = 'json', 'value.format' = 'json')
  AS SELECT depot, SUM(grams) AS grams FROM heavy GROUP BY depot`;

async function planned(text: string) {
  const engine = plainEngine({ cluster: { "bootstrap.servers": "127.0.0.1:1" } });
  const start = vi.spyOn(engine.jobs, "start").mockReturnValue({ id: "job" } as never);
  const runner = engine.openSession();
  for (const part of splitScript(text)) runner.run(parseScript(part.text)[0]!);
  const connectors = { of: () => ({ abilities: () => ({ sends: [0] }) }) };
  return { job: start.mock.lastCall![0], ports: { session: runner.session, connectors } as never };
}

async function change(before: string, after: string): Promise<string> {
  const { job, ports } = await planned(after);
  const { action, reason } = changeOf((await planned(before)).job, job, ports);
  return reason ?? action;
}

test.each([
  ["", "", "unchanged"],
  ["SET", "SET 'execution.checkpointing.interval' = '1 s'; SET", "retime"],
  ["SELECT depot, SUM", "select /* all */ depot,\n SUM", "replace"],
  ["(depot STRING,", "(note STRING, depot STRING,", "replace"],
  ["'format' = 'json'", "'format' = 'json', 'properties.fetch.max.bytes' = '9999'", "replace"],
  ["grams INT)", "grams INT, seen AS PROCTIME())", "replace"],
  ["grams INT)", "kilos INT, grams AS kilos * 1000)", "the definition of scans"],
  ["'2 d'", "'1 d'", "replace"],
  ["'2 d'", "'3 d'", "may have removed state"],
  ["SET", "SET 'table.exec.sink.not-null-enforcer' = 'DROP'; SET", "not-null-enforcer' has changed"],
  ["grams > 1", "grams > 2", "its query has changed"],
  ["SUM(grams)", "MAX(grams)", "its query has changed"],
  ["'topic' = 'scans'", "'topic' = 'other'", "the definition of scans"],
  ["'format' = 'json'", "'format' = 'json', 'json.ignore-parse-errors' = 'true'", "the definition of scans"],
  ["grams INT)", "grams BIGINT)", "its columns have changed"],
])("%j becomes %j: %s", async (old, wanted, outcome) => {
  expect(await change(script, script.replace(old, wanted))).toContain(outcome);
});

test("in a format without names, an unread column counts", async () => {
  const csv = script.replace("'format' = 'json'", "'format' = 'csv'");
  expect(await change(csv, csv.replace("(depot STRING,", "(note STRING, depot STRING,"))).toContain("of scans");
});

test("a watermark counts only if results wait for it", async () => {
  const timed = script.replace(
    "grams INT)",
    "grams INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)",
  );
  const windowed = timed.replace(
    "FROM heavy GROUP BY depot",
    "FROM TABLE(TUMBLE(TABLE scans, DESCRIPTOR(ts), INTERVAL '1' HOUR)) GROUP BY depot, window_start, window_end",
  );
  const later = (text: string) => change(text, text.replace("'1' SECOND", "'9' SECOND"));
  expect([await later(timed), await later(windowed)]).toEqual(["replace", expect.stringContaining("of scans")]);
});

test("only the fields of a row that the query reads count", async () => {
  const nested = script
    .replace("grams INT)", "box ROW<grams INT>)")
    .replace("grams FROM scans WHERE grams > 1", "box.grams AS grams FROM scans");
  expect(await change(nested, nested.replace("ROW<", "ROW<colour STRING, "))).not.toContain("the definition of scans");
});

test("the stored script has the address that each table has taken from the session", async () => {
  const { statements } = readJobScript((await planned(script)).job.script);
  const tables = statements.flatMap((text) => parseScript(text)).filter((each) => each.kind === "createTable");
  expect(tables.map(({ options }) => options.get("properties.bootstrap.servers"))).toEqual([
    "127.0.0.1:1",
    "127.0.0.1:1",
  ]);
});

test("a changed file of a function is a changed query, and must have been loaded", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-function-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "same.cjs");
  const same = scalarFunction({ takes: [int], returns: int, call: (grams) => grams });
  vi.stubGlobal("sameFunction", same);
  onTestFinished(() => void vi.unstubAllGlobals());
  writeFileSync(path, "exports.same = sameFunction;");
  const { job, ports } = await planned(
    `CREATE FUNCTION same AS '${path}#same'; ${script.replace("SUM(grams)", "SUM(same(grams))")}`,
  );
  const storedWith = (functionFiles?: Record<string, string>) =>
    changeOf({ ...job, script: changedScript(job.script, { functionFiles }) }, job, ports).action;
  expect([storedWith(), storedWith({ [path]: "older" })]).toEqual(["unchanged", "recompute"]);
  expect(changeOf(job, job, ports).action).toBe("unchanged");
  writeFileSync(path, "exports.same = null;");
  expect(() => changeOf(job, job, ports)).toThrow("Restart the process");
});
