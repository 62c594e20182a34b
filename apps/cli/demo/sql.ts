// `npm run demo -- sql`: SQL queries on twenty thousand real flights. The results change on the screen while the flights are being sent to a broker in this
// process.

import { Admin, json, Producer, topic } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { colors } from "@blumfeld/terminal/colors";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { startBroker } from "blumfeld";
import { openLocalSession } from "../sql/local-session.ts";
import { tableLines } from "../sql/result-text.ts";
import type { ShellSession, ShownColumn, ShownRow } from "../sql/shell-session.ts";
import { departureMs, type Flight, readFlights } from "./flights.ts";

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

const flightsTopic = topic("flights", json<Flight>());
const portionSize = 250;
const portionPauseMs = 40;
const redrawMs = 100;

/** The rows that a query has returned so far. */
interface Answer {
  columns: readonly ShownColumn[];
  readonly rows: Map<string, ShownRow>;
}

export async function sqlDemo(io: CliIo = processIo): Promise<void> {
  await using broker = await startBroker({ storage: "memory", host: "127.0.0.1", port: 0 });
  const client = { bootstrapServers: broker.bootstrap };
  await using admin = new Admin(client);
  // The records are from 2001, so retention by time would delete them at once.
  await admin.createTopic({ name: flightsTopic.name, partitions: 1, configs: { "retention.ms": "-1" } });

  const session = openLocalSession(io, { settings: new Map(), cluster: {} });
  const table = tableOn(broker.bootstrap);
  try {
    for await (const _ of session.run(table));
    io.out(`${[table, ...queries].join(";\n\n")};\n\n`);
    const answers = queries.map((): Answer => ({ columns: [], rows: new Map() }));
    const draw = screen(io, answers);
    const redraws = io.isTerminal ? setInterval(draw, redrawMs) : undefined;
    const sending = sendFlights(client, io.isTerminal ? portionPauseMs : 0);
    try {
      await Promise.all([sending, ...queries.map((query, i) => follow(session, query, answers[i]!))]);
    } finally {
      clearInterval(redraws);
      // If a query has failed, `sendFlights` may still be sending records to the broker. Wait until it has ended, because the broker must not stop before that.
      await Promise.allSettled([sending]);
    }
    draw();
  } finally {
    await session.close();
  }
}

/** Sends the flights to the topic in the order of their departure. Pauses after each portion, so that one can watch the query results change. */
async function sendFlights(client: { readonly bootstrapServers: string }, pauseMs: number): Promise<void> {
  await using producer = new Producer(client);
  const flights = readFlights();
  for (let sent = 0; sent < flights.length; sent += portionSize) {
    const portion = flights.slice(sent, sent + portionSize);
    await producer.send(portion.map((value) => ({ topic: flightsTopic, value, timestamp: departureMs(value) })));
    if (pauseMs > 0) await sleep(systemTimers, pauseMs);
  }
}

/**
 * Runs the query until it ends, and applies each change of its results to `answer`. A row is found there by its values, because no query of this demo has two
 * equal rows.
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

/** Returns a function that prints the current results of the queries, sorted by their first column. On a terminal they replace those printed before. */
function screen(io: CliIo, answers: readonly Answer[]): () => void {
  let lineCount = 0;
  return () => {
    const lines = answers.flatMap(({ columns, rows }, i) => {
      const sorted = [...rows.values()].sort((one, other) => (one.cells[0]! < other.cells[0]! ? -1 : 1));
      const title = colors.bold(queries[i]!.split("\n", 1)[0]!.slice(3));
      return [title, ...tableLines(columns, sorted, { withKinds: false, widths: [], withHead: true }), ""];
    });
    io.out(`${lineCount === 0 ? "" : `\x1b[${lineCount}A\x1b[J`}${lines.join("\n")}\n`);
    lineCount = lines.length;
  };
}
