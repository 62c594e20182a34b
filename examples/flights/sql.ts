// `npx tsx examples/flights/main.ts sql`: SQL queries on twenty thousand real flights. The results change on the screen
// while the flights are being sent to a broker in this process.

import { openLocalSession } from "@blumfeld/cli/sql/local-session.ts";
import type { ShellSession, ShownColumn, ShownRow } from "@blumfeld/cli/sql/shell-session.ts";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { withFlightsBroker } from "./airport-board.ts";
import { showWhileFlightsComeIn } from "./result-board.ts";

// The table is bounded: it ends with the last flight, so the queries on it end too.
const tableOn = (bootstrapServers: string): string => `CREATE TABLE flights (
  origin STRING, delay INT, departure TIMESTAMP_LTZ(3) METADATA FROM 'timestamp',
  WATERMARK FOR departure AS departure
) WITH (
  'connector' = 'kafka', 'properties.bootstrap.servers' = '${bootstrapServers}', 'topic' = 'flights',
  'format' = 'json', 'scan.startup.mode' = 'earliest-offset',
  'scan.bounded.mode' = 'specific-offsets', 'scan.bounded.specific-offsets' = 'partition:0,offset:20000'
)`;

const queries = [
  `-- The five busiest airports
SELECT place, origin, flights, late FROM (
  SELECT *, ROW_NUMBER() OVER (ORDER BY flights DESC, origin) AS place FROM (
    SELECT origin, COUNT(*) AS flights, COUNT(*) FILTER (WHERE delay >= 15) AS late FROM flights GROUP BY origin
  )
) WHERE place <= 5`,
  `-- Four weeks at a time
SELECT DATE_FORMAT(window_start, 'yyyy-MM-dd') AS since, COUNT(*) AS flights, AVG(delay) AS minutes_late
FROM TUMBLE(TABLE flights, DESCRIPTOR(departure), INTERVAL '28' DAY) GROUP BY window_start, window_end`,
  `-- Five or more flights in a row that left an airport more than an hour late
SELECT DATE_FORMAT(since, 'yyyy-MM-dd HH:mm') AS since, origin, flights FROM flights MATCH_RECOGNIZE (
  PARTITION BY origin ORDER BY departure
  MEASURES FIRST(late.departure) AS since, COUNT(late.delay) AS flights
  AFTER MATCH SKIP PAST LAST ROW
  PATTERN (late{5,} other) DEFINE late AS late.delay > 60, other AS other.delay <= 60
)`,
];

/** The rows that a query has returned so far. */
interface Answer {
  columns: readonly ShownColumn[];
  readonly rows: Map<string, ShownRow>;
}

export async function runSql(io: CliIo = processIo): Promise<void> {
  await withFlightsBroker(1, async (bootstrapServers) => {
    const session = openLocalSession(io, { settings: new Map(), cluster: {} });
    const table = tableOn(bootstrapServers);
    try {
      for await (const _ of session.run(table));
      io.out(`${[table, ...queries].join(";\n\n")};\n\n`);
      const answers = queries.map((): Answer => ({ columns: [], rows: new Map() }));
      const running = queries.map((query, i) => follow(session, query, answers[i]!));
      await showWhileFlightsComeIn(io, bootstrapServers, running, () =>
        answers.map(({ columns, rows }, i) => ({
          query: queries[i]!,
          columns,
          rows: [...rows.values()].sort(byFirstCell),
        })),
      );
    } finally {
      await session.close();
    }
  });
}

const byFirstCell = (one: ShownRow, other: ShownRow): number => (one.cells[0]! < other.cells[0]! ? -1 : 1);

/**
 * Runs the query until it ends, and applies each change of its results to `answer`. A row is found there by its values,
 * because no query of this example has two equal rows.
 */
async function follow(session: ShellSession, query: string, answer: Answer): Promise<void> {
  for await (const { columns, rows } of session.run(query)) {
    answer.columns = columns;
    for (const row of rows) {
      const key = JSON.stringify(row.cells);
      if (row.kind.startsWith("+")) answer.rows.set(key, row);
      else answer.rows.delete(key);
    }
  }
}
