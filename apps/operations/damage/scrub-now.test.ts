// Tests how a requested check is followed to its end.
import { expect, test, vi } from "vitest";
import { repairWaitMsMax, type ScrubPorts, scrubNow } from "./scrub-now.ts";
import { damageAdmin, denial, range } from "./test-support/damage-admin.ts";

async function run(admin: ScrubPorts["admin"], topics: string[] = []) {
  const shown: number[][] = [];
  let sleptMs = 0;
  const sleep = async (delayMs: number): Promise<void> => {
    sleptMs += delayMs;
  };
  const survey = await scrubNow(
    { admin, sleep, onProgress: (progress) => shown.push(Object.values(progress)) },
    topics,
  );
  return { ...survey, shown, sleptMs };
}

const half = { isScrubbing: true, checkedBytes: 5, totalBytes: 10 };
const done = { checkedBytes: 10, totalBytes: 10 };

test("it waits for every check, and then for the repairs", async () => {
  const first = [{}, half, { ...done, ranges: [range("repairing")] }, { ...done, ranges: [range("lost")] }];
  const { brokers, shown, unchecked } = await run(damageAdmin([first, [done], [{}]]));
  expect(shown).toEqual([
    [15, 20, 0],
    [20, 20, 1],
  ]);
  expect(brokers[0]!.ranges).toEqual([range("lost")]);
  expect(unchecked).toEqual([]);
});

test("only the wait for repairs is bounded", async () => {
  const { sleptMs } = await run(damageAdmin([[{}, half, { ...done, ranges: [range("repairing")] }]]));
  expect(sleptMs).toBe(250 + repairWaitMsMax);
});

test("a broker that was not checked to the end does not pass for sound", async () => {
  const { brokers, unchecked } = await run(
    damageAdmin([[], [null], [denial], [{}, half, new Error("gone")], [{}, half, {}]]),
  );
  expect(brokers).toEqual([]);
  expect(unchecked.map(({ cause, reason }) => `${cause}: ${reason}`)).toEqual([
    "stopped: it is not running",
    expect.stringMatching(/^unsupported: .*Apache Kafka and Blumfeld 0\.4.*blum fsck/),
    "denied: not allowed",
    "failed: gone",
    "failed: it has restarted during the check",
  ]);
});

test("only brokers with a scrubber are asked, for the named topics or for everything", async () => {
  const admin = { ...damageAdmin([[{}], [null]]), scrub: vi.fn().mockRejectedValue(denial) };
  await run(admin, ["orders"]);
  expect((await run(admin)).unchecked.map(({ cause }) => cause)).toEqual(["denied", "unsupported"]);
  expect(admin.scrub.mock.calls).toEqual([
    [1, { topics: ["orders"] }],
    [1, {}],
  ]);
});
