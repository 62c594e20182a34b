// The table of suites of random schedules (random sequences of steps and faults). They run in one process, and each is determined by its seed.
import type { SeedOutcome } from "../seeded/checks.ts";
import { classicSchedule, consumerSchedule, migrationSchedule } from "./groups/schedules.ts";
import { streamsSchedule } from "./groups/streams.ts";
import { shareSchedule } from "./share/schedules.ts";
import { transactionSchedule } from "./transactions/schedules.ts";

/**
 * Runs one schedule, which is a random sequence of steps and faults, and throws if an invariant does not hold. The same seed always gives the same schedule.
 */
export type Schedule = (seed: number) => void | Promise<void>;

export interface Suite {
  readonly name: string;
  readonly what: string;
  /** The functions that run one random schedule each, by the name of their kind. */
  readonly schedules: Readonly<Record<string, Schedule>>;
}

export const suites: readonly Suite[] = [
  {
    name: "share",
    what: "members of a share group that fetch, acknowledge, stall and leave, and the shard that keeps the state",
    schedules: { records: shareSchedule },
  },
  {
    name: "groups",
    what: "members of classic, consumer and streams groups that join, leave, die, pause and commit",
    schedules: {
      classic: classicSchedule,
      consumer: consumerSchedule,
      migration: migrationSchedule,
      streams: streamsSchedule,
    },
  },
  {
    name: "transactions",
    what: "producers that share transactional ids, zombies among them, with the logs that they write to",
    schedules: {
      v1: transactionSchedule(1),
      v2: transactionSchedule(2),
      "two-phase": transactionSchedule("two-phase"),
      mixed: transactionSchedule("mixed"),
    },
  },
];

/** Runs one schedule of every kind. */
export async function runSchedulesSeed(seed: number): Promise<SeedOutcome> {
  for (const suite of suites) {
    for (const [kind, schedule] of Object.entries(suite.schedules)) {
      try {
        await schedule(seed);
      } catch (error) {
        return { failure: `${suite.name} ${kind}: ${(error as Error).message}`, trace: (error as Error).stack };
      }
    }
  }
  return { failure: null };
}
