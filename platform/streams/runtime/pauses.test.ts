// What keeps a paused or slow instance from doing harm, with a clock that the test moves.
import type { Connection, ConnectionHandler, Network } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { leasedNetwork } from "./leased-network.ts";
import type { RunningTask } from "./running-task.ts";
import { StandbyProgress, type StandbyProgressOptions } from "./standby-progress.ts";
import { TurnPace } from "./turn-pace.ts";

function newClock() {
  const clock = { now: 0, monotonicMs: () => clock.now, wallMs: () => clock.now };
  return clock;
}

test("a Produce request waits for the lease, and is never sent if its connection is closed first", async () => {
  const sent: number[] = [];
  const socket = { send: ([frame]: Buffer[]) => sent.push(frame![6]!), destroy: () => {} } as unknown as Connection;
  const connect: Network["connect"] = async (_options, handlerOf) => handlerOf(socket) && socket;
  let renew = () => {};
  const lease = { isValid: false, confirmedMs: 0, renewed: () => new Promise<void>((resolve) => (renew = resolve)) };
  const network = leasedNetwork({ connect } as Network, lease);
  const connection = await network.connect(
    { host: "127.0.0.1", port: 1, timeoutMs: 1 },
    () => ({}) as ConnectionHandler,
  );
  const send = (apiKey: number, number: number) => connection.send([Buffer.of(0, 0, 0, 3, 0, apiKey, number)]);
  const renewed = async () => {
    lease.isValid = true;
    renew();
    await Promise.resolve();
    lease.isValid = false;
  };
  send(ApiKey.Metadata, 1);
  send(ApiKey.Produce, 2);
  send(ApiKey.Metadata, 3);
  expect(sent).toEqual([1]);
  await renewed();
  send(ApiKey.Produce, 4);
  connection.destroy();
  await renewed();
  expect(sent).toEqual([1, 2, 3]);
});

test("a turn ends after few slow records, and after each one once they were seen", () => {
  const clock = newClock();
  const pace = new TurnPace(clock);
  const recordsInTurn = (recordMs: number) => {
    pace.beginTurn();
    pace.beginTask();
    for (let count = 1; ; count++) {
      clock.now += recordMs;
      if (pace.isOverAfterRecord()) return count;
    }
  };
  expect(recordsInTurn(0.01)).toBeGreaterThanOrEqual(5000);
  expect(recordsInTurn(750)).toBeLessThanOrEqual(8);
  recordsInTurn(0.01);
  expect([recordsInTurn(750), pace.isOverdue]).toEqual([1, true]);
});

test("after a slow flush of the cache, commits come after fewer records", () => {
  const clock = newClock();
  const pace = new TurnPace(clock);
  for (let count = 0; count < 100; count++) pace.isOverAfterRecord();
  pace.flush(() => (clock.now += 100 * 750));
  let count = 0;
  for (; !pace.needsCommit; count++) pace.isOverAfterRecord();
  expect(count * 750).toBeLessThan(5000);
});

test("a standby copy is complete when it has reached ends that were looked up, and too old after a pause", async () => {
  const clock = newClock();
  const changelog = { topic: "changelog", partition: 0 };
  let position = 3;
  const progress = new StandbyProgress({
    clock,
    reader: { lags: () => [{ ...changelog, position, lag: 0 }] },
    ends: { endOffsets: async () => [{ ...changelog, offset: 5 }] },
    states: { isTooOld: async (_task: unknown, ageMs: number) => ageMs >= 10_000 },
  } as unknown as StandbyProgressOptions);
  const task = { completeMs: 0, loggedStores: [{ ...changelog, source: null }] } as unknown as RunningTask;
  const lookAt = async (now: number) => {
    clock.now = now;
    return [await progress.look(task, new AbortController().signal), task.completeMs];
  };
  expect([await lookAt(1000), await lookAt(2000)]).toEqual([
    [true, 0],
    [true, 0],
  ]);
  position = 5;
  expect([await lookAt(3000), await lookAt(20_000)]).toEqual([
    [true, 1000],
    [false, 1000],
  ]);
});
