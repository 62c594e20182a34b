// Tests how often the console reads a cluster.
import { expect, test } from "vitest";
import { ClusterView, type ViewParts } from "./cluster-view.ts";

test("a long outage does not make the console read the cluster less often", async () => {
  let nowMs = 0;
  const timeOut = async (): Promise<never> => {
    nowMs += 1_000;
    throw new Error("timed out");
  };
  const timers = new Set<{ readonly ms: number; readonly run: () => void }>();
  const view = new ClusterView({
    admin: { describeCluster: timeOut, request: timeOut },
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    random: { bytes: (count: number) => new Uint8Array(count) },
    logger: { debug() {} },
    timers: {
      after(ms: number, run: () => void) {
        const timer = { ms, run };
        timers.add(timer);
        return { cancel: () => timers.delete(timer) };
      },
    },
  } as unknown as ViewParts);
  for (let round = 0; round < 3; round++) {
    view.use();
    const [planned] = timers;
    nowMs += planned!.ms;
    planned!.run();
    await view.sample();
    expect([...timers].map(({ ms }) => ms)).toEqual([5_000]);
  }
});
