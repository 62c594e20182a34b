// Converts the settings of a Java application (StreamsConfig) to the options of `KafkaStreams`.
import {
  adminOptionsFromProperties,
  bytes,
  consumerOptionsFromProperties,
  type FromProperties,
  float32,
  float64,
  int16,
  int32,
  int64Number,
  type PropertiesSource,
  propertyTexts,
  type Serde,
  settingsFor,
  string,
  uuid,
} from "@blumfeld/client";
import { resolvePlaceholders } from "@blumfeld/host/security";
import { hasPrefix, isOfClient, prefixedSettings } from "./client-properties.ts";
import { checkRule, ruleOf } from "./other-settings.ts";
import type { KafkaStreamsOptions } from "./runtime/options.ts";

type Convert = (text: string, name: string) => unknown;

const wholeNumber: Convert = (text, name) => {
  if (/^\s*-?\d+\s*$/.test(text)) return Number(text);
  throw new TypeError(`${name}=${text} must be an integer`);
};
/** Java programs write the largest long for "never". A timer of Node.js waits for 24 days at most. */
const timerMs: Convert = (text, name) => Math.min(wholeNumber(text, name) as number, 2 ** 31 - 1);
const trueOrFalse: Convert = (text, name) => {
  if (/^\s*(true|false)\s*$/i.test(text)) return /true/i.test(text);
  throw new TypeError(`${name}=${text} must be true or false`);
};
const plain: Convert = (text) => text.trim();
const lowerCase: Convert = (text) => text.trim().toLowerCase();

const mapping: Readonly<Record<string, readonly [option: keyof KafkaStreamsOptions, convert: Convert]>> = {
  "acceptable.recovery.lag": ["acceptableRecoveryLag", wholeNumber],
  "application.id": ["applicationId", plain],
  "application.server": ["applicationServer", addressOf],
  "buffered.records.per.partition": ["bufferedRecordsMax", wholeNumber],
  "cache.max.bytes.buffering": ["cacheBytesMax", wholeNumber],
  "client.rack": ["rack", (text) => text.trim() || undefined],
  "commit.interval.ms": ["commitIntervalMs", wholeNumber],
  "consumer.isolation.level": ["isolationLevel", lowerCase],
  "default.deserialization.exception.handler": ["deserializationErrorHandler", handlerOf],
  "default.dsl.store": ["defaultStoreType", storeTypeOf],
  "default.key.serde": ["defaultKeySerde", serdeOf],
  "default.production.exception.handler": ["productionErrorHandler", handlerOf],
  "default.value.serde": ["defaultValueSerde", serdeOf],
  "deserialization.exception.handler": ["deserializationErrorHandler", handlerOf],
  "dsl.store.format": ["defaultStoreFormat", (text) => text.trim().toLowerCase().replace("default", "timestamped")],
  "dsl.store.suppliers.class": ["defaultStoreType", storeTypeOf],
  "errors.dead.letter.queue.topic.name": ["deadLetterTopic", plain],
  "group.protocol": ["groupProtocol", lowerCase],
  "isolation.level": ["isolationLevel", lowerCase],
  "max.task.idle.ms": ["maxTaskIdleMs", wholeNumber],
  "max.warmup.replicas": ["warmupReplicasMax", wholeNumber],
  "num.standby.replicas": ["standbyReplicas", wholeNumber],
  "num.stream.threads": ["streamThreads", wholeNumber],
  "probing.rebalance.interval.ms": ["probingRebalanceIntervalMs", timerMs],
  "processing.exception.handler": ["processingErrorHandler", handlerOf],
  "processing.exception.handler.global.enabled": ["handlesGlobalErrors", trueOrFalse],
  "processing.guarantee": ["processingGuarantee", plain],
  "production.exception.handler": ["productionErrorHandler", handlerOf],
  "repartition.purge.interval.ms": ["repartitionPurgeIntervalMs", wholeNumber],
  "replication.factor": ["replicationFactor", wholeNumber],
  "state.cleanup.delay.ms": ["stateCleanupDelayMs", wholeNumber],
  "state.dir": ["stateDirectory", plain],
  "statestore.cache.max.bytes": ["cacheBytesMax", wholeNumber],
  "task.timeout.ms": ["taskTimeoutMs", wholeNumber],
};

/** For some settings: other settings that take precedence if they are given too, as in Kafka Streams. */
const replacedBy: Readonly<Record<string, readonly string[]>> = {
  "cache.max.bytes.buffering": ["statestore.cache.max.bytes"],
  "default.deserialization.exception.handler": ["deserialization.exception.handler"],
  "default.dsl.store": ["dsl.store.suppliers.class"],
  "default.production.exception.handler": ["production.exception.handler"],
  "isolation.level": ["consumer.isolation.level"],
};

/** Settings of the consumer of the inputs that are options of the application here, with or without its prefixes. */
const ofMainConsumer: typeof mapping = {
  "auto.offset.reset": ["autoOffsetReset", resetOf],
  "group.instance.id": ["groupInstanceId", (text) => text.trim() || undefined],
  "heartbeat.interval.ms": ["heartbeatIntervalMs", wholeNumber],
  "max.poll.interval.ms": ["rebalanceTimeoutMs", wholeNumber],
  "session.timeout.ms": ["sessionTimeoutMs", wholeNumber],
};
const mainPrefixes = ["", "consumer.", "main.consumer."];

const mappedOf = (name: string) => mapping[name] ?? ofMainConsumer[name.replace(/^(main\.)?consumer\./, "")];

