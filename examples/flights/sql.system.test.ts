// The tables that `npx tsx examples/flights/main.ts sql` prints must have the same numbers as a count of the flights
// without SQL.

import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { AirportTally } from "./airports.ts";
import { readFlights } from "./flights.ts";
import { runSql } from "./sql.ts";

test("the queries answer for all flights, and end", { timeout: 60_000 }, async () => {
  let printed = "";
  const out = (text: string): void => {
    printed += text;
  };
  const io: CliIo = { ...processIo, isTerminal: false, out };
  await runSql(io);

  const tally = new AirportTally();
  for (const flight of readFlights()) tally.add(flight);
  const rows = printed.split("\n").map((line) => line.trim().split(/ {2,}/));
  const airports = tally.busiest(5).map(({ code, flights, late }, i) => [i + 1, code, flights, late].map(String));
  const first = rows.findIndex(([title]) => title === "place") + 1;
  expect(rows.slice(first, first + 5)).toEqual(airports);

  const weeks = rows.slice(rows.findIndex(([title]) => title === "Four weeks at a time") + 2).slice(0, 4);
  expect(weeks.reduce((sum, [, flights]) => sum + Number(flights), 0)).toBe(20_000);
});
