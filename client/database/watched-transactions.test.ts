// A database that is slow, locked, unreachable or has lost the session, in virtual time.
import { sleep } from "@blumfeld/core/base";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import type { Database } from "./database.ts";
import { DatabaseSilent, WatchedTransactions } from "./watched-transactions.ts";

const workMs = 100_000;

/** `oldest` gives the age in seconds of the oldest working transaction, or null if the question gets no answer. */
async function outcomeOf(answersPings: boolean, oldest: (seconds: number) => number | null, ownLimit = "0") {
  const time = new VirtualTime();
  const timers = time.timersOf({ isAlive: true });
  const startMs = time.monotonicMs();
  const seconds = (): number => Math.round((time.monotonicMs() - startMs) / 1000);
  const seen = { pings: 0, reports: 0, commits: 0, limit: "" };
  let showCount = 0;
  const never = new Promise<never>(() => {});
  const working = sleep(timers, workMs);
  const database: Database<string> = {
    async transaction(work) {
      const result = await work("open");
      if (result === "done") seen.commits++;
      return result;
    },
    async query(_, text) {
      if (text.startsWith("SET LOCAL idle")) seen.limit = text;
      if (text.startsWith("SHOW") && showCount++ === 0) return [{ limit: ownLimit }];
      if (text.includes("pg_stat_activity")) return oldest(seconds()) === null ? never : [{ age: oldest(seconds()) }];
      if (text.startsWith("SHOW") && ++seen.pings && !answersPings) await working;
      return [];
    },
  };
  const watch = { idleMsMax: 60_000, onSilent: () => void seen.reports++ };
  const outcome = new WatchedTransactions(database, { clock: time, timers })
    .run(() => working.then(() => "done"), watch)
    .catch((error: unknown) => (error instanceof DatabaseSilent ? `given up after ${seconds()} s` : error));
  await time.until(sleep(timers, 2 * workMs));
  return { outcome: await outcome, ...seen };
}

test("a slow handler keeps its transaction open with pings", async () => {
  const limit = "SET LOCAL idle_in_transaction_session_timeout = 60000";
  expect(await outcomeOf(true, () => 0)).toEqual({ outcome: "done", pings: 9, reports: 0, commits: 1, limit });
});

test("the user's own limit is neither replaced nor defeated by pings", async () => {
  const outcome = await outcomeOf(true, (seconds) => seconds, "5min");
  expect(outcome).toEqual({ outcome: "done", pings: 0, reports: 0, commits: 1, limit: "" });
});

test("a statement that waits for a lock is left alone", async () => {
  expect(await outcomeOf(false, (seconds) => seconds)).toMatchObject({ outcome: "done", pings: 1, reports: 0 });
});

test("a lost session is given up, even if younger transactions work, and never commits", async () => {
  expect(await outcomeOf(false, () => 3)).toMatchObject({ outcome: "given up after 30 s", reports: 1, commits: 0 });
});

test("while the database cannot be asked, that is reported, and nothing is given up", async () => {
  expect(await outcomeOf(false, () => null)).toMatchObject({ outcome: "done", reports: 1 });
});
