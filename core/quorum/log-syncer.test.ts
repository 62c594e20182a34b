import { expect, test } from "vitest";
import type { QuorumLog } from "./base/quorum-log.ts";
import { LogSyncer } from "./log-syncer.ts";

test("only what was written before a sync counts, and a truncation waits for every write and sync", async () => {
  const steps: (() => void)[] = [];
  const step = (): Promise<void> => new Promise((resolve) => steps.push(resolve));
  const log = {
    logEndOffset: 1,
    writtenEndOffset: 0,
    get hasPending(): boolean {
      return log.writtenEndOffset < log.logEndOffset;
    },
    async writePendingAsyncOrKeep(): Promise<boolean> {
      const end = log.logEndOffset;
      await step();
      log.writtenEndOffset = end;
      return true;
    },
    flushAsync: step,
  };
  const unexpected = (): never => expect.unreachable();
  const timers = { after: unexpected, atTurnEnd: unexpected, nextTurn: unexpected };
  const parts = { timers, onWritten() {}, onFull: unexpected, onFailure: unexpected };
  const syncer = new LogSyncer({ ...parts, log: log as unknown as QuorumLog });
  let events: string[] = [];
  void syncer.sync().then(() => events.push("synced"));
  log.logEndOffset = 2;
  syncer.write();
  syncer.whenIdle(() => events.push("idle"));
  const trace: unknown[] = [];
  while (steps.length > 0) {
    steps.shift()!();
    await new Promise((resolve) => setImmediate(resolve));
    trace.push([log.writtenEndOffset, syncer.syncedOffset, ...events]);
    events = [];
  }
  expect(trace).toEqual([
    [1, 0],
    [1, 1, "synced"],
    [2, 1, "idle"],
  ]);
});
