import { seededRandom } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { planAdoptions } from "./adoption-plan.ts";

const folder = { topic: "orders", topicId: "id", partition: 0, isStray: true, lastEpoch: 3 };
const settings = new Map([
  ["default.replication.factor", 2],
  ...["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"].flatMap(
    (prefix): [string, number][] => [
      [`${prefix}.num.partitions`, 50],
      [`${prefix}.replication.factor`, 4],
    ],
  ),
]);
const keepsAll = [
  { name: "cleanup.policy", value: "delete" },
  { name: "retention.ms", value: "-1" },
  { name: "retention.bytes", value: "-1" },
];

function imageWith(name: string, id: string, first: object = {}) {
  const partitions = [
    { leader: -1, leaderEpoch: 0, replicas: [1, 2, 3], ...first },
    { leader: -1, leaderEpoch: 8, replicas: [1] },
  ];
  const topic = { name, id, partitions };
  const topics = { byId: new Map([[id, topic]]), get: (asked: string) => (asked === name ? topic : undefined) };
  return { topics, configs: { topic: () => new Map([["retention.ms", "7"]]) } };
}

function planned(folders: object[], image = imageWith("other", "other"), options: object = {}) {
  const stored = { image, deletedTopicIds: new Set(["deleted"]) };
  const sources = { settings, options, stored, random: seededRandom(1), images: [image] };
  return planAdoptions(sources as never, folders.map((more) => ({ ...folder, ...more })) as never);
}

test("an unknown topic takes its shape from the best folders, and deletes no record", () => {
  expect(planned([{}, { partition: 2, lastEpoch: 5 }, { lastEpoch: 9 }])).toMatchObject([
    {
      name: "orders",
      topicId: "id",
      outcome: "adopted",
      partitionCount: 3,
      replicationFactor: 2,
      leaderEpoch: 10_005,
      configs: keepsAll,
      areConfigsKnown: false,
    },
  ]);
});

test("folders of two topics with one name, or without ids, are not mixed", () => {
  const plans = planned([{}, { topicId: "later" }, { topicId: null }, { topicId: null, topic: "users" }]);
  expect(plans.map(({ topicId }) => topicId)).toEqual(["id", "later", expect.any(String), expect.any(String)]);
});

test.each([
  ["__consumer_offsets", [{ name: "cleanup.policy", value: "compact" }]],
  ["__transaction_state", [{ name: "cleanup.policy", value: "compact" }]],
  ["__share_group_state", keepsAll],
])("%s takes its shape from the settings, and never replaces the cluster's own", (topic, configs) => {
  expect(planned([{ topic }])).toMatchObject([
    { outcome: "adopted", partitionCount: 50, replicationFactor: 4, configs },
  ]);
  expect(planned([{ topic }], imageWith(topic, "later"), { topics: [topic] })).toMatchObject([{ outcome: "left" }]);
});

test("a known topic keeps its name, id, shape and settings", () => {
  const known = { topicId: "id", partitionCount: 2, replicationFactor: 3, leaderEpoch: 10_008, areConfigsKnown: true };
  expect(planned([{}], imageWith("renamed", "id"))).toMatchObject([
    { ...known, name: "renamed", outcome: "adopted", configs: [{ value: "7" }] },
  ]);
  const led = imageWith("orders", "id", { leader: 1 });
  expect(planned([{ isStray: false, topicId: null }], led, { mode: "join" })).toMatchObject([
    { ...known, outcome: "offered" },
  ]);
});

test.each([{ leader: 0 }, { leaderEpoch: 1 }])(
  "a stray folder of a partition with %j is only copied on request",
  (first) => {
    const image = imageWith("orders", "id", first);
    expect(planned([{}], image)).toMatchObject([{ outcome: "left" }]);
    expect(planned([{}], image, { topics: ["orders"] })).toMatchObject([
      { outcome: "copied", topicId: expect.stringMatching(/^.{22}$/), configs: keepsAll },
    ]);
  },
);

test("a deleted topic is left, but not one whose name is taken", () => {
  const plans = planned([{ topicId: "deleted" }, {}], imageWith("orders", "later"));
  expect(plans.map(({ outcome }) => outcome)).toEqual(["left", "adopted"]);
});
