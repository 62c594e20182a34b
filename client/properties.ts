// Converts the properties of Kafka's Java clients (`linger.ms=5`) to the options of this client. Knows every setting of Kafka's clients. An unknown name is
// refused, with the nearest known one as a suggestion. Settings without effect here are listed in `ignored`. A few are refused instead, because the program
// would behave differently without them: for example interceptor.classes.
import { isoDurationMs } from "@blumfeld/core/java";
import {
  adminDefinitions,
  consumerDefinitions,
  type Definitions,
  definitionOf,
  nearestName,
  type PairSource,
  parseProperties,
  parseSettings,
  producerDefinitions,
  type Settings,
} from "@blumfeld/core/model/settings";
import { resolvePlaceholders } from "@blumfeld/host/security";
import { clientError } from "./base/errors.ts";
import type { ClientOptions } from "./connection/options.ts";
import type { AutoOffsetReset, ConsumerOptions } from "./consumer/options.ts";
import type { Acks, ProducerOptions } from "./producer/options.ts";
import { isSecuritySetting, securityFromProperties } from "./security/security-properties.ts";
import type { ShareConsumerOptions } from "./share/options.ts";

/** Options made from a Java client's properties. */
export interface FromProperties<Options> {
  readonly options: Options;
  /** Settings in the given properties that have no effect in this client. */
  readonly ignored: readonly string[];
}

/** The text of a properties file, or its name-value pairs. */
export type PropertiesSource = string | PairSource;

type Convert = (value: unknown) => unknown;
type Mapping = Readonly<Record<string, readonly [option: string, convert?: Convert]>>;

const clientMapping: Mapping = {
  "bootstrap.servers": ["bootstrapServers"],
  "client.id": ["clientId"],
  "request.timeout.ms": ["requestTimeoutMs"],
  "default.api.timeout.ms": ["apiTimeoutMs"],
  "socket.connection.setup.timeout.ms": ["connectTimeoutMs"],
  "socket.connection.setup.timeout.max.ms": ["connectTimeoutMsMax"],
  "reconnect.backoff.ms": ["reconnectBackoffMs"],
  "reconnect.backoff.max.ms": ["reconnectBackoffMsMax"],
  "retry.backoff.ms": ["retryBackoffMs"],
  "retry.backoff.max.ms": ["retryBackoffMsMax"],
  "metadata.max.age.ms": ["metadataAgeMsMax"],
  "connections.max.idle.ms": ["connectionIdleMsMax"],
  "metadata.recovery.rebootstrap.trigger.ms": ["rebootstrapAfterMs"],
  "metadata.cluster.check.enable": ["clusterCheck"],
  "bootstrap.resolve.timeout.ms": ["bootstrapResolveTimeoutMs"],
  "enable.metrics.push": ["metricsPush"],
};

const producerMapping: Mapping = {
  ...clientMapping,
  acks: ["acks", (value): Acks => (value === "all" || value === "-1" ? "all" : (Number(value) as Acks))],
  "enable.idempotence": ["idempotent"],
  "batch.size": ["batchBytes"],
  "linger.ms": ["lingerMs"],
  "buffer.memory": ["bufferBytes"],
  "max.block.ms": ["blockMsMax"],
  "max.request.size": ["requestBytesMax"],
  "max.in.flight.requests.per.connection": ["inFlightRequestsMax"],
  retries: ["retriesMax"],
  "delivery.timeout.ms": ["deliveryTimeoutMs"],
  "compression.type": ["compression"],
  "partitioner.adaptive.partitioning.enable": ["partitionerAdaptive"],
  "partitioner.rack.aware": ["partitionerRackAware"],
  "client.rack": ["rack"],
  "metadata.max.idle.ms": ["metadataIdleMsMax"],
  "partitioner.class": ["partitioner", partitionerOf],
  "transactional.id": ["transactionalId"],
  "transaction.timeout.ms": ["transactionTimeoutMs"],
  "transaction.two.phase.commit.enable": ["twoPhaseCommit"],
};

const consumerMapping: Mapping = {
  ...clientMapping,
  "auto.offset.reset": ["autoOffsetReset", resetOf],
  "isolation.level": ["isolationLevel", (value) => String(value).toLowerCase()],
  "fetch.min.bytes": ["fetchBytesMin"],
  "fetch.max.wait.ms": ["fetchWaitMsMax"],
  "fetch.max.bytes": ["fetchBytesMax"],
  "max.partition.fetch.bytes": ["partitionBytesMax"],
  "max.poll.records": ["pollRecordsMax"],
  "check.crcs": ["checkCrcs"],
  "client.rack": ["rack"],
  "allow.auto.create.topics": ["allowAutoTopicCreation"],
  "group.id": ["groupId"],
  "group.instance.id": ["groupInstanceId"],
  "session.timeout.ms": ["sessionTimeoutMs"],
  "heartbeat.interval.ms": ["heartbeatIntervalMs"],
  "max.poll.interval.ms": ["pollIntervalMsMax"],
  "enable.auto.commit": ["autoCommit"],
  "auto.commit.interval.ms": ["autoCommitIntervalMs"],
  "group.protocol": ["groupProtocol", (value) => String(value).toLowerCase()],
  "group.remote.assignor": ["serverAssignor"],
  "partition.assignment.strategy": ["assignors", (value) => (value as readonly string[]).map(assignorOf)],
};

