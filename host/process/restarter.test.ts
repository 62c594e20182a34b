// Tests restarts in simulated time: how long the restarter waits, when its waits begin with the shortest one again, and when it gives up.
import { VirtualTime } from "@blumfeld/host/simulated";
import { beforeEach, expect, test } from "vitest";
import { Restarter, type RestarterOptions, type RunEvents } from "./restarter.ts";

let time: VirtualTime;
let runs: RunEvents[];
let told: string[];

beforeEach(() => {
  time = new VirtualTime();
  runs = [];
  told = [];
});

function restarter(options: Partial<RestarterOptions> = {}): Restarter {
  return new Restarter({
    run: (events) => {
      runs.push(events);
      return {
        terminate: () => void told.push("terminated"),
        kill: () => {
          told.push("killed");
          events.ended("by SIGKILL");
        },
      };
    },
    onRestart: (how, delayMs) => void told.push(`${how}, ${delayMs}`),
    onGivenUp: (how) => void told.push(`given up: ${how}`),
    ports: { clock: time, timers: time },
    ...options,
  });
}

async function start(one: Restarter): Promise<void> {
  const started = one.start();
  runs[0]!.ready();
  await started;
}

test("the waits double up to the longest, and start over after a healthy run", async () => {
  await start(restarter());
  for (let round = 0; round < 6; round++) {
    runs.at(-1)!.ended("with code 1");
    await time.advance(30_000);
    runs.at(-1)!.ready();
  }
  await time.advance(61_000);
  runs.at(-1)!.ended("by SIGSEGV");
  expect(told).toEqual([
    ...[1000, 2000, 4000, 8000, 16_000, 30_000].map((delayMs) => `with code 1, ${delayMs}`),
    "by SIGSEGV, 1000",
  ]);
});

test("what cannot start is not started again, what ends during a restart is, up to the limit", async () => {
  const failing = restarter().start();
  runs[0]!.ended("with code 2");
  await expect(failing).rejects.toThrow("it ended with code 2");
  await time.advance(60_000);
  expect(runs).toHaveLength(1);

  runs = [];
  await start(restarter({ restartsMax: 2 }));
  runs[0]!.ended("with code 1");
  await time.advance(1000);
  runs[1]!.ended("with code 3");
  await time.advance(2000);
  runs[2]!.ended("with code 3");
  await time.advance(100_000);
  expect(runs).toHaveLength(3);
  expect(told).toEqual([
    "with code 1, 1000",
    "with code 3 before it was ready, 2000",
    "given up: with code 3 before it was ready",
  ]);
});

test("what does not stop in time is killed, and nothing starts afterwards", async () => {
  const slow = restarter({ stopMsMax: 5000 });
  await start(slow);
  const begunMs = time.monotonicMs();
  await time.until(slow.stop());
  expect([told, time.monotonicMs() - begunMs]).toEqual([["terminated", "killed"], 5000]);

  runs = [];
  const waiting = restarter();
  await start(waiting);
  runs[0]!.ended("with code 1");
  await waiting.stop();
  await time.advance(60_000);
  expect(runs).toHaveLength(1);
});
