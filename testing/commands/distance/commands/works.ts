// The work that talks to the brokers, from the command line.
import { type CountedWork, distances, type TimedWork, type Works } from "../work.ts";
import { type RoundTrips, runCommands } from "./command-runs.ts";

const roundTripsMax = 20;
/** Requests that are sent side by side count once only if they arrive within this time, also on a busy machine. */
const countedRoundTripMs = 50;

/** The commands share one cluster for each size, because filling it takes longer than they do. */
const runs = new Map<string, Promise<RoundTrips>>();

function counted(name: string, items: string, command: keyof RoundTrips, roundTrips = roundTripsMax): CountedWork {
  return {
    name,
    items,
    size: 30,
    countsMax: () => ({ roundTrips }),
    async count(size, attempt) {
      const key = `${size} ${attempt}`;
      if (!runs.has(key)) runs.set(key, runCommands(size, countedRoundTripMs));
      return { roundTrips: (await runs.get(key)!)[command] };
    },
  };
}

const timedSizes = [100, 300];
const timedCommands = ["plan", "apply", "doctor"] as const;

const timed: TimedWork = {
  name: "commands",
  figures: timedSizes.flatMap((size) =>
    timedCommands.map((command) => ({
      name: `sequential round trips of ${command} for ${size} topics`,
      unit: "round trips",
      better: "lower",
      bound: roundTripsMax,
    })),
  ),
  async measure() {
    const values: number[] = [];
    for (const size of timedSizes) {
      const roundTrips = await runCommands(size, distances.commandLine);
      values.push(...timedCommands.map((command) => roundTrips[command]));
    }
    return values;
  },
};

export const commandWorks: Works = {
  counted: [
    counted("blum plan", "topics", "plan"),
    counted("blum apply, which creates, changes, grows and deletes topics", "topics", "apply"),
    counted("blum apply of group settings, users, ACLs and quotas", "of each", "access"),
    counted("blum doctor", "topics and groups", "doctor"),
    counted("kafka-consumer-groups --describe --all-groups", "groups", "describe"),
    counted("kafka-consumer-groups --reset-offsets --all-groups", "groups", "reset"),
  ],
  timed: [timed],
};
