import { TestLogger } from "@blumfeld/connect/harness/test-logger.ts";
import { expect, test } from "vitest";
import type { Session } from "../base/database.ts";
import { UnseenCommits } from "./unseen-commits.ts";

/** A simulated database that tells which transactions are visible to queries. `seen` is its answer: a snapshot in PostgreSQL's text form. */
function database(seen: string, running: readonly string[] = []) {
  const state = { seen, asked: 0 };
  const query = async (sql: string): Promise<object[]> => {
    if (sql.includes("pg_locks")) return running.map((id) => ({ id }));
    state.asked++;
    return [{ seen: state.seen }];
  };
  const session = { query } as unknown as Session;
  const commits = new UnseenCommits({ session, logger: new TestLogger(), signal: new AbortController().signal });
  return { state, commits };
}

test("a chunk waits until queries see all transactions that are in the log before its window, and for no later ones", async () => {
  const { commits, state } = database("10:12:10", ["7"]);
  await commits.begin();
  commits.add(10);
  commits.add(11);
  let isSeen = false;
  const seen = commits.untilSeen("mark").then(() => {
    isSeen = true;
  });
  commits.onMark("another mark");
  await Promise.resolve();
  expect(state.asked).toBe(0);
  commits.onMark("mark");
  commits.add(12);
  await expect.poll(() => state.asked).toBeGreaterThan(2);
  expect(isSeen).toBe(false);
  state.seen = "12:13:12";
  await seen;
});

test("a blocking snapshot waits until queries see all transactions that the connector has read", async () => {
  const { commits, state } = database("10:12:10");
  commits.add(10);
  commits.add(11);
  let isSeen = false;
  const seen = commits.untilAllSeen().then(() => {
    isSeen = true;
  });
  await expect.poll(() => state.asked).toBeGreaterThan(2);
  expect(isSeen).toBe(false);
  state.seen = "12:12:";
  await seen;
});

test("transactions that queries see are forgotten", async () => {
  const { commits, state } = database("20000:20000:");
  for (let id = 1; id < 10_000; id++) commits.add(id);
  expect(state.asked).toBe(0);
  commits.add(10_000);
  expect(state.asked).toBe(1);
  await Promise.resolve();
  await Promise.resolve();
  for (let id = 10_001; id < 20_000; id++) commits.add(id);
  expect(state.asked).toBe(1);
});
