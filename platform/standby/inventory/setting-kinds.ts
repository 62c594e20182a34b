// Dynamic settings as items of the inventory. The key is the resource's name and the setting's.
import { type ConfigEntry, type ConfigResourceType, KafkaError } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { groupDefinitions, updateModeOf } from "@blumfeld/core/model/settings";
import {
  allTopics,
  type Cluster,
  type DescribedTopic,
  describeSettings,
  hasTieredStorage,
  isRefusal,
  isSelected,
  throwFirst,
} from "../base/index.ts";
import { type ItemKind, type Items, ifSomeTopics, itemKey, keepsOwn, orRefusal, writeEach } from "./kind.ts";

export const settingIn = (key: string): { resource: string; name: string } => {
  const [resource, name] = JSON.parse(key);
  return { resource, name };
};

async function readSettings(
  { admin }: Cluster,
  type: ConfigResourceType,
  names: readonly string[],
  isCopied: (entry: ConfigEntry) => boolean,
): Promise<Items> {
  const described = await admin.describeConfigs(names.map((name) => ({ type, name })));
  throwFirst(described);
  return new Map(
    described.flatMap(({ entries, name }) =>
      // The prefix keeps an empty value from counting as unknown.
      entries.filter(isCopied).map((entry) => [itemKey(name, entry.name), `=${entry.value}`] as const),
    ),
  );
}

/** A resource's settings are changed together, because some are valid only with others. */
const settingsOfType = (type: ConfigResourceType): Pick<ItemKind, "command" | "guard" | "nameOf" | "write"> => ({
  command: "blum config alter",
  guard: async () => keepsOwn,
  write: ({ admin }, all) =>
    writeEach(groupBy(all, ({ key }) => settingIn(key).resource).values(), (list) => {
      const changes = list.map(({ key, value }) => ({
        name: settingIn(key).name,
        ...(value === null
          ? ({ operation: "delete" } as const)
          : ({ operation: "set", value: value.slice(1) } as const)),
      }));
      return admin.alterConfigs([{ type, name: settingIn(list[0]!.key).resource, changes }]);
    }),
  nameOf(key) {
    const { name, resource } = settingIn(key);
    return resource === "" ? name : `${name} of ${resource}`;
  },
});

async function configuredGroups({ admin }: Cluster): Promise<string[]> {
  const listed = await orRefusal(admin.listConfigResources(["group"]));
  if (!(listed instanceof KafkaError)) return listed.filter(({ type }) => type === "group").map(({ name }) => name);
  if (isRefusal(listed)) throw listed;
  // Brokers before Kafka 4.1 cannot list them. Only groups of the newer protocols have settings.
  const groups = await admin.listGroups();
  return groups.filter(({ type }) => /^(consumer|share|streams)$/i.test(type)).map(({ groupId }) => groupId);
}

export const groupSettingsKind: ItemKind = {
  ...settingsOfType("group"),
  id: "group-settings",
  title: "group settings",
  read: async (cluster) =>
    readSettings(
      cluster,
      "group",
      await configuredGroups(cluster),
      ({ name, source }) => source === "group" && Object.hasOwn(groupDefinitions, name),
    ),
};

export const clientMetricsKind: ItemKind = {
  ...settingsOfType("clientMetrics"),
  id: "client-metrics",
  title: "client metrics settings",
  excludedBy: ifSomeTopics,
  async read(cluster) {
    const listed = await orRefusal(cluster.admin.listConfigResources(["clientMetrics"]));
    if (listed instanceof KafkaError && isRefusal(listed)) throw listed;
    // Brokers that lack the request have no subscriptions.
    const names = listed instanceof KafkaError ? [] : listed.map(({ name }) => name);
    return readSettings(cluster, "clientMetrics", names, ({ source }) => source === "client-metrics");
  },
};

/** These say what a cluster is doing at the moment. */
const momentaryNames =
  /^blumfeld\.(role|(transaction\.)?producer\.id\.min)$|\.throttled\.rate$|^replica\.alter\.log\.dirs\./;
const machineNames = /^(listener|num|background|config|metric|remote)\.|^max\.connections\.per\.ip/;
const deletingNames = /^log\.(retention\.|cleanup\.policy)/;

async function readableTopics(cluster: Cluster): Promise<[string, DescribedTopic][]> {
  const names = [...cluster.topics.keys()].filter((name) => isSelected(allTopics, name));
  return [...(await describeSettings(cluster, names))].filter(
    (entry): entry is [string, DescribedTopic] => !(entry[1] instanceof KafkaError),
  );
}

export const clusterSettingsKind: ItemKind = {
  ...settingsOfType("broker"),
  id: "cluster-settings",
  title: "cluster settings",
  excludedBy: ifSomeTopics,
  read: (cluster) =>
    readSettings(
      cluster,
      "broker",
      [""],
      ({ name, source, value }) =>
        source === "dynamic-default-broker" &&
        value !== null &&
        updateModeOf(name) === "cluster-wide" &&
        !momentaryNames.test(name),
    ),
  async guard(target, changes) {
    const mayDelete = changes.some(({ key }) => deletingNames.test(settingIn(key).name));
    const topics = mayDelete ? await readableTopics(target) : [];
    const [ownTopic] =
      topics.find(([, { follows, own }]) => follows === "" && own["cleanup.policy"] !== "compact") ?? [];
    return (change) => {
      const { key, present, value } = change;
      const { name } = settingIn(key);
      if (machineNames.test(name)) return "they depend on a cluster's machines";
      if (ownTopic !== undefined && deletingNames.test(name))
        return `they could delete records of the cluster's own topic ${ownTopic}`;
      if (name !== "min.insync.replicas") return keepsOwn(change);
      // A controller writes this setting itself when it is new, and does not let it be removed.
      if (value === null) return "the cluster needs a value";
      return present === "=1" ? null : keepsOwn(change);
    };
  },
};

export const tieringKind: ItemKind = {
  ...settingsOfType("topic"),
  id: "tiering",
  title: "tiering settings",
  isSavedElsewhere: true,
  covers: (key, { topics }) => topics.has(settingIn(key).resource),
  read: async (cluster) =>
    new Map(
      (await readableTopics(cluster)).flatMap(([topic, { storage = {} }]) =>
        Object.entries(storage).map(([name, value]) => [itemKey(topic, name), `=${value}`] as const),
      ),
    ),
  async guard(target, changes, source) {
    if (!(await hasTieredStorage(target)))
      return () => "the cluster has no tiered storage, and needs disk space for the whole retention";
    const removed = changes.filter(({ value }) => value === null).map(({ key }) => settingIn(key).resource);
    const described = await describeSettings(source!, [...new Set(removed)]);
    return (change) =>
      described.get(settingIn(change.key).resource) instanceof KafkaError
        ? "the source's settings cannot be read"
        : keepsOwn(change);
  },
};
