// Tests tables in Avro container files, with files that Flink has written (testing/golden/sql/avro-files.jsonl).
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { SqlEngine, type StatementRunner } from "../../session/index.ts";
import type { Value } from "../../values/value.ts";
import { avroEncoding, avroReading } from "./avro-files.ts";

interface Recorded {
  readonly codec: string;
  readonly columns: string;
  readonly files: readonly string[];
  readonly json: readonly string[];
}

const recorded = goldenObjects<Recorded>("sql/avro-files.jsonl");
let folder: string;
let engine: SqlEngine;
let runner: StatementRunner;
let tableCount = 0;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "sql-avro-files-"));
  const system = { disk: new FileDisk(), clock: systemClock, timers: systemTimers, random: systemRandom };
  engine = new SqlEngine({ ...system, ofConnect: [], directory: null, logger: silentLogger, print() {} });
  runner = engine.openRunner(new Map([["restart-strategy.type", "none"]]));
});

afterAll(async () => {
  await runner.close();
  await engine.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Creates a table whose folder has these files, and returns its name, which is also that of the folder. */
async function tableOf(columns: string, options: string, files: readonly Buffer[] = []): Promise<string> {
  const name = `t${tableCount++}`;
  const path = join(folder, name);
  mkdirSync(path);
  for (const [index, bytes] of files.entries()) writeFileSync(join(path, `part-${index}`), bytes);
  await runner.execute(
    `CREATE TABLE ${name} (${columns}) WITH ('connector' = 'filesystem', 'path' = '${path}', ${options})`,
  );
  return name;
}

/** Copies a table into a new one, and returns the files of that. */
async function copied(table: string, columns: string, options: string): Promise<Buffer[]> {
  const copy = await tableOf(columns, options);
  const { jobId } = await runner.execute(`INSERT INTO ${copy} SELECT * FROM ${table}`);
  await engine.jobs.find(jobId!)!.done;
  return readdirSync(join(folder, copy)).map((name) => readFileSync(join(folder, copy, name)));
}

const avro = "'format' = 'avro'";
const filesOf = ({ files }: Recorded): Buffer[] => files.map((file) => Buffer.from(file, "base64"));

async function jsonOf(columns: string, files: readonly Buffer[]): Promise<string[]> {
  const lines = await copied(await tableOf(columns, avro, files), columns, "'format' = 'json'");
  return Buffer.concat(lines).toString().trim().split("\n").sort();
}

describe.skipIf(missingGolden("sql/avro-files.jsonl"))("Flink's Avro files", () => {
  test.each(recorded)("with the codec $codec are read, and written again", async (table) => {
    const { codec, columns, json } = table;
    expect(await jsonOf(columns, filesOf(table))).toEqual(json);
    const own = await copied(
      await tableOf(columns, avro, filesOf(table)),
      columns,
      `${avro}, 'avro.codec' = '${codec}'`,
    );
    expect(own[0]!.toString("latin1")).toMatch(new RegExp(`avro\\.codec.${codec}`, "s"));
    expect(await jsonOf(columns, own)).toEqual(json);
  });

  test("are read by the names of the columns, and a column that they lack is NULL", async () => {
    expect(await jsonOf("name STRING, added INT, id BIGINT", filesOf(recorded[0]!))).toEqual([
      '{"name":"Zoë","added":null,"id":1}',
      '{"name":null,"added":null,"id":2}',
    ]);
  });

  test.each([
    ["placed TIMESTAMP(6)", "has millis in placed, but the column has micros"],
    ["price DECIMAL(10, 3)", "has decimals of scale 2 in price, but the column has decimals of scale 3"],
    ["name INT", "string was written"],
  ])("are refused for the column %s", async (column, message) => {
    await expect(jsonOf(column, filesOf(recorded[0]!))).rejects.toThrow(message);
  });

  test("are refused if they are damaged", async () => {
    const file = filesOf(recorded.find(({ codec }) => codec === "snappy")!)[0]!;
    await expect(jsonOf("id INT", [file.subarray(0, -1)])).rejects.toThrow("part-0: ends too early");
    await expect(jsonOf("id INT", [file.subarray(1)])).rejects.toThrow("is not an Avro container file");
    // The checksum of the last block ends just before the marker of 16 bytes.
    file[file.length - 17]! ^= 1;
    await expect(jsonOf("id INT", [file])).rejects.toThrow("a block does not have its checksum");
  });
});

test("a restarted job goes on after any block of a file", async () => {
  const columns = [{ name: "id", type: { kind: "INT", nullable: false } }] as const;
  const table = { columns, options: new Map(), topic: null, isKey: false, timeZone: "UTC", dropped() {} };
  const file = join(folder, "blocks");
  const encode = avroEncoding(table)(file);
  // Avro writes a small integer as one byte with twice its value.
  for (const id of [1, 2, 3])
    writeFileSync(file, Buffer.concat(await encode([Buffer.of(2 * id)], false)), { flag: "a" });
  const read = async (start: number) => {
    const found: { readonly id: Value; readonly end: number }[] = [];
    for await (const { end, rows } of avroReading(table, [0])(file, start))
      rows((_kind, [id]) => found.push({ id: id!, end }));
    return found;
  };
  const all = await read(0);
  expect(all.map(({ id }) => id)).toEqual([1, 2, 3]);
  for (const [index, { end }] of all.entries()) expect(await read(end)).toEqual(all.slice(index + 1));
});
