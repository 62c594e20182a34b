// What the streams application needs around it: a broker with a topic for flights, their producer, and a table of
// airports on the terminal.

import { Admin, Producer } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { KafkaStreams, ReadOnlyKeyValueStore, ValueAndTimestamp } from "@blumfeld/streams";
import { processIo } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { startBroker } from "blumfeld";
import { departureMs, flightsTopic, readFlights } from "./flights.ts";

export interface Airport {
  readonly flights: number;
  readonly late: number;
}

const portionSize = 500;
const airportsShown = 8;

/** Starts a broker in this process and creates the topic for flights. The broker ends when `use` has ended. */
export async function withFlightsBroker(
  partitions: number,
  use: (bootstrapServers: string) => Promise<void>,
): Promise<void> {
  const properties = {
    // Results and changelogs have the flights' times, so a check of retention during the run would delete them.
    "log.retention.check.interval.ms": 86_400_000,
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.min.heartbeat.interval.ms": 100,
    "group.streams.heartbeat.interval.ms": 100,
  };
  await using broker = await startBroker({ storage: "memory", host: "127.0.0.1", port: 0, properties });
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  // The records are from 2001, so retention by time would delete them at once.
  await admin.createTopic({ name: flightsTopic.name, partitions, configs: { "retention.ms": "-1" } });
  await use(broker.bootstrap);
}

/** Sends the flights in portions. After each portion, shows the application's store `airports`. */
export async function sendAndShowFlights(bootstrapServers: string, app: KafkaStreams): Promise<void> {
  await using producer = new Producer({ bootstrapServers });
  const flights = readFlights();
  for (let sent = 0; sent < flights.length;) {
    const portion = flights.slice(sent, sent + portionSize);
    await producer.send(
      portion.map((value) => ({ topic: flightsTopic, key: value.origin, value, timestamp: departureMs(value) })),
    );
    sent += portion.length;
    const airports = await countedAirports(app, sent);
    show(`${sent.toLocaleString("en")} flights until ${portion.at(-1)!.date}`, airports, {
      isFirst: sent === portion.length,
      isLast: sent === flights.length,
    });
  }
}

/** Waits until the application has counted `flightCount` flights, then returns its table of airports. Throws if the application fails. */
async function countedAirports(app: KafkaStreams, flightCount: number): Promise<[code: string, airport: Airport][]> {
  for (;;) {
    const stores = app.stores("airports") as ReadOnlyKeyValueStore<string, ValueAndTimestamp<Airport>>[];
    const rows = stores.flatMap((store) =>
      Array.from(store.all(), ({ key, value }): [string, Airport] => [key, value.value]),
    );
    if (rows.reduce((sum, [, { flights }]) => sum + flights, 0) === flightCount) return rows;
    if (app.failure !== null) throw app.failure;
    await sleep(systemTimers, 10);
  }
}

/** On a terminal each printed table replaces the one before. Elsewhere only the final table is printed. */
function show(
  title: string,
  airports: readonly (readonly [code: string, airport: Airport])[],
  { isFirst, isLast }: { readonly isFirst: boolean; readonly isLast: boolean },
): void {
  if (!processIo.isTerminal && !isLast) return;
  const busiest = [...airports].sort(([, one], [, other]) => other.flights - one.flights).slice(0, airportsShown);
  const table = textTable(
    [
      { title: "AIRPORT", cell: ([code]) => code },
      { title: "FLIGHTS", align: "right", cell: ([, { flights }]) => flights },
      {
        title: "LATE BY 15 MIN",
        align: "right",
        cell: ([, { flights, late }]) => `${((late / flights) * 100).toFixed(1)} %`,
      },
    ],
    busiest,
  );
  const text = `${title}\n\n${table}`;
  const upAndClear = `\x1b[${text.split("\n").length - 1}A\x1b[J`;
  processIo.out(processIo.isTerminal && !isFirst ? upAndClear + text : text);
}
