// The work that talks to a database.
import type { Works } from "../work.ts";

/** The libraries are loaded only when a work runs. */
const trips = () => import("./round-trips.ts");

async function vanishedPeers(): Promise<number[]> {
  const { lockOfVanishedWorker, sinkAfterFailover, withPeerNames, workerAfterFailover } = await import("./silences.ts");
  return withPeerNames(() =>
    Promise.all([
      sinkAfterFailover("postgresql"),
      sinkAfterFailover("mariadb"),
      workerAfterFailover(),
      lockOfVanishedWorker(),
    ]),
  );
}

export const databaseWorks: Works = {
  counted: [
    {
      name: "a look-up join by distinct strings",
      items: "rows",
      size: 300,
      countsMax: (size) => ({ roundTrips: 15 + size / 25 }),
      count: async (size) => ({ roundTrips: (await (await trips()).lookUps(size)).roundTrips }),
    },
    {
      name: "a JDBC sink with one refused record",
      items: "records",
      size: 300,
      countsMax: (size) => ({ roundTrips: 25 + 4 * Math.log2(size) }),
      count: async (size) => (await trips()).oneRefusal(size),
    },
    ...Object.entries({ "a second unique index": "UNIQUE", "a foreign key": "REFERENCES numbers" }).map(
      ([what, more]) => ({
        name: `a JDBC sink that writes each row twice, with ${what}`,
        items: "rows",
        size: 250,
        countsMax: (size: number) => ({ roundTrips: 20 + size / 25 }),
        count: async (size: number) => (await trips()).repeatedKeys(more)(size),
      }),
    ),
    {
      name: "a worker with eachBatch and a backlog",
      items: "records",
      size: 100,
      countsMax: (size) => ({ roundTrips: 35 + size / 25 }),
      count: async (size) => (await trips()).workerBacklog(size),
    },
  ],
  timed: [
    {
      name: "look-ups",
      figures: [{ name: "a look-up join by distinct strings", unit: "rows/s", better: "higher", least: 5000 }],
      measure: async () => [(await (await trips()).lookUps(30_000)).rowsPerSecond],
    },
    {
      name: "vanished",
      figures: [
        "a sink continues after PostgreSQL has vanished",
        "a sink continues after MariaDB has vanished",
        "a worker continues after PostgreSQL has vanished",
        "the locks of a vanished worker are released",
      ].map((name) => ({ name, unit: "s", better: "lower", bound: 90 })),
      measure: vanishedPeers,
    },
  ],
};
