// Tests that a dead letter returns only through a topic that its group will read.
import { afterEach, expect, test, vi } from "vitest";
import { clientError } from "../base/errors.ts";
import { fakeReading, offline } from "../test-support/fake-clients.ts";
import { type ReplayAudience, ReplayTargets } from "./replay-targets.ts";

afterEach(() => void vi.restoreAllMocks());

const own = "billing-blumfeld-redelivery";
const letter = (fields: object = {}) =>
  ({ group: "billing", redeliveryTopic: own, message: { topic: "dead", partition: 1, offset: 7 }, ...fields }) as never;

/** `assigned`: the topics of each running group. */
function cluster(assigned: Record<string, string[]> = {}, audience: ReplayAudience = "auto") {
  const errors: Record<string, Error> = {};
  const admin = {
    describeTopics: vi.fn(async ([name]: [string]) => [
      { id: `id of ${name}`, error: errors[name] ?? null, authorizedOperations: null },
    ]),
    describeGroups: async (groups: string[]) =>
      groups.map((groupId) => ({
        groupId,
        state: groupId in assigned ? "Stable" : "Empty",
        members: (assigned[groupId] ?? []).map((topic) => ({ assignment: [{ topic: "rates" }, { topic }] })),
      })),
    listTopics: vi.fn().mockResolvedValue([]),
    listGroups: vi.fn(),
    describeShareGroupOffsets: async (group: string) => (group === "queue" ? [{ topic: "orders" }] : []),
    listOffsetsOfGroups: async (groups: string[]) =>
      groups.map((groupId) => ({ groupId, error: null, offsets: groupId === "stopped" ? [{ topic: "orders" }] : [] })),
  };
  const warn = vi.fn();
  return { admin, errors, warn, targets: new ReplayTargets(admin as never, offline, audience, { warn } as never) };
}

test.each([
  ["topic", own, null],
  ["auto", null, null],
  ["auto", own, own],
  ["group", null, own],
] as const)("for the audience %s, a letter that offers %s goes to %s", async (audience, redeliveryTopic, topic) => {
  expect(await cluster({}, audience).targets.redeliveryOf(letter({ redeliveryTopic }))).toBe(topic);
});

test("an unknown audience, and a letter without a group, are refused", async () => {
  expect(() => cluster({}, "all" as never)).toThrow(/audience=all .*CLIENT_INVALID_OPTION/);
  await expect(cluster().targets.redeliveryOf(letter({ group: null }))).rejects.toThrow(
    "dead-1 offset 7 does not name its group (CLIENT_INVALID_ARGUMENT)",
  );
});

test.each([
  [
    "UNKNOWN_TOPIC_OR_PARTITION",
    `offset 7 cannot go to group billing alone, because the topic ${own} is missing; .*--all-groups`,
  ],
  ["TOPIC_AUTHORIZATION_FAILED", `permission Write on ${own}`],
  ["REQUEST_TIMED_OUT", "^refused"],
  [null, `none of its members reads ${own}`],
] as const)("a redelivery topic that nobody would read is refused (%s)", async (code, reason) => {
  const { errors, targets } = cluster({ billing: ["orders"] });
  if (code !== null) errors[own] = clientError(code, "refused");
  await expect(targets.redeliveryOf(letter())).rejects.toThrow(new RegExp(reason));
});

test("the cluster is asked once for each topic, not for each letter", async () => {
  const { admin, targets } = cluster({ billing: ["orders", own] });
  for (let count = 0; count < 2; count++) {
    expect(await targets.redeliveryOf(letter())).toBe(own);
    await targets.checkIsCurrent("orders", null);
  }
  expect(admin.describeTopics).toHaveBeenCalledTimes(2);
});

test("letters do not return to a topic that is deleted, or that their group has left", async () => {
  const { errors, targets } = cluster({ billing: ["payments"] });
  errors.gone = clientError("UNKNOWN_TOPIC_OR_PARTITION", "missing");
  errors.hidden = clientError("TOPIC_AUTHORIZATION_FAILED", "denied");
  await targets.checkIsCurrent("orders", "stopped");
  await targets.checkIsCurrent("payments", "billing", "orders");
  await targets.checkIsCurrent("payments", null, "gone");
  await targets.checkIsCurrent("hidden", "billing");
  await expect(targets.checkIsCurrent("gone", null)).rejects.toThrow(/does not exist.*--moved gone=NEW_TOPIC`/);
  await expect(targets.checkIsCurrent("orders", "billing")).rejects.toThrow("group billing no longer reads it");
  await expect(targets.checkIsCurrent("typo", "billing", "orders")).rejects.toThrow(
    /return to typo, because group billing does not read it.*replaced orders .*--moved orders=/,
  );
});

test("a repartitioned topic takes letters only for groups that have stayed or returned", async () => {
  const { admin, targets } = cluster({ returned: ["orders"] });
  const journal = ["setup", "moved:billing", "moved:returned", "finished"];
  const valueText = () => '{"sourceId":"id of orders"}';
  admin.listTopics.mockResolvedValue([{ name: "wide.repartitioning" }]);
  fakeReading({ "wide.repartitioning": journal.map((key) => ({ keyText: () => key, valueText })) });
  for (const group of ["stayed", "returned"]) await targets.checkIsCurrent("orders", group);
  for (const group of ["billing", null])
    await expect(targets.checkIsCurrent("orders", group)).rejects.toThrow(/repartitioned.*--moved orders=wide`/);
  expect(admin.listTopics).toHaveBeenCalledOnce();
});

test("each other reader is named once: stopped, new and share groups too", async () => {
  const { admin, targets } = cluster({ billing: ["orders"], new: ["orders"], unrelated: ["payments"] });
  const groups = ["stopped", "billing", "new", "unrelated"].map((groupId) => ({
    groupId,
    type: "Classic",
    protocolType: "consumer",
  }));
  admin.listGroups.mockResolvedValue([...groups, { groupId: "queue", type: "Share" }]);
  expect(await targets.furtherReaders("orders", "billing")).toEqual(["new", "queue", "stopped"]);
  expect(await targets.furtherReaders("orders", "new")).toEqual(["billing"]);
  expect(await targets.furtherReaders("unread", null)).toEqual([]);
});

test("a cluster's only group is named too", async () => {
  const { admin, targets } = cluster();
  admin.listGroups.mockResolvedValue([{ groupId: "stopped", type: "Classic" }]);
  expect(await targets.furtherReaders("orders", null)).toEqual(["stopped"]);
});

test("a cluster that does not list its groups causes a warning", async () => {
  const { admin, targets, warn } = cluster();
  const denied = clientError("CLUSTER_AUTHORIZATION_FAILED", "denied");
  admin.listGroups.mockRejectedValueOnce(new TypeError("a bug")).mockRejectedValue(denied);
  await expect(targets.furtherReaders("orders", null)).rejects.toThrow("a bug");
  expect(await targets.furtherReaders("orders", null)).toEqual([]);
  expect(warn.mock.calls).toEqual([[{ error: denied.message }, expect.stringContaining("cannot be listed")]]);
});
