// Which retention a topic for failed records gets, with a model of the topics' settings.
import { expect, test } from "vitest";
import type { Admin } from "../admin/admin.ts";
import { KafkaError } from "../base/errors.ts";
import { retainFailedRecords } from "./failure-retention.ts";

type Configs = Readonly<Record<string, string>>;
type Asked = Parameters<Admin["describeConfigs"]>[1];

interface Case {
  readonly source?: Configs;
  readonly dead?: Configs;
  readonly retentionMsMin?: number;
  /** The broker's settings among the synonyms. */
  readonly told?: Configs;
  readonly refused?: Readonly<Record<string, string>>;
}

const days = (count: number): Configs => ({ "retention.ms": String(count * 86_400_000) });
const forever = { "retention.ms": "-1" };
const denied = "TOPIC_AUTHORIZATION_FAILED";
const errorOf = (code: string | undefined) =>
  code === undefined ? null : new KafkaError({ code: code as typeof denied, message: code, retriable: false });

/** The settings of the topic afterwards, and the warnings. The cluster's default is two days. */
async function outcomeOf({ dead, refused = {}, retentionMsMin = 0, source, told = {} }: Case) {
  const topics: Record<string, Configs | undefined> = { source, dead };
  const warnings: string[] = [];
  const set = (request: string, configs: Configs | undefined) => {
    if (refused[request] === undefined) topics.dead = configs;
    return [{ error: errorOf(refused[request]) }] as never;
  };
  const ofBroker = (setting: string) =>
    Object.entries(told)
      .filter(([name]) => name.startsWith(`log.${setting.split(".")[0]}.`))
      .map(([name, value]) => ({ name, value }));
  const describe = (own: Configs | undefined, { includeSynonyms, keys }: Asked = {}) => ({
    error: errorOf(own === undefined ? "UNKNOWN_TOPIC_OR_PARTITION" : refused.describe),
    entries: Object.entries({ "cleanup.policy": "delete", ...days(2), ...own })
      .filter(([name]) => keys?.includes(name) ?? true)
      .map(([name, value]) => ({
        name,
        value,
        synonyms: includeSynonyms ? [{ name, value }, ...ofBroker(name)] : [],
        source: own?.[name] === undefined ? "default" : "dynamic-topic",
      })),
  });
  const admin: Pick<Admin, "alterConfigs" | "createTopics" | "describeConfigs"> = {
    describeConfigs: async (resources, asked) => resources.map(({ name }) => describe(topics[name], asked)) as never,
    createTopics: async ([topic]) => set("create", topic!.configs),
    alterConfigs: async ([one]) => set("alter", { [one!.changes[0]!.name]: one!.changes[0]!.value! }),
  };
  const logger = { info() {}, warn: (_: object, message: string) => void warnings.push(message) };
  await retainFailedRecords(admin, { topic: { name: "dead" }, sources: ["source"], retentionMsMin, logger });
  return [topics.dead, ...warnings];
}

test.each<[Case, Configs | undefined]>([
  [{}, undefined],
  [{ source: {} }, undefined],
  [{ source: days(0) }, undefined],
  [{ source: days(1) }, {}],
  [{ source: days(3) }, days(3)],
  [{ source: days(30), refused: { alter: denied } }, days(30)],
  [{ source: days(30), refused: { create: "TOPIC_ALREADY_EXISTS" } }, undefined],
  [{ source: days(30), refused: { create: "INVALID_REPLICATION_FACTOR" } }, undefined],
  [{ source: {}, retentionMsMin: 20 * 86_400_000 }, days(20)],
  [{ source: days(3), told: { "log.retention.hours": "48" }, refused: { alter: denied } }, days(3)],
  [{ source: days(2), told: { "log.retention.hours": "48" } }, {}],
  [{ source: days(2), told: { "log.retention.minutes": "2880" } }, {}],
  [{ source: days(2), told: { "log.retention.ms": "-1" } }, {}],
  [{ source: {}, told: { "log.cleanup.policy": "compact" } }, { "cleanup.policy": "delete" }],
  [{ source: forever }, forever],
  [{ source: { "retention.ms": "9223372036854775807" } }, forever],
  [{ source: { "cleanup.policy": "compact" } }, forever],
  [{ source: {}, dead: {} }, {}],
  [{ source: days(30), dead: {} }, days(30)],
  [{ source: days(30), dead: forever }, forever],
])("%j gives %j", async (given, expected) => {
  expect(await outcomeOf(given)).toEqual([expected]);
});

test.each<[Case, string]>([
  [{ dead: days(1) }, "dead deletes failed records after 86400000 ms; set retention.ms=2592000000"],
  [{ dead: {}, refused: { alter: denied } }, "AlterConfigs on dead"],
  [{ dead: {}, refused: { describe: denied } }, "DescribeConfigs"],
  [{ refused: { create: "POLICY_VIOLATION" } }, "dead may delete failed records earlier than source"],
])("%j changes nothing, and warns", async (given, warning) => {
  expect(await outcomeOf({ source: days(30), ...given })).toEqual([given.dead, expect.stringContaining(warning)]);
});

test.each(["compact", "compact,delete"])("a topic with cleanup.policy=%s is used, with a warning", async (policy) => {
  const dead = { "cleanup.policy": policy };
  expect(await outcomeOf({ dead })).toEqual([dead, expect.stringMatching(/dead is compacted.*cleanup.policy=delete/)]);
});
