// Tests which notices a job keeps for its tables, and who sees them.
import { silentLogger } from "@blumfeld/host/logging";
import { VirtualTime } from "@blumfeld/host/simulated";
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import type { ConnectorHost } from "../connectors/connector.ts";
import { JobNotices } from "./job-notices.ts";

const path = ["catalog", "db", "orders"] as const;
const gap = { topic: "orders", partition: 0, reason: "deleted", offset: 1, nextOffset: 5 } as const;

function started(store = new MemoryStore()) {
  const warnings: string[] = [];
  const notices = new JobNotices({
    state: () => store,
    clock: new VirtualTime(),
    logger: silentLogger,
    hide: (text) => text.replaceAll("secret", "******"),
    onWarning: (text) => warnings.push(text),
  });
  const host = { onGap: notices.onGap } as ConnectorHost;
  return { host, notices, store, warnings, subjects: () => notices.all.map(({ subject }) => subject) };
}

test("a connector's notice is stored with the job's state, without passwords and without a worker's command", async () => {
  const { host, notices, store, warnings } = started();
  const board = notices.hostOf(host, { path }).notices!;
  const loss = {
    subject: "lost",
    kind: "missing",
    text: "secret",
    repair: "blum resync",
    resync: { topic: "a" },
  } as const;
  await board.raise(loss);
  await board.raise(loss);
  const stored = { subject: "catalog.db.orders:lost", kind: "missing", text: "******", sinceMs: expect.any(Number) };
  expect([started(store).notices.all, warnings]).toEqual([[stored], ["******"]]);
  await board.withdraw("lost");
  expect(started(store).notices.all).toEqual([]);
});

test("a table whose rows the job keeps has its own gaps, so that a new reading ends only these", async () => {
  const { host, notices, subjects } = started();
  const kept = notices.hostOf(host, { path, applied: { readsFromBeginning: true, ttlMs: 0 } });
  await kept.onGap!(gap);
  await notices.hostOf(host, { path: ["catalog", "db", "history"] }).onGap!(gap);
  expect(subjects()).toEqual(["catalog.db.orders:gap:orders-0", "gap:orders-0"]);
  expect(kept.notices!.list().map(({ subject }) => subject)).toEqual(["gap:orders-0"]);
});

test("a stopped table is named, and what a task reports lasts only while it does so", async () => {
  const { host, notices, store, subjects } = started();
  const { onReport } = notices.hostOf(host, { path });
  await notices.onStop({ path, split: "changes", cause: "it was truncated" });
  onReport!(0, "the log grows");
  const stopped = { kind: "missing", table: "catalog.db.orders", text: expect.stringMatching(/stopped.*truncated\.$/) };
  expect(notices.all).toMatchObject([stopped, { text: "the log grows", isPassing: true }]);
  expect(started(store).notices.all).toMatchObject([stopped]);
  onReport!(0, null);
  expect(subjects()).toEqual(["catalog.db.orders:stopped:changes"]);
});
