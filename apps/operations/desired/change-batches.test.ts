// Tests how the changes of a plan are divided into requests, and that each keeps its own result.
import { KafkaError } from "@blumfeld/client";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test, vi } from "vitest";
import { quotaChanges } from "./access-changes.ts";
import { inBatch, makeStep, refusalsByName, stepsOf } from "./change-batches.ts";
import { parseDesiredState } from "./desired-state.ts";
import type { Batch, PlannedChange } from "./planned-change.ts";
import { topicChanges } from "./topic-changes.ts";
import { validated } from "./validation.ts";

const accepting: Batch<string> = { make: async (_, names) => names.map(() => null) };
const change = (kind: string, name: string, stage = 0, batch = accepting): PlannedChange => ({
  action: "create",
  kind,
  name,
  details: [],
  ...inBatch(batch, name, stage),
});
const warn = (): void => {};
const stateOf = (content: object) => parseDesiredState(JSON.stringify(content), "blum.yaml");

test("kinds keep their order, stages order a kind, and an attempt comes alone", () => {
  const { batched: _, ...alone } = change("sql", "s");
  const changes = [
    { ...change("topic", "tried"), mayBeDenied: true },
    ...[change("topic", "a", 1), change("topic", "b"), change("topic", "c", 1)],
    ...[change("quota", "q"), change("quota", "q"), change("quota", "r")],
    ...[alone, alone],
  ];
  const steps = stepsOf(changes).map((step) => step.map(({ name }) => name).join());
  expect(steps).toEqual(["tried", "b", "a,c", "q,r", "q", "s", "s"]);
});

test("a large step takes several requests, and what a quota holds back is sent again while others pass", async () => {
  const throttled = new KafkaError({ code: "THROTTLING_QUOTA_EXCEEDED", message: "later", retriable: true });
  const requests: string[] = [];
  const batch: Batch<string> = {
    recordsOf: () => 1_000,
    async make(_, names) {
      requests.push(names.join());
      return names.map((name, at) => (at > 0 || name === "never" ? throttled : null));
    },
  };
  const step = ["a", "b", "never"].map((name) => change("topic", name, 0, batch));
  expect([...(await makeStep(null as never, step, warn))]).toEqual([[step[2], throttled]]);
  expect(requests).toEqual(["a,b", "never", "b,never", "never"]);
});

test("a refusal under a name that nobody has sent is not lost", () => {
  const error = new KafkaError({ code: "INVALID_REQUEST", message: "no", retriable: false });
  expect(
    refusalsByName(
      ["a", "b"],
      [
        { name: "b", error },
        { name: "a", error: null },
      ],
    ),
  ).toEqual([null, error]);
  expect(() => refusalsByName(["a"], [{ name: "b", error }])).toThrow(error);
});

test("topics share requests, and each is refused or made for itself", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  await admin.createTopics(["old_name", "kept", "bad", "grown"].map((name) => ({ name, partitions: 1 })));
  const [valid, invalid] = [{ "retention.ms": 5 }, { "retention.ms": "soon" }].map((configs) => ({ configs }));
  const { topics } = stateOf({
    topics: {
      one: valid,
      kept: valid,
      old_name: "absent",
      "old.name": {},
      two: invalid,
      bad: invalid,
      grown: { partitions: 2 },
    },
  });
  const creating = vi.spyOn(admin, "createTopics");
  const plan = await validated(admin, await topicChanges(admin, topics, "shop"));
  expect(plan.filter(({ obstacle }) => obstacle).map(({ name }) => name)).toEqual(["two", "bad"]);
  expect(creating).toHaveBeenCalledTimes(1);
  const refused: string[] = [];
  for (const step of stepsOf(plan))
    for (const { name } of (await makeStep(admin, step, warn)).keys()) refused.push(name);
  expect(refused.sort()).toEqual(["bad", "two"]);
  expect((await topicChanges(admin, topics, "shop")).map(({ name }) => name)).toEqual(["two", "bad"]);
});

test("the later of two entries for a quota wins", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  const { quotas } = stateOf({ quotas: [1, 2].map((rate) => ({ user: "ana", producer_byte_rate: rate })) });
  const plan = await validated(admin, await quotaChanges(admin, quotas));
  expect(plan.map(({ obstacle }) => obstacle)).toEqual([undefined, undefined]);
  for (const step of stepsOf(plan)) expect((await makeStep(admin, step, warn)).size).toBe(0);
  expect(await admin.describeQuotas()).toMatchObject([{ values: { producer_byte_rate: 2 } }]);
});
