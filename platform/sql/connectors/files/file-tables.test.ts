// Tests tables of files through SQL: overwriting, partitions, headers, compression, metadata and Parquet.
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { optionsTable } from "../../api/stream/sources.ts";
import { endOfInput, rowKinds } from "../../operators/index.ts";
import { withEngine } from "../test-support/with-engine.ts";
import { FileSink, type FileWriting } from "./file-sink.ts";
import { fileTable } from "./file-table.ts";

const files = (path: string, format: string, more = ""): string =>
  `WITH ('connector' = 'filesystem', 'path' = '${path}', 'format' = '${format}'${more})`;
const visibleIn = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => !name.startsWith("."))
    .sort();

test("INSERT OVERWRITE replaces the partitions that it writes, and leaves all as it was if it fails", () =>
  withEngine(async ({ folder, run }) => {
    const all = async () => (await run("SELECT p, id FROM t")).map((row) => row.join(""));
    await run(
      `CREATE TABLE t (id INT, p STRING) PARTITIONED BY (p) ${files(folder, "csv")}`,
      "INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')",
    );
    await run("INSERT OVERWRITE t SELECT id + 10, p FROM t WHERE p = 'a'");
    expect(await all()).toEqual(["a11", "b2", "c3"]);
    await expect(run("INSERT OVERWRITE t SELECT 1 / (id - 3), p FROM t")).rejects.toThrow(/zero/i);
    await run("INSERT OVERWRITE t PARTITION (p = 'b') SELECT id FROM t WHERE id < 0");
    expect(await all()).toEqual(["a11", "c3"]);
    await run("CREATE TABLE endless (id INT, p STRING) WITH ('connector' = 'datagen')");
    await expect(run("INSERT OVERWRITE t SELECT * FROM endless")).rejects.toThrow("has no end");
  }));

function sinkIn(
  path: string,
  options: Record<string, string>,
  partitionKeys: string[],
  more: Partial<FileWriting> = {},
): FileSink {
  const connected = optionsTable("t", { path, format: "raw", ...options });
  const table = fileTable({ ...connected, table: { ...connected.table, partitionKeys } });
  const writer = { write: (_kind: unknown, [value]: readonly unknown[]) => Buffer.from(String(value)) };
  return new FileSink(
    table,
    { writer, columns: [0], partitionOf: (row) => row.slice(1) as string[], ...more },
    "part",
    () => 0,
  );
}

test("many lines keep their order, their line breaks and their partitions", () =>
  withEngine(async ({ folder }) => {
    const rows = Array.from({ length: 1400 }, (_, at) => [at % 7 === 0 ? "" : at, at % 5 === 0 ? "a" : "b"]);
    const sink = sinkIn(folder, {}, ["p"]);
    await sink.open(null);
    for (const [at, row] of rows.entries()) {
      sink.onRow(rowKinds.insert, row);
      if (at === 700) await sink.prepare();
    }
    sink.onWatermark(endOfInput);
    await sink.prepare();
    await sink.commit();
    await sink.close();
    for (const partition of ["a", "b"]) {
      const path = join(folder, `p=${partition}`);
      const lines = rows.filter((row) => row[1] === partition).map(([value]) => `${value}\n`);
      expect(visibleIn(path).map((name) => readFileSync(join(path, name), "utf8"))).toEqual([lines.join("")]);
    }
  }));

test("an overwriting sink shows its files only at the end, also over restarts", () =>
  withEngine(async ({ folder }) => {
    writeFileSync(join(folder, "old"), "0\n");
    const step = async (from: Uint8Array | null, value: number, isLast: boolean, commits: boolean) => {
      const sink = sinkIn(folder, { "sink.rolling-policy.file-size": "1" }, [], { overwrites: { always: [] } });
      await sink.open(from);
      sink.onRow(rowKinds.insert, [value]);
      if (isLast) sink.onWatermark(endOfInput);
      const checkpoint = await sink.prepare();
      if (commits) await sink.commit();
      await sink.close();
      return checkpoint;
    };
    const last = await step(await step(null, 1, false, true), 2, true, false);
    expect(visibleIn(folder)).toEqual(["old"]);
    await step(last, 3, true, true);
    expect(
      readdirSync(folder)
        .sort()
        .map((name) => readFileSync(join(folder, name), "utf8")),
    ).toEqual(["1\n", "2\n"]);
  }));

