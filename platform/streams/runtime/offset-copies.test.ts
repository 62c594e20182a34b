// Tests which copies of offsets a later run of an application takes.
import { KafkaError } from "@blumfeld/client";
import { offsetCopyAgeMsMax } from "@blumfeld/core/model";
import { silentLogger } from "@blumfeld/host/logging";
import { replaceByCopy } from "@blumfeld/testing/support/replace-by-copy.ts";
import { startCluster, type TestCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { OffsetCopies, type OffsetCopiesOptions } from "./offset-copies.ts";

const input = { topic: "in", partition: 0 };
const committed = { ...input, offset: 7, metadata: "times" };
const halfWeekMs = 3.5 * 86_400_000;
let cluster: TestCluster;

async function run(wallMs: number, options: Partial<OffsetCopiesOptions> = {}): Promise<OffsetCopies> {
  const copies = new OffsetCopies({
    applicationId: "app",
    restores: "always",
    changelogs: ["state"],
    replicationFactor: undefined,
    admin: cluster.admin(),
    ends: cluster.consumer({ isolationLevel: "read_uncommitted" }),
    newReader: () => cluster.consumer({ isolationLevel: "read_committed" }),
    clock: { wallMs: () => wallMs, monotonicMs: () => 0 },
    logger: silentLogger,
    ...options,
  });
  await copies.open([input], new AbortController().signal);
  return copies;
}

beforeEach(async () => {
  cluster = await startCluster();
  await cluster.admin().createTopics([{ name: "in" }, { name: "state" }]);
  await cluster.producer().send((await run(0)).recordsOf([committed]));
});
afterEach(() => cluster.close());

test.each([
  ["always", 0, committed],
  ["expired", halfWeekMs - 1, null],
  ["expired", halfWeekMs, committed],
  ["never", halfWeekMs, null],
] as const)("%s, after %i ms, restores %j", async (restores, wallMs, wanted) => {
  expect(await (await run(wallMs, { restores })).restored(input)).toEqual(wanted);
});

test.each(["in", "state"])("the copy is void after the topic %s was created again", async (name) => {
  await cluster.admin().deleteTopics([name]);
  await cluster.admin().createTopic({ name });
  const copies = await run(0);
  expect([await copies.restored(input), copies.isDue(committed)]).toEqual([null, true]);
});

test("a copy is due if it is missing, different or old", async () => {
  const early = await run(offsetCopyAgeMsMax - 1);
  const offsets = [committed, { ...committed, offset: 0 }, { ...committed, partition: 1 }];
  expect(offsets.map((offset) => early.isDue(offset))).toEqual([false, true, true]);
  const late = await run(offsetCopyAgeMsMax);
  expect(late.isDue(committed)).toBe(true);
  late.onCommitted([committed]);
  expect(late.isDue(committed)).toBe(false);
});

test("a tombstone removes a copy, and a foreign record is refused", async () => {
  const record = { topic: "app-blumfeld-offsets-changelog", key: "in-0" };
  await cluster.producer().send({ ...record, value: null });
  expect(await (await run(0)).restored(input)).toBeNull();
  await cluster.producer().send({ ...record, value: "{}" });
  await expect(run(0)).rejects.toThrow('the key "in-0"');
});

const refusal = new KafkaError({ code: "TOPIC_AUTHORIZATION_FAILED", message: "no", retriable: false });

test.each([
  ["createTopics", { error: refusal }],
  ["describeTopics", { error: refusal }],
  ["describeTopics", { error: null, authorizedOperations: 1 << 3 }],
] as const)("an application without permissions warns and runs on (%s)", async (call, answer) => {
  const admin = cluster.admin();
  vi.spyOn(admin, call).mockResolvedValue([answer] as never);
  const warn = vi.fn();
  const copies = await run(0, { applicationId: "other", admin, logger: { ...silentLogger, warn } });
  expect([copies.recordsOf([committed]), copies.isDue(committed), warn.mock.calls.length]).toEqual([[], false, 1]);
});

test.each(["POLICY_VIOLATION", "INVALID_CONFIG"])("after %s, the topic does without small segments", async (code) => {
  const admin = cluster.admin();
  const create = vi.spyOn(admin, "createTopics").mockResolvedValueOnce([{ error: { code } }] as never);
  const topicSettings = { "min.insync.replicas": "1", "cleanup.policy": "delete" };
  const copies = await run(0, { applicationId: "other", admin, topicSettings });
  const configs = { "min.insync.replicas": "1", "cleanup.policy": "compact" };
  const asked = create.mock.calls.map(([topics]) => topics[0]!.configs);
  expect(asked).toEqual([{ ...configs, "segment.bytes": "4194304" }, configs]);
  expect(copies.recordsOf([committed])).toHaveLength(1);
});

test("after a switch, the copy counts where the group's offset is older than the state", async () => {
  const older = { ...committed, offset: 3 };
  expect(await (await run(0)).inherited(input, older)).toBeNull();
  for (const name of ["in", "state"]) await replaceByCopy(cluster.admin(), name, 7);
  const copies = await run(0);
  const starts = await Promise.all([null, older, committed].map((each) => copies.inherited(input, each)));
  expect([starts, copies.isDue(committed)]).toEqual([[committed, committed, null], true]);
  copies.onCopy({ ...input, topicId: "third" });
  expect(copies.recordsOf([committed])[0]!.value).toContain('"topicId":"third"');
});

test("an application that is ahead of its input's copy fails, unless its handler accepts that", async () => {
  await replaceByCopy(cluster.admin(), "in", 5);
  await expect((await run(0)).inherited(input, null)).rejects.toThrow(/in-0 up to offset 7, .* up to offset 5/);
  const lostInputHandler = vi.fn();
  expect(await (await run(0, { lostInputHandler })).inherited(input, null)).toEqual({ ...committed, offset: 5 });
  expect(lostInputHandler.mock.calls).toEqual([[{ ...input, reason: "diverged", offset: 7, nextOffset: 5 }]]);
});

test.each([
  [["state"], false, 0, null, "sums count it twice"],
  [["state"], false, halfWeekMs, committed, "have expired"],
  [["state"], true, 0, null, "were deleted, so the tasks begin"],
  [[], false, 0, null, "were deleted, so the tasks begin"],
  [[], true, halfWeekMs, committed, "have expired"],
])(
  "by default, with the changelogs %j, from the end (%s), after %i ms",
  async (changelogs, isEnd, ms, wanted, text) => {
    const warn = vi.fn();
    const copies = await run(ms, { restores: undefined, changelogs, logger: { ...silentLogger, warn } });
    expect(await copies.restored(input, isEnd)).toEqual(wanted);
    expect(warn.mock.calls).toMatchObject([[{ isAlert: true }, expect.stringContaining(text)]]);
  },
);

test.each([
  [undefined, false, committed],
  [undefined, true, null],
  ["expired", false, null],
] as const)(
  "a count with the option %s, from the end (%s), continues a deleted group at %j",
  async (restores, isEnd, wanted) => {
    const copies = await run(0, { restores, accumulates: true });
    expect(await copies.restored(input, isEnd)).toEqual(wanted);
  },
);

test("an application that has processed what the copy has aborted fails too, or stays at its offset", async () => {
  await replaceByCopy(cluster.admin(), "in", "9/4");
  await expect((await run(0)).inherited(input, null)).rejects.toThrow("aborted transactions between offset 4 and");
  expect(await (await run(0, { lostInputHandler() {} })).inherited(input, null)).toEqual(committed);
});

test("after a switch, a reset by a tool counts for an application without state", async () => {
  await replaceByCopy(cluster.admin(), "in", 7);
  const reset = { ...input, offset: 3, metadata: "" };
  const stateless = await run(0, { changelogs: [] });
  expect(await stateless.inherited(input, reset)).toBeNull();
  expect(await stateless.inherited(input, { ...committed, offset: 3 })).toEqual(committed);
  expect(await (await run(0)).inherited(input, reset)).toEqual(committed);
});