/** Whether other settings decide instead of this one, as in Kafka Streams. */
function isOverridden(name: string, texts: ReadonlyMap<string, string>): boolean {
  const has = (other: string, value: string) => texts.get(other)?.trim().toLowerCase() === value;
  const bare = name.replace(/^(\w+\.)?consumer\./, "");
  if (bare === "isolation.level" && has("processing.guarantee", "exactly_once_v2")) return true;
  // This library has no static members in streams groups. That changes only how soon tasks move.
  if (bare === "group.instance.id" && has("group.protocol", "streams")) return true;
  const stronger = mainPrefixes.slice(mainPrefixes.indexOf(name.slice(0, -bare.length)) + 1);
  const others = bare in ofMainConsumer ? stronger.map((prefix) => `${prefix}${bare}`) : replacedBy[name];
  return others?.some((other) => texts.has(other)) === true;
}

/**
 * Converts the properties of a Java application: the text of a file, or names and values. Settings of the clients, such as those for TLS and SASL, are
 * converted too. `ignored` lists the settings that have no effect here. Throws an error for a setting that would change results or the names of topics, but is
 * no option of `KafkaStreams`.
 */
export function streamsOptionsFromProperties(source: PropertiesSource): FromProperties<KafkaStreamsOptions> {
  const options: Record<string, unknown> = {};
  const ignored: string[] = [];
  const others = new Map<string, string>();
  const prefixed = new Map<string, string>();
  const texts = propertyTexts(source);
  const isKnown = (name: string) =>
    name in mapping || ruleOf("", name)?.kind === "refused" || hasPrefix(name) || isOfClient(name);
  // The placeholders in the settings of all clients are resolved by the client, which knows its secrets.
  const isOwn = (name: string) => !settingsFor("admin", { [name]: "" }).settings.has(name) && isKnown(name);
  const own = new Map([...texts].filter(([name]) => isOwn(name)));
  const { pairs, problems } = resolvePlaceholders(own, { declarations: texts, isSecret: () => false });
  if (problems.length > 0) throw new TypeError(problems.map(({ message }) => message).join("; "));
  for (const [name, given] of texts) {
    const text = pairs.get(name) ?? given;
    const mapped = mappedOf(name);
    const rule = hasPrefix(name) ? null : ruleOf("", name);
    if (isOverridden(name, texts)) ignored.push(name);
    else if (mapped !== undefined) options[mapped[0]] = mapped[1](text, name);
    else if (rule?.kind === "withoutEffect") ignored.push(name);
    else if (rule !== null) checkRule(rule, name, text);
    else if (hasPrefix(name)) prefixed.set(name, text);
    else others.set(name, text);
  }
  const { settings } = settingsFor("admin", others);
  const client = adminOptionsFromProperties(settings);
  const unshared = new Map([...others].filter(([name]) => !settings.has(name)));
  const { ignored: unused, ...forClients } = prefixedSettings(prefixed, unshared, settings);
  ignored.push(...client.ignored, ...unused);
  Object.assign(options, forClients);
  return { options: { ...client.options, ...options } as unknown as KafkaStreamsOptions, ignored };
}

function resetOf(text: string): KafkaStreamsOptions["autoOffsetReset"] {
  // The consumer's settings are only complete with an address, which is not used here.
  const consumer = { "bootstrap.servers": "localhost:9092", "auto.offset.reset": text };
  return consumerOptionsFromProperties(consumer).options.autoOffsetReset;
}

function addressOf(text: string, name: string): KafkaStreamsOptions["applicationServer"] {
  const match = /^\s*(.*):(\d+)\s*$/.exec(text);
  if (match !== null) return { host: match[1]!.replace(/^\[(.*)\]$/, "$1"), port: Number(match[2]) };
  if (text.trim() === "") return undefined;
  throw new TypeError(`${name}=${text} must be a host and a port, such as 10.0.0.5:7070`);
}

function storeTypeOf(text: string, name: string): KafkaStreamsOptions["defaultStoreType"] {
  if (/rocks_?db/i.test(text)) return "disk";
  if (/in_?memory/i.test(text)) return "memory";
  throw new TypeError(`${name}=${text} is not known here: use the option defaultStoreType, "disk" or "memory"`);
}

/**
 * Converts the name of one of Kafka's own error handlers, such as LogAndContinueExceptionHandler, to the decision that this handler always makes. Undefined:
 * the default, which is to fail.
 */
function handlerOf(text: string, name: string): (() => "fail" | "continue") | undefined {
  if (/\.(LogAndContinue(Processing)?ExceptionHandler)$/.test(text.trim())) return () => "continue";
  if (/\.(LogAndFail(Processing)?ExceptionHandler|DefaultProductionExceptionHandler)$/.test(text.trim()))
    return undefined;
  throw new TypeError(`${name}=${text} is a class in Java: write it as the option ${mapping[name]![0]}`);
}

const serdes: Readonly<Record<string, () => Serde<never>>> = {
  StringSerde: string as never,
  ByteArraySerde: bytes as never,
  BytesSerde: bytes as never,
  ShortSerde: int16 as never,
  IntegerSerde: int32 as never,
  LongSerde: int64Number as never,
  FloatSerde: float32 as never,
  DoubleSerde: float64 as never,
  UUIDSerde: uuid as never,
};

function serdeOf(text: string, name: string): Serde<never> {
  const make = serdes[/\.Serdes\$(\w+)$/.exec(text.trim())?.[1] ?? ""];
  if (make !== undefined) return make();
  throw new TypeError(`${name}=${text} is a class in Java: give a serde as the option ${mapping[name]![0]}`);
}