test("a partition gets its success file, after its rows, when the watermark has passed its time and the delay", () =>
  withEngine(async ({ folder }) => {
    const options = {
      "sink.partition-commit.policy.kind": "success-file",
      "sink.partition-commit.trigger": "partition-time",
      "sink.partition-commit.delay": "1 h",
      "sink.partition-commit.watermark-time-zone": "Asia/Tokyo",
      "partition.time-extractor.timestamp-pattern": "$day $hour:00:00",
    };
    let checkpoint: Uint8Array | null = null;
    const seen: string[][] = [];
    for (const watermark of [0, 0, 1].map((ms) => Date.UTC(2026, 0, 31, 2) + ms)) {
      const sink = sinkIn(folder, options, ["day", "hour"]);
      await sink.open(checkpoint);
      if (checkpoint === null) sink.onRow(rowKinds.insert, [1, "2026-01-31", "10"]);
      sink.onWatermark(watermark);
      checkpoint = await sink.prepare();
      await sink.commit().finally(() => sink.close());
      seen.push(visibleIn(join(folder, "day=2026-01-31", "hour=10")));
    }
    expect(seen).toEqual([[], [], ["_SUCCESS", "part-0"]]);
  }));

test("a CSV file is written with a header and gzip, and is read with the file's metadata", () =>
  withEngine(async ({ folder, run }) => {
    const metadata = "f STRING METADATA FROM 'file.name' VIRTUAL, n INT METADATA FROM 'file.size' VIRTUAL";
    await run(
      `CREATE TABLE t (s STRING, ${metadata}) ${files(folder, "csv", ", 'csv.header' = 'true', 'sink.compression' = 'gzip', 'csv.escape-character' = '\\'")}`,
    );
    await run("INSERT INTO t VALUES ('a\\b'), ('')");
    const [name] = visibleIn(folder);
    expect(gunzipSync(readFileSync(join(folder, name!))).toString()).toBe('s\n"a\\\\b"\n""\n');
    const { size } = statSync(join(folder, name!));
    expect(await run("SELECT n, s, f FROM t")).toEqual([
      [size, "a\\b", name],
      [size, "", name],
    ]);
  }));

const parquetColumns = `id BIGINT, d DECIMAL(38, 2), ts TIMESTAMP(6), born DATE, s STRING, tags ARRAY<STRING>,
  m MAP<INT, DECIMAL(5, 1)>, r ROW<x INT, l ARRAY<ROW<y BOOLEAN>>>`;
const parquetRows = [
  [
    2n ** 63n - 1n,
    -(10n ** 38n - 1n),
    1_769_860_800_123_456,
    20_484,
    "é𝄞",
    ["a", null],
    { keys: [2, 1], values: [15, null] },
    [1, [[true], null]],
  ],
  [null, null, null, null, null, null, null, null],
  [-1, 5, -1, -1, "", [], { keys: [], values: [] }, [null, []]],
];