const shareConsumerMapping: Mapping = {
  ...clientMapping,
  "share.acknowledgement.mode": ["acknowledgement"],
  "share.acquire.mode": ["acquireMode", (value) => String(value).toLowerCase().replace("_", "-")],
  "fetch.min.bytes": ["fetchBytesMin"],
  "fetch.max.wait.ms": ["fetchWaitMsMax"],
  "fetch.max.bytes": ["fetchBytesMax"],
  "max.poll.records": ["pollRecordsMax"],
  "check.crcs": ["checkCrcs"],
  "client.rack": ["rack"],
  "group.id": ["groupId"],
};

/** The settings that a share consumer cannot have. Kafka's Java share consumer refuses them too: the group's configuration and the brokers decide instead. */
const notForShareGroups = [
  ...[
    "auto.offset.reset",
    "enable.auto.commit",
    "group.instance.id",
    "isolation.level",
    "partition.assignment.strategy",
  ],
  ...["session.timeout.ms", "heartbeat.interval.ms", "group.protocol", "group.remote.assignor"],
];

const assignorClasses: Readonly<Record<string, string>> = {
  RangeAssignor: "range",
  RoundRobinAssignor: "roundrobin",
  StickyAssignor: "sticky",
  CooperativeStickyAssignor: "cooperative-sticky",
};

/**
 * Returns this client's name for the assignor, because Java's properties contain the name of a class. The name of a class that is not Kafka's is returned
 * unchanged, and refused later with a list of the valid names.
 */
function assignorOf(className: string): string {
  return assignorClasses[className.replace(/^(class )?(.*\.)?/, "")] ?? className;
}

function partitionerOf(className: unknown): "round-robin" {
  if (String(className).replace(/^class /, "") === "org.apache.kafka.clients.producer.RoundRobinPartitioner")
    return "round-robin";
  throw unsupported("partitioner.class", String(className));
}

function unsupported(name: string, text: string): Error {
  return clientError("CLIENT_INVALID_OPTION", `${name}=${text} is not supported by this client; remove it`);
}

/** The kinds of Kafka clients, each with its own settings. */
export type ClientKind = "admin" | "producer" | "consumer" | "share-consumer";

const definitionsOf: Readonly<Record<ClientKind, Definitions>> = {
  admin: adminDefinitions,
  producer: producerDefinitions,
  consumer: consumerDefinitions,
  "share-consumer": consumerDefinitions,
};

/** The settings for one client, from a file that several clients share. */
export interface SharedSettings {
  readonly settings: ReadonlyMap<string, string>;
  /** Names of settings that no Kafka client has, such as `schema.registry.url` or a misspelled name. */
  readonly unknown: readonly string[];
}

/** Picks the settings for one kind of client, and leaves out those that only other kinds have. Java clients ignore unknown settings with a warning. */
export function settingsFor(kind: ClientKind, source: PropertiesSource): SharedSettings {
  const settings = new Map<string, string>();
  const unknown: string[] = [];
  for (const [name, value] of propertyTexts(source)) {
    const isOwn = name in definitionsOf[kind] && !(kind === "share-consumer" && notForShareGroups.includes(name));
    if (isOwn || name.startsWith(providersPrefix)) settings.set(name, value);
    else if (Object.values(definitionsOf).every((definitions) => !(name in definitions))) unknown.push(name);
  }
  return { settings, unknown };
}

const mustBeAbsent: readonly string[] = ["group.id", "interceptor.classes"];

/** Parses auto.offset.reset: `by_duration:P3DT4H` (KIP-1106), `earliest`, `latest` or `none`. */
function resetOf(value: unknown): AutoOffsetReset {
  const text = String(value).toLowerCase();
  const byDurationMs = text.startsWith("by_duration:") ? isoDurationMs(text.slice("by_duration:".length)) : null;
  return byDurationMs === null ? (text as AutoOffsetReset) : { byDurationMs };
}

