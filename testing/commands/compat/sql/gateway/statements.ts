// Statements that must have the same answers from Flink's SQL gateway and from this project's. Each is one line.

const rows = `(1, 'Grüße 東京', CAST(NULL AS INT), 1.50, TRUE, 9007199254740993), (2, CAST(NULL AS STRING), 3, -2.25, FALSE, -1)`;

const values = [
  "CAST(1 AS TINYINT) AS tiny",
  "CAST(2 AS SMALLINT) AS small",
  "CAST(0.1 AS FLOAT) AS f",
  "1e20 AS d",
  "CAST(100 AS DECIMAL(20, 8)) AS hundred",
  "DATE '2026-01-05' AS dt",
  "TIME '01:02:03' AS tm",
  "TIMESTAMP '2026-01-05 12:00:00' AS ts",
  "TIMESTAMP '2026-01-05 12:00:00.123456789' AS nanos",
  "x'00ff' AS bin",
  "MAP['k', 1] AS m",
  "'<NULL>' AS txt",
];

/** Statements whose values Flink's JDBC driver can read. */
export const jdbcStatements = [
  "SET 'table.local-time-zone' = 'Europe/Vienna'",
  `CREATE TEMPORARY VIEW samples AS SELECT * FROM (VALUES ${rows}) AS t (id, name, n, price, paid, big)`,
  "DESCRIBE samples",
  "SHOW VIEWS",
  // Flink runs these rows as a union, whose order varies, so each statement selects one.
  ...[1, 2].map((id) => `SELECT *, ${values.join(", ")} FROM samples WHERE id = ${id}`),
  "SELECT id FROM samples WHERE id > 5",
];

export const refusedStatement = "SELECT nothing FROM samples";

/** These add the types that the driver lacks, and a result whose rows change. */
export const shellStatements = [
  ...jdbcStatements,
  "SELECT COUNT(*) AS c, ARRAY[1, CAST(NULL AS INT)] AS a, ROW(1, 'x') AS r, TO_TIMESTAMP_LTZ(0, 3) AS ltz FROM samples",
];
