// Tests when a follower reports a leader as unreachable, in virtual time and with a timeout of 8 s.
import { timedOut, within } from "@blumfeld/core/base";
import { VirtualTime } from "@blumfeld/host/simulated";
import { quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { UnreachableLeaders } from "./unreachable-leaders.ts";

/** Broker 2 has answered no fetch since the time 0. */
function setUp() {
  const time = new VirtualTime();
  const startMs = time.monotonicMs();
  const state = { leads: true, isActive: true, responds: false, probeCount: 0, foundCount: 0 };
  const leaders = new UnreachableLeaders({
    silentLeaders: (silentMs) => (state.leads && time.monotonicMs() - startMs >= silentMs ? [2] : []),
    addressOf: (id) => (state.isActive ? { id, host: "two", port: 9092 } : null),
    timeoutMs: 8000,
    timers: time,
    logger: quietLogger,
    peers: {
      request: async (_to, _key, _request, { timeoutMs }) => {
        state.probeCount++;
        const response = state.responds ? Promise.resolve({}) : new Promise(() => {});
        if ((await within(time, timeoutMs, response)) === timedOut) throw new Error("timed out");
        return {} as never;
      },
    },
  });
  leaders.onFound = () => void state.foundCount++;
  leaders.start();
  return { leaders, state, time };
}

test("a silent leader is reported once, when a probe has failed too", async () => {
  const { leaders, state, time } = setUp();
  await time.advance(7999);
  expect([leaders.ids, state.probeCount]).toEqual([[], 1]);
  await time.advance(1);
  expect(leaders.ids).toEqual([2]);
  await time.advance(30_000);
  expect([leaders.ids, state.foundCount]).toEqual([[2], 1]);
});

test("a leader that responds to the probe is only slow", async () => {
  const { leaders, state, time } = setUp();
  state.responds = true;
  await time.advance(30_000);
  expect([leaders.ids, state.foundCount]).toEqual([[], 0]);
});

test("a broker that leads nothing any more is reported until it responds", async () => {
  const { leaders, state, time } = setUp();
  await time.advance(8000);
  state.leads = false;
  await time.advance(30_000);
  expect(leaders.ids).toEqual([2]);
  state.responds = true;
  await time.advance(6000);
  const { probeCount } = state;
  await time.advance(30_000);
  expect([leaders.ids, state.probeCount]).toEqual([[], probeCount]);
});

test.each([5000, 9000])("a broker that is fenced after %i ms is left to the controller", async (afterMs) => {
  const { leaders, state, time } = setUp();
  await time.advance(afterMs);
  state.isActive = false;
  await time.advance(3000);
  expect([leaders.ids, state.foundCount]).toEqual([[], Number(afterMs > 8000)]);
});

test("nothing is probed or reported after the close", async () => {
  const { leaders, state, time } = setUp();
  await time.advance(5000);
  leaders.close();
  leaders.start();
  await time.advance(30_000);
  expect([leaders.ids, state.probeCount]).toEqual([[], 1]);
});
