// The tables that `npx tsx examples/flights/main.ts ksql` prints must have the same rows as a plain computation.
import { processIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { AirportTally } from "./airports.ts";
import { departureMs, readAirports, readFlights } from "./flights.ts";
import { runKsql } from "./ksql.ts";

test("the join, the windows, the pull query and the skipped record are shown, and the example ends", {
  timeout: 120_000,
}, async () => {
  const printed: string[] = [];
  await runKsql({ ...processIo, isTerminal: false, out: (text) => void printed.push(text) });
  const [joined, windows, busiest, skipped] = printed
    .at(-1)!
    .split("\n\n")
    .map((table) =>
      table
        .split("\n")
        .slice(2)
        .map((line) => line.trim().split(/ {2,}/)),
    );

  const flights = readFlights();
  const cities = new Map(readAirports().map(({ city, iata }) => [iata, city]));
  const late = flights.filter(({ delay }) => delay >= 300).slice(0, 4);
  expect(joined).toEqual(
    late.map(({ delay, destination, origin }) => [origin, cities.get(origin), destination, `${delay}`]),
  );

  const sizeMs = 28 * 86_400_000;
  const delays = new Map<string, number[]>();
  for (const flight of flights.filter(({ origin }) => origin === "ORD")) {
    const since = new Date(Math.floor(departureMs(flight) / sizeMs) * sizeMs).toISOString().slice(0, 10);
    delays.set(since, [...(delays.get(since) ?? []), flight.delay]);
  }
  expect(windows).toEqual(
    [...delays].slice(0, 3).map(([since, all]) => [since, all.length, Math.max(...all)].map(String)),
  );

  const tally = new AirportTally();
  for (const flight of flights) tally.add(flight);
  expect(busiest).toEqual(tally.busiest(4).map((each) => [each.code, each.flights, each.late].map(String)));
  expect(skipped).toEqual([[expect.stringContaining("TOTALS"), "1", expect.any(String)]]);
});
