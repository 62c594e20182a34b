// Scripts on which `blum sql check` must agree with Flink: it fails exactly if Flink refuses a statement. Most
// statements are only explained, so that no job starts.

const batch = "SET 'execution.runtime-mode' = 'batch';";
const rows = `CREATE TABLE g (a INT, s STRING, p ROW<x INT>, tags ARRAY<STRING>, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)
  WITH ('connector' = 'datagen', 'number-of-rows' = '1');`;
const cluster = "'topic' = 't', 'properties.bootstrap.servers' = '127.0.0.1:1'";
const topic = (format: string, more = ""): string => `CREATE TABLE k (a INT, s STRING)
  WITH ('connector' = 'kafka', ${cluster}, 'scan.startup.mode' = 'earliest-offset', 'format' = '${format}'${more});`;
const upserts = `CREATE TABLE u (a INT PRIMARY KEY NOT ENFORCED, s STRING)
  WITH ('connector' = 'upsert-kafka', ${cluster}, 'key.format' = 'json', 'value.format' = 'json');`;
const hole = "CREATE TABLE o (a INT, s STRING) WITH ('connector' = 'blackhole');";
const second = "INTERVAL '1' SECOND";

export const movedScripts: readonly string[] = [
  `${upserts} EXPLAIN INSERT INTO u VALUES (1, 'a')`,
  `${upserts} EXPLAIN INSERT INTO u VALUES (1, 'a'), (2, 'b')`,
  `${upserts} EXPLAIN INSERT INTO u SELECT 1, 'a'`,
  `${upserts} EXPLAIN INSERT INTO u VALUES (1, 'a') ON CONFLICT DO DEDUPLICATE`,
  `${upserts} SET 'table.exec.sink.require-on-conflict' = 'false'; EXPLAIN INSERT INTO u VALUES (1, 'a')`,
  `${batch} ${upserts} EXPLAIN INSERT INTO u VALUES (1, 'a')`,
  `${rows} ${upserts} EXPLAIN INSERT INTO u SELECT a, MAX(s) FROM g GROUP BY a`,
  ...[
    "BIGINT",
    "INT",
    "SMALLINT",
    "DOUBLE",
    "FLOAT",
    "BOOLEAN",
    "STRING",
    "VARCHAR(3)",
    "CHAR(3)",
    "DECIMAL(9, 2)",
    "DATE",
  ].map((type) => `${rows} EXPLAIN SELECT JSON_VALUE(s, '$.a' RETURNING ${type}) FROM g`),
  `${rows} CREATE MATERIALIZED TABLE m FRESHNESS = ${second} AS SELECT a FROM g`,
  `${rows} ${hole} INSERT INTO o SELECT a, NULL FROM g`,
  `${rows} ${hole} INSERT INTO o SELECT * FROM (SELECT a, NULL FROM g)`,
  `${rows} ${hole} INSERT INTO o SELECT a, NULL FROM g UNION ALL SELECT a, s FROM g`,
  `${hole} INSERT INTO o VALUES (1, NULL)`,
  `${batch} ${rows} EXPLAIN SELECT COUNT(a) FROM g GROUP BY TUMBLE(ts, ${second})`,
  `${batch} ${rows} EXPLAIN SELECT COUNT(DISTINCT a) FROM g GROUP BY TUMBLE(ts, ${second})`,
  `${batch} ${rows} EXPLAIN SELECT COUNT(a) FROM g GROUP BY SESSION(ts, ${second})`,
  `${rows} EXPLAIN SELECT COUNT(DISTINCT a) FROM g GROUP BY SESSION(ts, ${second})`,
  `${batch} ${topic("json")} EXPLAIN SELECT * FROM k LIMIT 1`,
  `${batch} ${topic("json", ", 'scan.bounded.mode' = 'latest-offset'")} EXPLAIN SELECT * FROM k`,
  `${topic("json")} EXPLAIN SELECT * FROM k /*+ OPTIONS('json.ignore-parse-errors' = 'true') */`,
  `${topic("json-confluent", ", 'json-confluent.url' = 'http://127.0.0.1:1'")} EXPLAIN SELECT * FROM k`,
  `${rows} EXPLAIN SELECT x, p.*, tag FROM g, UNNEST(tags) AS tag`,
  `${rows} EXPLAIN SELECT \`EXPR$0\` FROM g, UNNEST(tags) AS tag`,
  `${rows} EXPLAIN SELECT COUNT(*) FROM (SELECT DISTINCT ts FROM g) GROUP BY TUMBLE(ts, ${second})`,
  `${rows} EXPLAIN SELECT COUNT(*) FROM (SELECT MAX(ts) AS ts FROM g GROUP BY a) GROUP BY TUMBLE(ts, ${second})`,
  `${rows} CREATE VIEW v AS SELECT DISTINCT ts FROM g; EXPLAIN SELECT COUNT(*) FROM v GROUP BY TUMBLE(ts, ${second})`,
  `${rows} CREATE VIEW v AS SELECT DISTINCT g.ts FROM g JOIN g AS h ON g.a = h.a; EXPLAIN SELECT COUNT(*) FROM v GROUP BY TUMBLE(ts, ${second})`,
  `${topic("json").replace("'scan.startup.mode' = 'earliest-offset', ", "")} EXPLAIN SELECT * FROM k`,
  `${topic("json").replace("s STRING", "s BYTES METADATA FROM 'key' VIRTUAL")} EXPLAIN SELECT * FROM k`,
  `${topic("json", ", 'scan.hide-metadata-columns' = 'true'")} EXPLAIN SELECT * FROM k`,
  "CREATE FUNCTION f AS './f.mjs#f' LANGUAGE JAVASCRIPT",
  "CREATE CATALOG c WITH ('type' = 'file', 'path' = 'tables')",
  "CREATE CATALOG c WITH ('type' = 'generic_in_memory')",
  "SELECT * FROM orders",
  "SELECT t FROM (SELECT 1 AS a) AS t",
  "SELECT * FROM (VALUES (1)) AS t",
  "SELECT * FROM UNNEST(ARRAY[CAST(ROW(1) AS ROW<x INT>)]) AS t",
  "SELECT `EXPR$0` FROM (VALUES (1)) AS t",
  `${rows} ${upserts} EXPLAIN INSERT INTO u SELECT 1, MAX(s) FROM g`,
  `${rows} ${upserts} EXPLAIN INSERT INTO u SELECT a, s FROM g LIMIT 1`,
  `${rows} ${upserts} EXPLAIN INSERT INTO u SELECT a, s FROM g ORDER BY a LIMIT 1`,
  "EXPLAIN SELECT t FROM (VALUES (1)) AS t",
];
