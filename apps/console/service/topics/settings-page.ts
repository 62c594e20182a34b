// `api/settings`: the settings of a topic, broker or group, where each value comes from, and which value would apply if this one were removed.
import type { Admin, ConfigEntry, ConfigResourceType, ConfigSource } from "@blumfeld/client";
import { topicSynonyms } from "@blumfeld/core/model/settings";
import type { Setting, SettingSource, SettingsOwner, SettingsPage } from "../../contract/index.ts";
import { partOf } from "../base/cached.ts";
import { badRequest } from "../base/console-error.ts";
import { permissionOf } from "../base/permissions.ts";
import type { ClusterView } from "../watch/cluster-view.ts";

export const settingsOwners: Readonly<Record<SettingsOwner, ConfigResourceType>> = {
  topic: "topic",
  broker: "broker",
  group: "group",
  clientMetrics: "clientMetrics",
};

const sources: Readonly<Record<ConfigSource, SettingSource>> = {
  "dynamic-topic": "own",
  "dynamic-broker": "broker",
  "dynamic-default-broker": "allBrokers",
  "static-broker": "file",
  default: "default",
  "dynamic-broker-logger": "own",
  "client-metrics": "own",
  group: "own",
  unknown: "unknown",
};

export async function readSettings(admin: Admin, type: SettingsOwner, name: string): Promise<Setting[]> {
  const resource = { type: settingsOwners[type], name };
  const options = { includeSynonyms: true, includeDocumentation: true, timeoutMs: 10_000 };
  const [described] = await admin.describeConfigs([resource], options);
  if (described!.error !== null) throw described!.error;
  const isOwn = ({ source }: ConfigEntry): boolean => source === "dynamic-topic";
  const above = type === "topic" && described!.entries.some(isOwn) ? await brokerValues(admin) : null;
  return described!.entries
    .map((entry) => settingOf(entry, type, above))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}

/**
 * Returns a function that tells which value of a setting a topic inherits from its brokers. Brokers have some of these settings in another unit, such as hours.
 */
async function brokerValues(admin: Admin): Promise<(name: string) => string | null> {
  const { nodes } = await admin.describeCluster({ timeoutMs: 5_000 });
  const keys = [...new Set(Object.values(topicSynonyms).flatMap((list) => list.map(({ name }) => name)))];
  const broker = { type: "broker" as const, name: String(nodes[0]?.nodeId ?? "") };
  const [described] = await admin.describeConfigs([broker], { keys, timeoutMs: 5_000 });
  const values = new Map(described!.entries.map(({ name, value }) => [name, value]));
  return (name) => {
    const found = topicSynonyms[name]?.find((synonym) => values.get(synonym.name) != null);
    const value = found === undefined ? null : values.get(found.name)!;
    return found === undefined || found.factor === 1 ? value : String(BigInt(value!) * BigInt(found.factor));
  };
}

/** `above` tells which value a topic would inherit from its brokers. Null where inherited values are not needed. */
function settingOf(entry: ConfigEntry, type: SettingsOwner, above: ((name: string) => string | null) | null): Setting {
  const { documentation, isReadOnly, isSensitive, name, source, synonyms, value } = entry;
  const sourceOf = (from: ConfigSource): SettingSource =>
    type === "broker" && from === "dynamic-broker" ? "own" : sources[from];
  const places = synonyms.map((synonym) => ({ source: sourceOf(synonym.source), value: synonym.value }));
  const inherited = places.find((place) => place.source !== "own");
  return {
    name,
    value,
    source: sourceOf(source),
    inherited: sourceOf(source) !== "own" ? value : above === null ? (inherited?.value ?? null) : above(name),
    type: entry.type,
    isSecret: isSensitive,
    isReadOnly,
    documentation,
    places,
  };
}

export async function settingsPage(view: ClusterView, type: string, name: string): Promise<SettingsPage> {
  if (!Object.hasOwn(settingsOwners, type))
    throw badRequest(`${type} has no settings`, `use ${Object.keys(settingsOwners).join(", ")}`);
  const { admin, principal } = view.parts;
  const settings = await partOf(view.parts, () => readSettings(admin, type as SettingsOwner, name));
  const { value: cluster } = await view.cluster.part(60_000);
  const bits =
    type === "topic"
      ? (view.topics.described.value?.topics.get(name)?.operations ?? null)
      : (cluster?.authorizedOperations ?? null);
  const resource =
    type === "topic"
      ? ({ resourceType: "topic", resourceName: name } as const)
      : ({ resourceType: "cluster", resourceName: "kafka-cluster" } as const);
  return { settings, canChange: permissionOf(bits, principal, { ...resource, operation: "alter-configs" }) };
}