test.each(["zstd", "int96"])(
  "Parquet from pyarrow (%s) is read exactly, and is the same after it was written again",
  (name) =>
    withEngine(async ({ folder, run }) => {
      const sample = join(import.meta.dirname, "testdata", `${name}.parquet`);
      await run(
        `CREATE TABLE a (${parquetColumns}) ${files(sample, "parquet")}`,
        `CREATE TABLE b (${parquetColumns}) ${files(folder, "parquet")}`,
      );
      expect(await run("SELECT * FROM a")).toEqual(parquetRows);
      expect(await run("INSERT INTO b SELECT * FROM a", "SELECT * FROM b")).toEqual(parquetRows);
      expect(await run("SELECT 1 FROM b")).toHaveLength(3);
      await run(`CREATE TABLE c (id INT, d DECIMAL(38, 1), born BIGINT) ${files(sample, "parquet")}`);
      await expect(run("SELECT id FROM c")).rejects.toThrow(
        "id is 9223372036854775807 in a row, which does not fit INT",
      );
      await expect(run("SELECT d FROM c")).rejects.toThrow("cannot be read as DECIMAL(38, 1)");
      await expect(run("SELECT born FROM c")).rejects.toThrow("born is DATE, which cannot be read as BIGINT");
    }),
);

test("a table without partitions gets its success file at the end, and a raw file keeps its empty lines", () =>
  withEngine(async ({ folder, run }) => {
    mkdirSync(join(folder, "t"));
    await run(
      `CREATE TABLE t (s STRING) ${files(join(folder, "t"), "raw", ", 'sink.partition-commit.policy.kind' = 'success-file'")}`,
    );
    expect(await run("INSERT INTO t VALUES ('a'), (''), ('b')", "SELECT s FROM t")).toEqual([["a"], [""], ["b"]]);
    expect(existsSync(join(folder, "t", "_SUCCESS"))).toBe(true);
  }));

const faker = (columns: string, expressions: Record<string, string>, more = ""): string => {
  const options = Object.entries(expressions).map(
    ([name, text]) => `'fields.${name}.expression' = '${text.replaceAll("'", "''")}'`,
  );
  return `(${columns}) WITH ('connector' = 'faker', 'number-of-rows' = '200', ${options.join(", ")}${more})`;
};

test("faker makes rows by the expressions of flink-faker, and answers lookups", () =>
  withEngine(async ({ run }) => {
    const expressions = {
      n: "#{number.numberBetween '1','4'}",
      s: "#{regexify '(GET|PUT){1} /[a-c]{2}\\.x'} #{Options.option 'a','b')} #{numerify '##'} #{Name.first_name}",
      d: "#{Number.randomDouble '2','1','2'}",
      ts: "#{date.past '15','5','DAYS'}",
      a: "#{harry_potter.spells}",
      "r.x": "#{json 'k','#{bothify ''?#''}'}",
    };
    const columns =
      "n INT, s STRING, d DECIMAL(3, 2), ts TIMESTAMP(3), a ARRAY<STRING>, r ROW<x STRING>, p AS PROCTIME()";
    const before = Date.now();
    const rows = await run(
      `CREATE TABLE f ${faker(columns, expressions, ", 'fields.a.length' = '2'")}`,
      "SELECT n, s, d, ts, a, r FROM f",
    );
    const within = (least: number, most: number) =>
      expect.toSatisfy((value: number) => value >= least && value <= most);
    const row = [
      within(1, 3),
      expect.stringMatching(/^(GET|PUT) \/[a-c]{2}\.x [ab] \d\d \S/),
      within(100, 200),
      within(before - 15 * 86_400_000, Date.now() - 5 * 86_400_000),
      [expect.any(String), expect.any(String)],
      [expect.stringMatching(/^\{"k": "[a-z]\d"\}$/)],
    ];
    expect(rows).toEqual(Array.from({ length: 200 }, () => row));
    expect(new Set(rows.map(([n]) => n)).size).toBe(3);
    const joined = await run("SELECT f.n + 10 - g.n FROM f JOIN f FOR SYSTEM_TIME AS OF f.p AS g ON g.n = f.n + 10");
    expect(
      await run("SELECT v.n - g.n FROM (VALUES (7)) AS v(n) JOIN f FOR SYSTEM_TIME AS OF p AS g ON g.n = v.n"),
    ).toEqual([[0]]);
    expect(joined).toEqual(Array.from({ length: 200 }, () => [0]));
  }));

