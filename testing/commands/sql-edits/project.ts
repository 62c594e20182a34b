// A project whose tables all have one random query, and the random edits of it.
import type { Choices } from "../compat/sql/random/choices.ts";

type Call = readonly [ours: string, plain?: string];

export interface Project {
  readonly partitions: number;
  readonly key: "k" | "g";
  readonly where: string;
  readonly having: string;
  readonly calls: readonly Call[];
  /** Columns of the source that the query does not use. */
  readonly unusedCount: number;
  readonly checkpointMs: number;
  readonly comment: string;
}

/** The query's rows. `a` is the key of the records, so only its groups have an order. */
const rowsOf = (where: string, more = ""): string =>
  `SELECT COALESCE(a, -1) AS k, COALESCE(b, '-') AS g, b, c${more} FROM l WHERE ${where}`;

const pick = (which: "ASC" | "DESC"): string =>
  `(SELECT c FROM kept AS f WHERE f.k = kept.k AND c IS NOT NULL ORDER BY n ${which} LIMIT 1)`;

/** All have the type BIGINT, so one can take the place of another. */
const anyOrderCalls: readonly Call[] = [
  ["COUNT(*)"],
  ["COUNT(b)"],
  ["COUNT(DISTINCT b)"],
  ["SUM(c)"],
  ["SUM(DISTINCT c)"],
  ["MIN(c)"],
  ["MAX(c)"],
  ["SUM(c) FILTER (WHERE b = 'x')"],
];
const orderedCalls: readonly Call[] = [
  ["FIRST_VALUE(c)", pick("ASC")],
  ["LAST_VALUE(c)", pick("DESC")],
];
const filters = ["TRUE", "c > 300", "c <= 700", "b = 'x'", "b IS NOT NULL", "a < 4", "a >= 3 AND c > 100", "c < 0"];
const conditions = ["TRUE", "TRUE", "COUNT(*) > 3", "MIN(c) > 100"];

const callFor = (choice: Choices, key: Project["key"]): Call =>
  choice.of(key === "k" && choice.is(2) ? orderedCalls : anyOrderCalls);

export function randomProject(choice: Choices): Project {
  const key = choice.is(4) ? "g" : "k";
  return {
    partitions: 1 + choice.below(3),
    key,
    where: choice.of(filters),
    having: choice.of(conditions),
    calls: [callFor(choice, key), callFor(choice, key)],
    unusedCount: 0,
    checkpointMs: 200,
    comment: "",
  };
}

export interface Edit {
  readonly name: string;
  /** `keeps`: the tables must keep their state. `recomputes`: they may have to read their input again. */
  readonly effect: "keeps" | "recomputes" | "is refused";
  readonly project: Project;
}

type Make = (project: Project, choice: Choices) => Partial<Project>;

const edits: readonly (readonly [name: string, effect: Edit["effect"], make: Make])[] = [
  ["another filter", "recomputes", (_, choice) => ({ where: choice.of(filters) })],
  ["another filter", "recomputes", (_, choice) => ({ where: choice.of(filters) })],
  ["another HAVING", "recomputes", (_, choice) => ({ having: choice.of(conditions) })],
  ["a further column", "recomputes", ({ calls, key }, choice) => ({ calls: [...calls, callFor(choice, key)] })],
  ["another aggregate", "recomputes", ({ calls, key }, choice) => ({ calls: calls.with(0, callFor(choice, key)) })],
  ["an unused column in the source", "keeps", ({ unusedCount }) => ({ unusedCount: unusedCount + 1 })],
  ["another checkpoint interval", "keeps", ({ checkpointMs }) => ({ checkpointMs: checkpointMs + 10 })],
  ["a comment", "keeps", ({ comment }) => ({ comment: `${comment}/* edited */` })],
  ["twice the partitions", "keeps", ({ partitions }) => ({ partitions: 2 * partitions })],
  ["twice the partitions", "keeps", ({ partitions }) => ({ partitions: 2 * partitions })],
  ["a column less", "is refused", ({ calls }) => ({ calls: calls.slice(0, -1) })],
];

export function randomEdit(project: Project, choice: Choices): Edit {
  const [name, effect, make] = choice.of(edits);
  return { name, effect, project: { ...project, ...make(project, choice) } };
}

const listOf = (texts: readonly string[]): string => texts.map((text, at) => `${text} AS v${at}`).join(", ");

export const columnsOf = ({ calls, key }: Project): string[] => [key, ...calls.map((_, at) => `v${at}`)];

export const plainQueryOf = ({ calls, having, key, where }: Project): string =>
  `WITH kept AS (${rowsOf(where, ", n")})
  SELECT ${key}, ${listOf(calls.map(([ours, plain = ours]) => plain))} FROM kept GROUP BY ${key} HAVING ${having}`;

/** `catalog` is the statement that creates the catalog `pg`; null if there is no table in PostgreSQL. */
export function filesOf(project: Project, catalog: string | null): Record<string, string> {
  const { calls, checkpointMs, comment, having, key, partitions, unusedCount, where } = project;
  const unused = Array.from({ length: unusedCount }, (_, at) => `unused${at} STRING, `).join("");
  const query = `SELECT ${comment} ${key}, ${listOf(calls.map(([ours]) => ours))} FROM (${rowsOf(where)}) GROUP BY ${key} HAVING ${having}`;
  // With one batch in each fetch, the partitions are read side by side, as a large backlog would be.
  const statements = [
    `SET 'execution.checkpointing.interval' = '${checkpointMs} ms'`,
    `CREATE TABLE l (${unused}a BIGINT, b STRING, c BIGINT) WITH ('connector' = 'kafka', 'topic' = 'input', 'format' = 'json',
      'scan.startup.mode' = 'earliest-offset', 'properties.max.partition.fetch.bytes' = '1')`,
    `CREATE MATERIALIZED TABLE live AS ${query}`,
    `CREATE TABLE upserted (PRIMARY KEY (${key}) NOT ENFORCED) WITH ('connector' = 'upsert-kafka', 'topic' = 'upserted',
      'key.format' = 'json', 'value.format' = 'json') AS ${query}`,
    ...(catalog === null ? [] : [catalog, `CREATE TABLE pg.postgres.results AS ${query}`]),
  ];
  return {
    "blum.yaml": `topics: { input: { partitions: ${partitions} } }\nsql: [tables.sql]\n`,
    "tables.sql": statements.map((text) => `${text};\n`).join(""),
  };
}
