// Random joins and aggregates, each with the query that computes its final result in SQLite from the tables' final rows.
// There, `ts` is the milliseconds since 1970, and `n` is the row's place in the order of arrival.
import type { Choices } from "../compat/sql/random/choices.ts";

export interface QueryPair {
  readonly ours: string;
  /** Default: `ours`. */
  readonly plain?: string;
  /** Whether the tables `l` and `r` may only get new rows. */
  readonly needsAppends?: true;
  /** Whether `a` must be the primary key of `r`, whose rows are its versions. */
  readonly needsVersions?: true;
  readonly isStreamingOnly?: true;
}

type Make = (choice: Choices) => QueryPair;

const joinOf = (choice: Choices): string => choice.of(["JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"]);
const not = (choice: Choices): string => choice.of(["", "NOT "]);

function on(choice: Choices, right = "r"): string {
  const equal = choice.of([
    "l.a = r.a",
    "l.b = r.b",
    "l.a = r.a AND l.b = r.b",
    "l.a IS NOT DISTINCT FROM r.a",
    "l.a = r.c",
  ]);
  const more = choice.of(["", "", " AND l.c < r.c", " AND l.c > 0", " AND r.m > 5", " AND l.b <> r.b"]);
  return `${equal}${more}`.replaceAll("r.", `${right}.`);
}

const real = "CAST(c AS DOUBLE)";
const squares = `(SUM(${real} * c) - SUM(${real}) * SUM(c) / COUNT(c))`;

/** Each call, and how SQLite says it if it does so differently. */
const calls: readonly (readonly [ours: string, plain?: string])[] = [
  ...["COUNT(*)", "COUNT(b)", "COUNT(DISTINCT b)", "SUM(c)", "SUM(DISTINCT c)", "SUM(m)"].map(
    (call) => [call] as const,
  ),
  ...["MIN(c)", "MAX(c)", "MIN(b)", "MAX(m)", `AVG(${real})`].map((call) => [call] as const),
  ["SUM(c) FILTER (WHERE b = 'x')"],
  ["COUNT(DISTINCT c) FILTER (WHERE m > 5)"],
  ["AVG(c)", "SUM(c) / COUNT(c)"],
  [`VAR_POP(${real})`, `${squares} / COUNT(c)`],
  [`VAR_SAMP(${real})`, `${squares} / (COUNT(c) - 1)`],
  [`POWER(STDDEV_POP(${real}), 2)`, `${squares} / COUNT(c)`],
  ["CHAR_LENGTH(LISTAGG(b))", "LENGTH(GROUP_CONCAT(b))"],
  ["CARDINALITY(ARRAY_AGG(c))", "COUNT(*)"],
  ["COALESCE(CARDINALITY(COLLECT(b)), 0)", "COUNT(DISTINCT b)"],
];

/** A query with some aggregate calls in the place of `#`. */
function withCalls(choice: Choices, ours: string, plain = ours): QueryPair {
  const chosen = choice.some(calls, 3);
  const list = (texts: readonly string[]): string => texts.map((text, at) => `${text} AS v${at}`).join(", ");
  return {
    ours: ours.replace("#", list(chosen.map(([call]) => call))),
    plain: plain.replace("#", list(chosen.map(([call, other = call]) => other))),
  };
}

const tumble = (table: string): string => `(SELECT * FROM TUMBLE(TABLE ${table}, DESCRIPTOR(ts), INTERVAL '4' SECOND))`;
const second = "EXTRACT(MINUTE FROM window_start) * 60 + EXTRACT(SECOND FROM window_start)";
const plainSecond = "(ts / 4000 * 4) % 3600";
const pairs = "l.a, l.b, l.c, r.a AS ra, r.b AS rb, r.c AS rc";

