// Runs the recorded workload on PostgreSQL, and compares our records with Debezium's.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { differences, goldenRecords, type ShownRecord, shownRecords } from "../../commands/compat/cdc/shown-records.ts";
import { runWorkload } from "../../commands/compat/cdc/workload.ts";
import { databasePassword, postgresqlProgram, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { startKilledBroker } from "../../commands/compat/connect/killed-servers.ts";
import { mustRun } from "../../commands/compat/runner/process.ts";
import { goldenLines } from "../../golden/index.ts";

type Fields = Record<string, unknown>;

/**
 * Leaves out values that Debezium itself writes in two different ways: old dates and amounts of money in its snapshot differ from those in the changes that it
 * reads from the write-ahead log.
 */
function comparable(record: ShownRecord): ShownRecord {
  const value = record.value as (Fields & { after?: Fields; source?: Fields }) | null;
  const isSnapshot = value?.source?.snapshot !== "false";
  const without = (...names: string[]): ShownRecord => {
    const after = Object.fromEntries(Object.entries(value!.after!).filter(([name]) => !names.includes(name)));
    return { ...record, value: { ...value, after } };
  };
  if (record.topic.endsWith(".public.numbers")) {
    // Java writes some 32-bit floating-point numbers with one digit more, so round these numbers before the comparison.
    const f4 = value!.after!.f4 === null ? null : Math.fround(Number(value!.after!.f4));
    return { ...record, value: { ...value, after: { ...value!.after, f4, ...(isSnapshot ? { cash: null } : {}) } } };
  }
  if (record.topic.endsWith(".public.times")) {
    const id = Number(value!.after!.id) % 100;
    // Debezium's snapshot uses the Julian calendar for old dates, so these columns are not compared.
    if (isSnapshot && (id === 3 || id === 7)) return without("d", "ts", "ts0", "ts3", "tz", "tz3");
    // The dates in this row are infinite, so they are not compared. Debezium writes a meaningless number for them. In Connect's own types, this number stands
    // for a date that is too far away for JavaScript's Date.
    if (id === 6) return record.topic.startsWith("pgtext") ? without("d", "ts", "ts0", "ts3") : without("d");
  }
  // `data_collections` lists what a transaction has written to. For logical decoding messages, Debezium's list has the text of a Java object instead of a name.
  // The name `message` replaces it here.
  if (record.topic === "pgtext.transaction" && value?.data_collections)
    return {
      ...record,
      value: {
        ...value,
        data_collections: (value.data_collections as Fields[]).map((each) =>
          String(each.data_collection).includes("LogicalDecodingMessage")
            ? { ...each, data_collection: "message" }
            : each,
        ),
      },
    };
  return record;
}

describe("change data capture from PostgreSQL", () => {
  // The expected records of `cdc-unwrap` were recorded with Debezium's transforms, those of `cdc-postgres` without them.
  test.each(["cdc-postgres", "cdc-unwrap"])(
    "the workload %s gives Debezium's records",
    { timeout: 600_000 },
    async (name) => {
      const folder = mkdtempSync(join(tmpdir(), "blumfeld-cdc-"));
      try {
        await using broker = await startKilledBroker(folder);
        await using database = await startPostgresql(["wal_level=logical", "timezone=UTC"]);
        const psql = postgresqlProgram("psql");
        const url = `postgresql://postgres:${encodeURIComponent(databasePassword)}@127.0.0.1:${database.port}/postgres`;
        const records = await runWorkload({
          name,
          bootstrap: broker.bootstrap,
          stepTable: "public.step",
          async execute(sql) {
            const file = join(folder, "statements.sql");
            writeFileSync(file, sql);
            await mustRun(psql, ["-X", "-q", "-v", "ON_ERROR_STOP=1", "-f", file, url]);
          },
          login: {
            "database.hostname": "127.0.0.1",
            "database.port": String(database.port),
            "database.user": "postgres",
            "database.password": databasePassword,
            "database.dbname": "postgres",
          },
        });
        const golden = goldenRecords(
          goldenLines(`connect/${name}.records.jsonl`),
          goldenLines(`connect/${name}.schemas.jsonl`),
        );
        // The workload creates a table that a filtered publication lacks. Unlike Debezium, the connector reads its rows.
        const shown = shownRecords(records.filter(({ topic }) => topic !== "pgtext.public.late"));
        expect(differences(shown.map(comparable), golden.map(comparable))).toEqual([]);
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    },
  );
});