test.each([
  ["#{Name.constructor}", "it is unknown. Known are name.firstname"],
  ["#{process.exit '1'}", "it is unknown"],
  ["#{Name.firstName", "is not of the form"],
  ["#{regexify '(a{1000}){1000}'}", "at most 100000 characters"],
  ["#{regexify '(?=a)'}", "cannot use the pattern"],
  ["#{Name.firstName}", "which is not INT"],
])("faker refuses %s", (n, message) =>
  withEngine(({ run }) =>
    expect(run(`CREATE TABLE f ${faker("n INT", { n })}`, "SELECT n FROM f")).rejects.toThrow(message),
  ),
);

// The expected values are Java's. Flink differs where it ignores the text's zone, or the hour of `hh` without `a`.
test("patterns of dates with time zones, without separators, and with AM and PM", () =>
  withEngine(async ({ run }) => {
    const ms = Date.UTC(2026, 1, 13, 15, 31, 30);
    const cases: [string, unknown][] = [
      ["TO_TIMESTAMP('20260213153130123', 'yyyyMMddHHmmssSSS')", ms + 123],
      ["TO_TIMESTAMP('13/Feb/2026:15:31:30 -0700', 'dd/MMM/yyyy:HH:mm:ss Z')", ms],
      ["TO_TIMESTAMP('2026/02/13 03:31:30', 'yyyy/MM/dd hh:mm:ss')", ms - 12 * 3_600_000],
      ["TO_TIMESTAMP_LTZ('2026-02-13T21:01:30+05:30', 'yyyy-MM-dd''T''HH:mm:ssxxx')", ms],
      ["TO_TIMESTAMP_LTZ('2026-02-13 07:31:30 PST', 'yyyy-MM-dd HH:mm:ss z', 'Asia/Tokyo')", ms],
      ["TO_TIMESTAMP_LTZ('2026-02-13 16:31:30 Europe/Paris', 'yyyy-MM-dd HH:mm:ss VV')", ms],
      ["UNIX_TIMESTAMP('2026-02-14 00:31:30 AM', 'yyyy-MM-dd HH:mm:ss a')", ms / 1000],
      ["UNIX_TIMESTAMP('2026-02-13 23:31:30 PM +0800', 'yyyy-MM-dd HH:mm:ss a Z')", ms / 1000],
      [`FROM_UNIXTIME(${ms / 1000}, 'HH:mm''h''XX Z')`, "00:31h+0900 +0900"],
      [`DATE_FORMAT(TO_TIMESTAMP_LTZ(${ms}, 3), 'HH X xxx O VV')`, "00 +09 +09:00 GMT+9 Asia/Tokyo"],
      [`TIMESTAMPDIFF(HOUR, TO_TIMESTAMP_LTZ(${ms}, 3), TIMESTAMP '2026-02-14 02:31:30')`, 2],
      ["CAST(DATE '9999-12-31' + INTERVAL '1' DAY AS STRING)", "+10000-01-01"],
    ];
    const rows = await run(
      "SET 'table.local-time-zone' = 'Asia/Tokyo'",
      `SELECT ${cases.map(([call]) => call).join(", ")}`,
    );
    expect(rows).toEqual([cases.map(([, value]) => value)]);
  }));

test("partition values and columns that are awkward as names of folders come back as they were", () =>
  withEngine(async ({ folder, run }) => {
    const values = ["us", "US", "<18", "a", "a.", "a ", "..", "\u00e9", "e\u0301"];
    await run(
      `CREATE TABLE t (id INT, \`Km/h\` STRING) PARTITIONED BY (\`Km/h\`) ${files(folder, "csv")}`,
      `INSERT INTO t VALUES ${values.map((value, id) => `(${id}, '${value}')`).join()}`,
    );
    await run("INSERT OVERWRITE t VALUES (1, 'US')");
    expect((await run("SELECT * FROM t")).map(String).sort()).toEqual(values.map((value, id) => `${id},${value}`));
  }));