const joins: readonly Make[] = [
  (choice) => ({ ours: `SELECT ${pairs} FROM l ${joinOf(choice)} r ON ${on(choice)}` }),
  (choice) => ({
    ours: `SELECT l.b, r.c FROM l ${joinOf(choice)} r ON ${on(choice)} WHERE ${choice.of(["l.c > 0", "r.c IS NULL"])}`,
  }),
  (choice) => ({
    ours: `SELECT l.a, r.c, t.m FROM l ${joinOf(choice)} r ON ${on(choice)} ${joinOf(choice)} l AS t ON ${on(choice, "t")}`,
  }),
  (choice) => ({ ours: `SELECT l.a, r.m FROM l ${choice.of(["JOIN", "LEFT JOIN"])} r ON l.c < r.c` }),
  (choice) => ({ ours: `SELECT a, b FROM l WHERE ${not(choice)}EXISTS (SELECT 1 FROM r WHERE ${on(choice)})` }),
  (choice) => ({ ours: `SELECT a, b FROM l WHERE a ${not(choice)}IN (SELECT a FROM r WHERE c > 0)` }),
  () => ({ ours: "SELECT a, (SELECT MAX(c) FROM r WHERE r.b = l.b) FROM l" }),
  (choice) => ({
    ours: `SELECT a, b FROM l ${choice.of(["UNION", "UNION ALL", "INTERSECT", "EXCEPT"])} SELECT a, b FROM r`,
  }),
  (choice) => ({
    ours: `SELECT a, k, ra, s FROM (SELECT a, COUNT(*) AS k FROM l GROUP BY a) AS x ${joinOf(choice)}
      (SELECT a AS ra, SUM(c) AS s FROM r GROUP BY a) AS y ON ${choice.of(["a = ra", "k = s", "a = ra AND k < s"])}`,
  }),
  (choice) => {
    const from = `SELECT ${pairs} FROM l ${joinOf(choice)} r ON l.a = r.a AND l.ts BETWEEN`;
    return {
      ours: `${from} r.ts - INTERVAL '3' SECOND AND r.ts + INTERVAL '2' SECOND`,
      plain: `${from} r.ts - 3000 AND r.ts + 2000`,
      needsAppends: true,
    };
  },
  (choice) => {
    const join = joinOf(choice);
    const sameWindow = "l.window_start = r.window_start AND l.window_end = r.window_end";
    return {
      ours: `SELECT ${pairs} FROM ${tumble("l")} l ${join} ${tumble("r")} r ON l.a = r.a AND ${sameWindow}`,
      plain: `SELECT ${pairs} FROM l ${join} r ON l.a = r.a AND l.ts / 4000 = r.ts / 4000`,
      needsAppends: true,
    };
  },
  (choice) => {
    const from = `SELECT ${pairs} FROM l ${choice.of(["JOIN", "LEFT JOIN"])} r`;
    return {
      ours: `${from} FOR SYSTEM_TIME AS OF l.ts ON l.a = r.a`,
      plain: `${from} ON r.n = (SELECT n FROM r AS v WHERE v.a = l.a AND v.ts <= l.ts ORDER BY v.ts DESC, n DESC LIMIT 1)`,
      needsAppends: true,
      needsVersions: true,
      isStreamingOnly: true,
    };
  },
];

const aggregates: readonly Make[] = [
  (choice) => {
    const key = choice.of(["a", "b", "a, b"]);
    return withCalls(choice, `SELECT ${key}, # FROM l GROUP BY ${key}${choice.of(["", " HAVING COUNT(*) > 1"])}`);
  },
  (choice) => withCalls(choice, "SELECT # FROM l HAVING COUNT(*) > 0"),
  (choice) =>
    withCalls(
      choice,
      `SELECT a, # FROM (SELECT l.a, l.b, r.c, r.m FROM l ${joinOf(choice)} r ON ${on(choice)}) AS j GROUP BY a`,
    ),
  (choice) =>
    withCalls(
      choice,
      "SELECT k, # FROM (SELECT COUNT(*) AS k, MAX(b) AS b, SUM(c) AS c, MIN(m) AS m FROM l GROUP BY a) AS g GROUP BY k",
    ),
  (choice) =>
    withCalls(
      choice,
      "SELECT a, # FROM l GROUP BY GROUPING SETS ((a), (a, m))",
      "SELECT a, # FROM (SELECT *, 0 AS s, NULL AS k FROM l UNION ALL SELECT *, 1, m FROM l) GROUP BY s, a, k",
    ),
  (choice) => ({
    ...withCalls(
      choice,
      `SELECT a, ${second}, # FROM TUMBLE(TABLE l, DESCRIPTOR(ts), INTERVAL '4' SECOND) GROUP BY a, window_start, window_end`,
      `SELECT a, ${plainSecond}, # FROM l GROUP BY a, ts / 4000`,
    ),
    needsAppends: true,
  }),
  (choice) => ({
    ...withCalls(
      choice,
      `SELECT a, # FROM HOP(TABLE l, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '4' SECOND) GROUP BY a, window_start, window_end`,
      "SELECT a, # FROM (SELECT *, ts / 2000 AS w FROM l UNION ALL SELECT *, ts / 2000 - 1 FROM l) GROUP BY a, w",
    ),
    needsAppends: true,
  }),
  (choice) => {
    const from = `SELECT a, ${choice.of(["SUM(c)", "COUNT(b)", "MIN(m)"])} OVER (PARTITION BY a ORDER BY ts RANGE BETWEEN`;
    return {
      ours: `${from} INTERVAL '3' SECOND PRECEDING AND CURRENT ROW) FROM l`,
      plain: `${from} 3000 PRECEDING AND CURRENT ROW) FROM l`,
      needsAppends: true,
    };
  },
  (choice) => ({
    ours: `SELECT b, c, k FROM (SELECT b, c, ROW_NUMBER() OVER (PARTITION BY b ORDER BY c ${choice.of(["ASC", "DESC"])}) AS k FROM l) AS t
      WHERE k <= ${1 + choice.below(3)}`,
  }),
  () => ({
    ours: "SELECT a, FIRST_VALUE(b), LAST_VALUE(c) FROM l GROUP BY a",
    plain: `SELECT a, (SELECT b FROM l AS f WHERE f.a IS l.a AND b IS NOT NULL ORDER BY n LIMIT 1),
      (SELECT c FROM l AS f WHERE f.a IS l.a AND c IS NOT NULL ORDER BY n DESC LIMIT 1) FROM l GROUP BY a`,
    needsAppends: true,
    isStreamingOnly: true,
  }),
];

export const randomPair = (choice: Choices): QueryPair => choice.of([...joins, ...aggregates])(choice);
