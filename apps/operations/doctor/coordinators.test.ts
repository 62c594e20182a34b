// When the doctor names a coordinator's topic that cannot be created.
import { expect, test } from "vitest";
import { checkCoordinators } from "./coordinators.ts";

const brokers = [
  { nodeId: 1, isFenced: true },
  { nodeId: 2, isFenced: false },
];

function check(missing: string, value: string, error: object | null = null) {
  const admin = {
    describeTopics: async (names: string[]) =>
      names.map((name) => ({ error: name === missing ? { code: "UNKNOWN_TOPIC_OR_PARTITION" } : null })),
    async describeConfigs(resources: unknown, { keys }: { keys: string[] }) {
      expect(resources).toEqual([{ type: "broker", name: "2" }]);
      return [{ error, entries: keys.map((name) => ({ name, value })) }];
    },
  };
  return checkCoordinators(admin as never, brokers);
}

test.each(["__consumer_offsets", "__transaction_state", "__share_group_state"])("%s lacks a broker", async (topic) => {
  const text = expect.stringContaining(`${topic} cannot be created, because it needs 3 brokers and the cluster has 2`);
  expect(await check(topic, "3")).toMatchObject([{ text }]);
  expect(await check(topic, "2")).toEqual([]);
});

test("settings are needed only for a missing topic, and only if the user may see them", async () => {
  expect(await check("none", "3", new Error("lost"))).toEqual([]);
  expect(await check("__consumer_offsets", "3", { code: "CLUSTER_AUTHORIZATION_FAILED" })).toEqual([]);
  await expect(check("__consumer_offsets", "3", new Error("lost"))).rejects.toThrow("lost");
});
