import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { aclsOf, aclText } from "./access-changes.ts";
import { parseDesiredState } from "./desired-state.ts";
import { brokerLeftovers, labelTopics } from "./leftovers.ts";
import { topicChanges } from "./topic-changes.ts";

test("a plan names its own project's topics, and the undeclared values of declared names", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  const stateOf = (text: string) => parseDesiredState(text, "blum.yaml");
  const create = async (text: string, project?: string) => {
    for (const change of await topicChanges(admin, stateOf(text).topics, project)) await change.make(admin);
  };
  const leftovers = async (text: string) =>
    (await brokerLeftovers(admin, stateOf(text), "shop")).map(({ kind, name, text }) => `${kind} ${name}: ${text}`);
  const first = "topics: { orders: { configs: { retention.ms: 5000 } }, alerts: {} }";
  await create(first, "shop");
  await create("topics: { loans: {} }", "bank");
  await create("topics: { manual: {} }");
  expect(await leftovers(first)).toEqual([]);
  expect(await leftovers("topics: { orders: {} }")).toEqual([
    "topic alerts: the project shop no longer declares it, and it keeps its records",
    "topic orders: retention.ms=5000 is not in the file, and still applies",
  ]);
  expect(await leftovers("topics: { orders: { configs: { retention.ms: null } }, alerts: absent }")).toEqual([]);

  await labelTopics(admin, stateOf("topics: { manual: {}, loans: {}, missing: {} }"), "shop");
  expect(await leftovers(first)).toEqual([
    "topic manual: the project shop no longer declares it, and it keeps its records",
  ]);

  const [described] = await admin.describeConfigs([{ type: "topic", name: "orders" }]);
  expect(described!.entries.map(({ name }) => name)).not.toContain("blumfeld.project");
});

test("of two new topics whose names collide, the second has an obstacle", async () => {
  await using cluster = await startCluster();
  const { topics } = parseDesiredState("topics: { x.y: {}, x_y: {} }", "blum.yaml");
  const obstacles = (await topicChanges(cluster.admin(), topics)).map(({ obstacle }) => obstacle);
  expect(obstacles).toEqual([undefined, expect.stringContaining("collides with x.y")]);
});

test("of a declared user's ACLs, a plan names those that the file lacks", async () => {
  const declared = "allow User:ana read topic:orders";
  const other = "allow User:ana write topic:orders";
  const admin = {
    listTopics: async () => [],
    describeAcls: async () => [declared, other].flatMap((text) => aclsOf(text)),
  };
  const state = parseDesiredState(`acls: ["${declared}"]`, "blum.yaml");
  const found = await brokerLeftovers(admin as never, state, "shop");
  expect(found.map(({ name }) => name)).toEqual(aclsOf(other).map(aclText));
});