function convert<Options>(
  definitions: Definitions,
  mapping: Mapping,
  source: PairSource,
  refused: readonly string[] = mustBeAbsent,
): FromProperties<Options> {
  const outcome = parseSettings(definitions, source);
  if (!outcome.ok) {
    const problems = outcome.problems.filter(
      ({ name }) => !name.endsWith(".serializer") && !name.endsWith(".deserializer"),
    );
    if (problems.length > 0)
      throw clientError("CLIENT_INVALID_OPTION", problems.map(({ message }) => message).join("; "));
    // A Java client requires serializers, so their absence is reported as a problem. This client needs none, since its records are already bytes. So fill in a
    // dummy value for each.
    const dummies = Object.fromEntries(outcome.problems.map(({ name }) => [name, "none"]));
    return convert(definitions, mapping, withPairs(source, dummies), refused);
  }
  const { settings } = outcome;
  for (const name of settings.unknown.keys()) {
    const near = nearestName(name, Object.keys(definitions));
    const hint = near === null ? "" : `; did you mean ${near}?`;
    throw clientError("CLIENT_INVALID_OPTION", `${name} is not a setting of Kafka's clients${hint}`);
  }
  const options: Record<string, unknown> = {};
  const ignored: string[] = [];
  for (const [name, text] of settings.givenTexts()) {
    if (mapping[name] === undefined && refused.includes(name)) throw unsupported(name, text);
    take(name, settings, mapping, options, ignored);
  }
  Object.assign(options, securityFromProperties(settings));
  return { options: options as Options, ignored };
}

function take(
  name: string,
  settings: Settings<Definitions>,
  mapping: Mapping,
  options: Record<string, unknown>,
  ignored: string[],
): void {
  const mapped = mapping[name];
  if (mapped !== undefined) {
    const [option, convertValue] = mapped;
    const value = settings.get(name);
    options[option] = convertValue === undefined ? value : convertValue(value);
    return;
  }
  const level = /^compression\.(gzip|lz4|zstd)\.level$/.exec(name);
  if (level !== null) {
    if (settings.get("compression.type") === level[1]) options.compressionLevel = settings.get(name);
    return;
  }
  if (isSecuritySetting(name, settings)) return;
  if (!name.endsWith(".serializer") && !name.endsWith(".deserializer")) ignored.push(name);
}

function withPairs(source: PairSource, more: Readonly<Record<string, string>>): Map<string, string> {
  const pairs = new Map<string, string>(Object.entries(more));
  if (source instanceof Map) for (const [name, value] of source) pairs.set(name, value);
  else if (Symbol.iterator in source)
    for (const { name, value } of source as Iterable<{ name: string; value: string }>) pairs.set(name, value);
  else for (const [name, value] of Object.entries(source)) pairs.set(name, String(value));
  return pairs;
}

/** Returns the names and values of a properties file, or of the name-value pairs that were given instead of a file. Placeholders stay as they are. */
export function propertyTexts(source: PropertiesSource): ReadonlyMap<string, string> {
  return withPairs(typeof source === "string" ? parseProperties(source) : source, {});
}

const providersPrefix = "config.providers";

/** The properties with placeholders replaced by their values (KIP-421). Throws CLIENT_INVALID_OPTION if a placeholder cannot be replaced. */
function pairsIn(source: PropertiesSource, definitions: Definitions): PairSource {
  const isSecret = (name: string): boolean => definitionOf(definitions, name)?.type === "PASSWORD";
  const { pairs, problems } = resolvePlaceholders(propertyTexts(source), { isSecret });
  if (problems.length > 0)
    throw clientError("CLIENT_INVALID_OPTION", problems.map(({ message }) => message).join("; "));
  return new Map([...pairs].filter(([name]) => !name.startsWith(providersPrefix)));
}

/** Converts a `producer.properties` of Kafka's Java producer. Throws CLIENT_INVALID_OPTION if a setting is unknown, invalid or not supported. */
export function producerOptionsFromProperties(source: PropertiesSource): FromProperties<ProducerOptions> {
  return convert(producerDefinitions, producerMapping, pairsIn(source, producerDefinitions));
}

/** Converts a `consumer.properties` of Kafka's Java consumer. Throws CLIENT_INVALID_OPTION if a setting is unknown, invalid or not supported. */
export function consumerOptionsFromProperties(source: PropertiesSource): FromProperties<ConsumerOptions> {
  return convert(consumerDefinitions, consumerMapping, pairsIn(source, consumerDefinitions));
}

/** Converts the properties of Kafka's Java share consumer. Throws CLIENT_INVALID_OPTION if a setting is unknown, invalid or not supported. */
export function shareConsumerOptionsFromProperties(source: PropertiesSource): FromProperties<ShareConsumerOptions> {
  return convert(consumerDefinitions, shareConsumerMapping, pairsIn(source, consumerDefinitions), [
    ...mustBeAbsent,
    ...notForShareGroups,
  ]);
}

/** Converts the properties of Kafka's Java admin client. Throws CLIENT_INVALID_OPTION if a setting is unknown, invalid or not supported. */
export function adminOptionsFromProperties(source: PropertiesSource): FromProperties<ClientOptions> {
  return convert(adminDefinitions, clientMapping, pairsIn(source, adminDefinitions));
}

/** For each option of this client that a Java property sets, the name of that property. */
export function propertyNamesOf(kind: "admin" | "producer" | "consumer"): ReadonlyMap<string, string> {
  const mapping = { admin: clientMapping, producer: producerMapping, consumer: consumerMapping }[kind];
  return new Map(Object.entries(mapping).map(([property, [option]]) => [option, property]));
}
