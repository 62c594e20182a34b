// `npx tsx examples/flights/main.ts ksql`: ksqlDB's statements on twenty thousand real flights. Their results change on
// the screen while the flights are being sent. The broker and the ksqlDB server run in this process.

import { pagesOf } from "@blumfeld/cli/ksql/query-output.ts";
import { shownColumn } from "@blumfeld/cli/sql/shell-session.ts";
import { Admin, Producer } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { startKsql } from "@blumfeld/ksql";
import { KsqlClient } from "@blumfeld/ksql/client";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { withFlightsBroker } from "./airport-board.ts";
import { flightsTopic, readAirports, readFlights } from "./flights.ts";
import { type Result, redrawMs, showWhileFlightsComeIn } from "./result-board.ts";

const definitions = [
  "SET 'auto.offset.reset' = 'earliest'",
  `CREATE STREAM flights (origin STRING, destination STRING, delay INT)
WITH (KAFKA_TOPIC = 'flights', VALUE_FORMAT = 'JSON')`,
  `CREATE TABLE airports (code STRING PRIMARY KEY, city STRING)
WITH (KAFKA_TOPIC = 'airports', VALUE_FORMAT = 'JSON')`,
  `CREATE TABLE totals AS
SELECT origin, COUNT(*) AS flights, SUM(CASE WHEN delay >= 15 THEN 1 ELSE 0 END) AS late FROM flights GROUP BY origin`,
];

const join = `-- A stream joined with a table: the first flights that left five hours late
SELECT origin, city, destination, delay FROM flights JOIN airports ON origin = code
WHERE delay >= 300 EMIT CHANGES LIMIT 4`;

const windows = `-- Chicago O'Hare, four weeks at a time: each row comes once, when its window has closed
SELECT FORMAT_TIMESTAMP(FROM_UNIXTIME(WINDOWSTART), 'yyyy-MM-dd', 'UTC') AS since,
  COUNT(*) AS flights, MAX(delay) AS worst
FROM flights WINDOW TUMBLING (SIZE 28 DAYS) WHERE origin = 'ORD' GROUP BY origin EMIT FINAL LIMIT 3`;

const busiest = `-- A pull query, asked again and again: the busiest airports
SELECT origin, flights, late FROM totals ORDER BY flights DESC, origin LIMIT 4`;

const skipped = `-- What the query of totals has skipped: the example has sent one flight whose delay is "unknown"
SHOW QUERIES`;

/** The result of each query so far. */
type Board = Map<string, Omit<Result, "query">>;

export async function runKsql(io: CliIo = processIo): Promise<void> {
  await withFlightsBroker(1, async (bootstrapServers) => {
    await sendFirstRecords(bootstrapServers);
    const properties = { "ksql.streams.commit.interval.ms": `${redrawMs}`, "blumfeld.ksql.emit.final.idle.ms": "1000" };
    await using server = await startKsql({ bootstrapServers, port: 0, properties });
    const client = new KsqlClient({ url: server.url });
    const queries = [join, windows, busiest, skipped];
    io.out(`${[...definitions, ...queries].join(";\n\n")};\n\n`);
    for (const statement of definitions) await client.run(statement);

    const board: Board = new Map(queries.map((query) => [query, { columns: [], rows: [] }]));
    const running = [follow(client, join, board), follow(client, windows, board), askUntilCounted(client, board)];
    await showWhileFlightsComeIn(io, bootstrapServers, running, () =>
      [...board].map(([query, result]) => ({ query, ...result })),
    );
  });
}

/** Sends the airports, with a time before that of all flights, and a flight that does not fit the stream's columns. */
async function sendFirstRecords(bootstrapServers: string): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name: "airports", partitions: 1, configs: { "cleanup.policy": "compact" } });
  await using producer = new Producer({ bootstrapServers });
  const record = (topic: string, key: string, value: object) => ({
    topic,
    key,
    value: JSON.stringify(value),
    timestamp: 1,
  });
  await producer.send([
    ...readAirports().map(({ city, iata }) => record("airports", iata, { city })),
    record(flightsTopic.name, "ORD", { origin: "ORD", destination: "SFO", delay: "unknown" }),
  ]);
}

/** Runs a query to its end. Its first rows replace those of an earlier run. */
async function follow(client: KsqlClient, query: string, board: Board): Promise<void> {
  const running = await client.query(query);
  let rows: Result["rows"] = [];
  for await (const page of pagesOf(running.columns, running.rows[Symbol.asyncIterator]())) {
    rows = [...rows, ...page.rows];
    if (rows.length > 0) board.set(query, { columns: page.columns, rows });
  }
}

/** Repeats the pull query and SHOW QUERIES until the table has counted every flight. */
async function askUntilCounted(client: KsqlClient, board: Board): Promise<void> {
  const sum = "SELECT SUM(flights) FROM totals";
  const counted: Board = new Map();
  const flightCount = `${readFlights().length}`;
  const columns = [shownColumn("QUERY", "STRING"), shownColumn("COUNT", "BIGINT"), shownColumn("REASON", "STRING")];
  while (counted.get(sum)?.rows[0]?.cells[0] !== flightCount) {
    await sleep(systemTimers, redrawMs);
    await follow(client, sum, counted);
    await follow(client, busiest, board);
    const { queries } = await client.entity("queries", skipped);
    const failed = queries.find(({ state }) => state === "ERROR");
    if (failed !== undefined) throw new Error(`the query ${failed.id} has failed`);
    const rows = queries.flatMap(({ id, skipped: reasons = [] }) =>
      reasons.map(({ count, reason }) => ({ kind: "+I", cells: [id, `${count}`, reason] }) as const),
    );
    board.set(skipped, { columns, rows });
  }
}
