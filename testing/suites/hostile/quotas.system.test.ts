// Tests clients that exceed a quota: section 3 of docs/internals/design/hostile-inputs.md. Each test has the name of its row in that document.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { makeBatch, type WireConnection } from "../../support/wire/index.ts";
import { createTopic, produce, StallWatch, stallMsMax, startVictim, type Victim } from "./victim.ts";

let victim: Victim;
let connection: WireConnection;
let watch: StallWatch;

beforeAll(async () => {
  victim = await startVictim({ "controller.quota.window.num": 2, "quota.window.num": 2 });
}, 30_000);
afterAll(() => victim?.stop());
beforeEach(async () => {
  connection = await victim.open();
  watch = new StallWatch();
});
afterEach(async () => {
  await setQuota("controller_mutation_rate", null);
  await setQuota("producer_byte_rate", null);
  const stall = watch.stop();
  connection.destroy();
  expect(stall).toBeLessThan(stallMsMax);
  await victim.control.check();
});

/** Sets the quota of the user ANONYMOUS, to whom all connections of this test belong. Null removes it. */
async function setQuota(key: string, value: number | null): Promise<void> {
  const other = await victim.open();
  const entity = [{ entityType: "user", entityName: "ANONYMOUS" }];
  const ops = [{ key, value: value ?? 0, remove: value === null }];
  const answer = await other.ask(ApiKey.AlterClientQuotas, 1, { entries: [{ entity, ops }], validateOnly: false });
  expect(answer.entries[0]!.errorCode).toBe(ErrorCode.NONE);
  other.destroy();
}

async function createMany(prefix: string, count: number, version: number) {
  const topics = Array.from({ length: count }, (_, index) => ({
    name: `${prefix}-${index}`,
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }));
  const answer = await connection.ask(ApiKey.CreateTopics, version, { topics, timeoutMs: 10_000 });
  const refused = answer.topics.filter(({ errorCode }) => errorCode === ErrorCode.THROTTLING_QUOTA_EXCEEDED);
  return { refusedCount: refused.length, throttleTimeMs: answer.throttleTimeMs };
}

describe("10,000 topics in one request; create/delete loop: mutation quota 89", () => {
  test("a client that knows the error gets a window's worth of topics, and 89 for the rest", async () => {
    await setQuota("controller_mutation_rate", 5);
    const { refusedCount, throttleTimeMs } = await createMany("flood", 40, 7);
    // The broker accepts at least 11 topics at once: two seconds' quota (10), and the topic that makes the balance negative. More quota may become available
    // meanwhile.
    expect(refusedCount).toBeLessThanOrEqual(40 - 11);
    expect(refusedCount).toBeGreaterThan(0);
    expect(throttleTimeMs).toBeGreaterThan(0);
  });

  test("an older client is served, and waits", async () => {
    await setQuota("controller_mutation_rate", 5);
    const { refusedCount, throttleTimeMs } = await createMany("older", 15, 5);
    expect(refusedCount).toBe(0);
    expect(throttleTimeMs).toBeGreaterThan(0);
  });
});

test("quota passed: throttle time set, channel muted, work not dropped", async () => {
  await createTopic(connection, "bounded");
  // `victim.control`, the connection that checks after each test whether the broker still works, writes as the same user. Its few bytes must fit into this
  // quota.
  await setQuota("producer_byte_rate", 1_000_000);
  const batch = makeBatch(["x".repeat(600_000)]);
  const startedMs = performance.now();
  const offsets: bigint[] = [];
  for (let count = 0; count < 4; count++) {
    const answer = await produce(connection, "bounded", 0, batch);
    expect(answer.errorCode).toBe(ErrorCode.NONE);
    offsets.push(BigInt(answer.baseOffset));
  }
  expect(offsets).toEqual([0n, 1n, 2n, 3n]);
  // The quota is 1 MB per second, and the broker accepts little more than that at once. The first three writes have 1.8 MB together, so the fourth one had to
  // wait.
  expect(performance.now() - startedMs).toBeGreaterThan(500);
});
