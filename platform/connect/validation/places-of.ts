// Lists everything that a connector's configuration leads to: by its own settings, and by those of its converters,
// transforms, predicates and Kafka clients. Does no IO.
import { commaList } from "@blumfeld/core/base";
import { withPresentNames } from "@blumfeld/core/settings";
import { hostsIn } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import { hostPlace, type Place } from "../api/place.ts";
import { withoutPrefix } from "../plugins/plugin-settings.ts";
import type { Connector, PluginTable } from "../plugins/plugin-table.ts";
import { sinkGroupId, transactionalIdOf } from "../runtime/clients/client-settings.ts";
import { declaredPlaces } from "../settings/allowed-places.ts";
import { partsOf } from "../settings/connector-parts.ts";
import { hasTransactions } from "../settings/source-default.ts";

/** `given`: the configuration with its placeholders replaced. `worker`: the worker's properties. */
export function placesOf(table: PluginTable, worker: Config, given: Config): Place[] {
  const connector = table.find("connector", given["connector.class"] ?? "");
  if (connector === null) return [];
  const config = withPresentNames(connector.settings, given);
  return [
    ...connectorPlaces(connector, config),
    ...partPlaces(table, worker, config),
    ...kafkaPlaces(connector, worker, config),
  ];
}

/** The places of the connector itself, which it also uses without a worker, as behind an SQL table. */
export function connectorPlaces(connector: Connector, given: Config): Place[] {
  const config = withPresentNames(connector.settings, given);
  const own = connector.places?.(config) ?? [];
  const byName = Object.entries(config).flatMap(([name, value]) => placesByName(name, value.trim()));
  const isKnown = new Set([...own, ...byName].map(({ setting }) => setting));
  const declared = declaredPlaces(connector.settings, config, connector.kind === "sink" ? "write" : "read");
  return [...own, ...byName, ...declared.filter(({ setting }) => !isKnown.has(setting))];
}

/** The settings of Kafka's clients and of TLS have the same names behind every prefix, and no plug-in declares them. */
function placesByName(setting: string, value: string): Place[] {
  const is = (name: RegExp): boolean => name.test(setting);
  if (value === "" || is(/^reporter\./)) return [];
  if (is(/\.config\.providers$/)) return [{ setting, kind: "worker", use: "declares config providers of its own" }];
  if (is(/sasl\.jaas\.config$/) && /Krb5|\.location|\.file/i.test(value))
    return [{ setting, kind: "worker", use: "logs in with a file or a ticket of the worker's machine" }];
  if (is(/ssl\.(key|trust)store\.location$|sasl\.oauthbearer\..*\.file$/))
    return [{ setting, kind: "file", path: value, operation: "read" }];
  if (is(/sasl\.oauthbearer\..*\.url$/))
    return /^https?:/.test(value) ? addressPlaces(setting, value) : [{ setting, kind: "worker", use: "names a file" }];
  if (!is(/\.bootstrap\.servers$/)) return [];
  return commaList(value).map((server) => {
    const [, host = server, port] = /^(?:\w+:\/\/)?\[?(.*?)\]?:(\d+)$/.exec(server) ?? [];
    const place = hostPlace(setting, host, port === undefined ? null : Number(port));
    return place.kind === "host" ? { ...place, isBroker: true } : place;
  });
}

const addressPlaces = (setting: string, url: string): Place[] =>
  hostsIn(url).map(({ host, port }) => hostPlace(setting, host, port));

function partPlaces(table: PluginTable, worker: Config, config: Config): Place[] {
  const ofWorker = Object.entries(worker).flatMap(([name, url]) => (name.endsWith("schema.registry.url") ? url : []));
  return partsOf(config).flatMap(({ name, prefix, role }) => {
    const settings = table.find(role, name)?.settings ?? {};
    const own = withPresentNames(settings, withoutPrefix(config, prefix));
    const [url = "", proxy = ""] = [own["schema.registry.url"]?.trim(), own["proxy.host"]?.trim()];
    const proxySetting = config[`${prefix}proxy.host`] ? "proxy.host" : "schema.registry.proxy.host";
    const isForeign = Object.hasOwn(settings, "schema.registry.url") && !ofWorker.includes(url);
    return [
      ...declaredPlaces(settings, own, "read"),
      ...commaList(isForeign ? url : "").flatMap((one) => addressPlaces("schema.registry.url", withProtocol(one))),
      ...(proxy === "" ? [] : [hostPlace(proxySetting, proxy, Number(own["proxy.port"]) || null)]),
    ].map((place) => ({ ...place, setting: prefix + place.setting }));
  });
}

/** As the registry's client completes an address. */
const withProtocol = (url: string): string => (/^https?:\/\//.test(url) ? url : `http://${url}`);

/** The topics and groups whose names are known beforehand. The brokers check those that a pattern or a transform chooses. */
function kafkaPlaces(connector: Connector, worker: Config, config: Config): Place[] {
  const places: Place[] = [];
  const add = (
    setting: string,
    kind: "producer" | "consumer" | "admin",
    what: Omit<Extract<Place, { kind: "kafka" }>, "setting" | "kind" | "client" | "names">,
    names = commaList(config[setting]),
  ): void => {
    const client = new Map(Object.entries(withoutPrefix(config, `${kind}.override.`)));
    if (names.length > 0) places.push({ setting, kind: "kafka", client, names: [...new Set(names)], ...what });
  };
  const [reading, writing] = [
    { type: "topic", operation: "read" },
    { type: "topic", operation: "write" },
  ] as const;
  const name = config.name ?? "";
  if (connector.kind === "sink") {
    add("topics", "consumer", reading);
    add("errors.deadletterqueue.topic.name", "producer", writing);
    const setting = config["consumer.override.group.id"] === undefined ? "name" : "consumer.override.group.id";
    if (name !== "") add(setting, "consumer", { type: "group", operation: "read" }, [sinkGroupId(name, config)]);
    return places;
  }
  for (const [setting, { leadsTo }] of Object.entries(connector.settings))
    if (leadsTo === "topic" && commaList(config.transforms).length === 0) add(setting, "producer", writing);
  add("offsets.storage.topic", "admin", reading);
  add("offsets.storage.topic", "admin", writing);
  if (!hasTransactions(config, worker) || name === "") return places;
  const id = transactionalIdOf(worker["group.id"] ?? "connect-cluster", name, 0);
  add("name", "producer", { type: "transactional-id", operation: "write" }, [id]);
  // Whoever may write to the worker's topic can change the offsets of all connectors.
  const hint =
    "an exactly-once source writes its offsets itself, so set offsets.storage.topic to a topic of its own, which its owner may read and write";
  if (!config["offsets.storage.topic"])
    add("name", "producer", { ...writing, hint }, commaList(worker["offset.storage.topic"]));
  return places;
}

/** Of Kafka, a dry run uses only the topics of a sink: it joins no group, and writes nothing. */
export const isUsedInDryRun = (place: Place): boolean => place.kind !== "kafka" || place.setting === "topics";
