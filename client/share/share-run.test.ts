// Tests when the run of a share consumer starts its handlers, with messages and retries that arrive as a test says.
import { setImmediate as nextTurn } from "node:timers/promises";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { JobPace } from "./job-pace.ts";
import { ShareRunner, type ShareRunOptions } from "./share-run.ts";

/** `unstarted`: the messages that no handler has got when the run ends. */
function runOneAtATime(options: Partial<ShareRunOptions> = {}, unstarted: readonly object[] = []) {
  const acknowledged = new Map<number, string>();
  const time = new VirtualTime();
  const started: number[] = [];
  const warnedOffsets: number[] = [];
  const sleepers: (() => void)[] = [];
  let arrive: (message: object | null) => void;
  let call: { resolve(): void; reject(error: Error): void };
  const source = {
    next: () =>
      new Promise((resolve) => {
        arrive = resolve;
      }),
    isHeld: ({ offset }: { offset: number }) => !acknowledged.has(offset),
    takeRest: (keep: (jobs: readonly object[]) => Promise<void>) => keep(unstarted),
    logger: { warn: ({ offset }: { offset: number }) => void warnedOffsets.push(offset) },
    suspicionOf: () => "none",
    giveBack(messages: readonly { offset: number }[] = []) {
      for (const { offset } of messages) acknowledged.set(offset, "given back");
    },
    limits: { deliveryCountMax: 5, hasDeadLetters: false },
    pace: new JobPace(),
    nowMs: () => 0,
    sleep: () => new Promise<void>((resolve) => sleepers.push(resolve)),
    after: (delayMs: number, callback: () => void) => time.after(delayMs, callback),
    handlerMsMax: 300_000,
  };
  const eachMessage = ({ offset }: { offset: number }) =>
    new Promise<void>((resolve, reject) => {
      started.push(offset);
      call = { resolve, reject };
    });
  const runner = new ShareRunner(
    { eachMessage, onError: () => "retry", ...options },
    1,
    null,
    source as never,
    source as never,
  );
  const ended = runner.run();
  function deliver(offset: number, deliveryCount = 1): Promise<void> {
    const accept = () => acknowledged.set(offset, "accepted");
    const release = () => acknowledged.set(offset, "released");
    return nextTurn(arrive({ offset, deliveryCount, accept, release }));
  }
  const succeed = () => nextTurn(call.resolve());
  const fail = () => nextTurn(call.reject(new Error("bad order")));
  function endDelays(): Promise<void> {
    for (const wake of sleepers.splice(0)) wake();
    return nextTurn();
  }
  return { acknowledged, deliver, endDelays, ended, fail, runner, started, succeed, warnedOffsets };
}

/** The retry of the message 0 runs, and the message 1 has arrived meanwhile. */
async function withArrivalDuringRetry() {
  const run = runOneAtATime();
  await run.deliver(0);
  await run.fail();
  expect(run.started).toEqual([0]);
  await run.endDelays();
  await run.deliver(1);
  return run;
}

test("a message that arrives during a retry waits for its end", async () => {
  const { started, succeed } = await withArrivalDuringRetry();
  expect(started).toEqual([0, 0]);
  await succeed();
  expect(started).toEqual([0, 0, 1]);
});

test("two retries that are due together run one after the other", async () => {
  const { deliver, endDelays, fail, started, succeed } = runOneAtATime();
  for (const offset of [0, 1]) await deliver(offset).then(fail);
  await endDelays();
  expect(started).toEqual([0, 1, 0]);
  await succeed();
  expect(started).toEqual([0, 1, 0, 1]);
});

test("a stop gives a waiting message back at once, and does not handle it", async () => {
  const { acknowledged, ended, runner, started, succeed } = await withArrivalDuringRetry();
  await nextTurn(runner.stop());
  expect([...acknowledged]).toEqual([[1, "given back"]]);
  await Promise.all([succeed(), ended]);
  expect(acknowledged.get(0)).toBe("accepted");
  expect(started).toEqual([0, 0]);
});

test("a waiting message whose lock is lost is left to another member", async () => {
  const { acknowledged, started, succeed } = await withArrivalDuringRetry();
  acknowledged.set(1, "lost");
  await succeed();
  expect(started).toEqual([0, 0]);
});

test.each([
  ["skip", undefined, 1, "accepted"],
  ["stop", undefined, 4, "released"],
  ["stop", undefined, 5, "given back"],
  ["stop", { deadLetter: "dead" }, 1, "given back"],
] as const)(
  "after %s with the option retry %j, a message of delivery %i is %s",
  async (decision, retry, count, state) => {
    const { acknowledged, deliver, ended, fail } = runOneAtATime({ onError: () => decision, retry });
    void Promise.allSettled([ended]);
    await deliver(0, count).then(fail);
    expect(acknowledged.get(0)).toBe(state);
  },
);

test.each(["returns", "throws"])("a handler that %s because of its signal uses up no delivery", async (how) => {
  const { acknowledged, deliver, ended, runner } = runOneAtATime({
    onError: () => "stop",
    eachMessage(_message, { signal }) {
      runner.fail(new Error("another job has failed"));
      if (how === "throws") signal.throwIfAborted();
    },
  });
  await Promise.allSettled([ended, deliver(0)]);
  expect([...acknowledged]).toEqual([[0, "given back"]]);
});

test.each(["eachMessage", "onError"])("what %s has decided about its message stands", async (callback) => {
  const release = ({ offset }: { offset: number }): undefined => void run.acknowledged.set(offset, "released");
  const run = runOneAtATime({
    eachMessage: callback === "eachMessage" ? release : () => Promise.reject(new Error("bad order")),
    onError: (_error, message) => release(message) ?? "skip",
  });
  await run.deliver(0);
  expect(run.acknowledged.get(0)).toBe("released");
});

test("a handler that fails by itself during a stop has its message released", async () => {
  const { acknowledged, deliver, ended, fail, runner } = runOneAtATime({ onError: () => "stop" });
  await deliver(0);
  runner.stop();
  await Promise.all([fail(), expect(ended).rejects.toThrow("bad order")]);
  expect(acknowledged.get(0)).toBe("released");
});

test("a stop warns at once of a job that has not begun, if the broker will give it up", async () => {
  const unstarted = [4, 5].map((deliveryCount) => ({ offset: deliveryCount, deliveryCount }));
  const { deliver, runner, warnedOffsets } = runOneAtATime({}, unstarted);
  await deliver(0);
  await nextTurn(runner.stop());
  expect(warnedOffsets).toEqual([5]);
});
