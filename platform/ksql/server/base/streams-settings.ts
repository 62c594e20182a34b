// The settings of Streams and of its clients: which a server and a request may set, and the options that they give.
import { settingsFor } from "@blumfeld/client";
import { type KafkaStreamsOptions, streamsOptionsFromProperties } from "@blumfeld/streams";
import { errorText, refusal } from "../../base/errors.ts";
import { type Properties, querySettings, querySettingsOf } from "../../base/query-settings.ts";

const prefix = "ksql.streams.";
const clientPrefix = /^(?:(?:main\.|restore\.)?consumer|producer)\./;

/** These only tune a query. None of them names a user, an address, a folder, a group or a class. */
const perQueryNames: ReadonlySet<string> = new Set([
  ...["auto.offset.reset", "processing.guarantee", "isolation.level", "commit.interval.ms", "max.task.idle.ms"],
  ...["cache.max.bytes.buffering", "statestore.cache.max.bytes", "buffered.records.per.partition", "task.timeout.ms"],
  ...["num.stream.threads", "num.standby.replicas", "replication.factor", "topology.optimization"],
  ...["acks", "batch.size", "compression.type", "linger.ms", "max.request.size", "delivery.timeout.ms"],
  ...["transaction.timeout.ms", "max.poll.records", "max.poll.interval.ms", "session.timeout.ms"],
  ...["fetch.min.bytes", "fetch.max.bytes", "fetch.max.wait.ms", "max.partition.fetch.bytes"],
]);

/** Accepted, because scripts and files have them. The reasons are logged at the start. */
const withoutEffect: Readonly<Record<string, string>> = {
  "num.stream.threads": "a server has one thread; start more servers to use more cores",
  "topology.optimization": "the planner chooses the topology",
};

/** The server decides these for each query. */
const decidedByServer =
  /^(application\.(id|server)|client\.id|group\.instance\.id|default\.(key|value)\.serde|.*exception\.handler)$/;
/** A query acts as its owner on the server's cluster, so no client of it may have a login or an address of its own. */
const loginOrAddress = /^(?:[a-z.]+\.)?(sasl\.|ssl\.|security\.protocol$|bootstrap\.servers$)/;

/** Returns a setting's name without the prefix `ksql.streams.`. */
const bareName = (name: string): string => (name.startsWith(prefix) ? name.slice(prefix.length) : name);

/** Whether a request may change this setting for its own queries. */
export const isPerQuery = (name: string): boolean =>
  Object.hasOwn(querySettings, name) || perQueryNames.has(bareName(name).replace(clientPrefix, ""));

/** Throws an SqlError if a request may not set this setting, or not to this value. */
export function checkProperty(name: string, value?: string): void {
  if (!isPerQuery(name))
    throw refusal(
      `A request cannot set ${name}. SHOW PROPERTIES lists what it can set; the others belong in the server's file.`,
    );
  if (value === undefined) return;
  // These two calls are made only for their errors: each throws if the value is invalid.
  querySettingsOf({ [name]: value });
  streamsOptionsOf({ [name]: value });
}

export type Tuning = Omit<Partial<KafkaStreamsOptions>, "applicationId" | "bootstrapServers">;

/**
 * Turns Java's properties of Streams into options, and lists the names that Streams ignores. The conversion needs a
 * bootstrap address, so it gets a placeholder, which is removed from the result.
 */
function parseStreamsProperties(texts: ReadonlyMap<string, string>) {
  const { ignored, options } = streamsOptionsFromProperties(
    new Map([...texts, ["bootstrap.servers", "localhost:9092"]]),
  );
  const { bootstrapServers: _, ...tuning } = options;
  return { ignored, tuning };
}

/**
 * Merges layers of settings into the options of Streams. A later layer wins, whichever prefix or older name it uses for
 * a setting. Throws an SqlError for an invalid value.
 */
export function streamsOptionsOf(...layers: readonly Properties[]): Tuning {
  const texts = new Map<string, string>();
  // Shorter names go first. The loop deletes `consumer.x` when it meets `x`, which must not happen within one layer.
  const byLength = (layer: Properties) =>
    Object.entries(layer).sort(([one], [other]) => bareName(one).length - bareName(other).length);
  for (const [given, value] of layers.flatMap(byLength)) {
    const name = bareName(given).replace(/^cache\.max\.bytes\.buffering$/, "statestore.cache.max.bytes");
    if (Object.hasOwn(querySettings, given) || Object.hasOwn(withoutEffect, name)) continue;
    // Streams prefers `consumer.x` to `x`, so an earlier layer's `consumer.x` has to go if this layer's `x` is to win.
    for (const earlier of texts.keys()) if (earlier.replace(clientPrefix, "") === name) texts.delete(earlier);
    if (name === "processing.guarantee") texts.set(name, guaranteeOf(value));
    else texts.set(name, name.endsWith("auto.offset.reset") ? value.toLowerCase() : value);
  }
  try {
    const { tuning } = parseStreamsProperties(texts);
    for (const [name, value, least] of [
      ["commit.interval.ms", tuning.commitIntervalMs, 0],
      ["statestore.cache.max.bytes", tuning.cacheBytesMax, 0],
      ["buffered.records.per.partition", tuning.bufferedRecordsMax, 1],
      ["task.timeout.ms", tuning.taskTimeoutMs, 1],
    ] as const)
      if (value !== undefined && value < least) throw new RangeError(`${name}=${value} must be at least ${least}`);
    if (![undefined, "read_committed", "read_uncommitted"].includes(tuning.isolationLevel))
      throw new RangeError(`isolation.level=${tuning.isolationLevel} must be read_committed or read_uncommitted`);
    // In Kafka Streams 0 means "as often as possible".
    return tuning.commitIntervalMs === 0 ? { ...tuning, commitIntervalMs: 1 } : tuning;
  } catch (error) {
    throw refusal(errorText(error));
  }
}

/** Normalizes a value of `processing.guarantee`. The older names of exactly-once mean `exactly_once_v2`. */
function guaranteeOf(text: string): string {
  const guarantee = text
    .trim()
    .toLowerCase()
    .replace(/^exactly_once(_beta)?$/, "exactly_once_v2");
  if (guarantee === "at_least_once" || guarantee === "exactly_once_v2") return guarantee;
  throw refusal(`processing.guarantee is '${text}'. Set it to at_least_once or exactly_once_v2.`);
}

export interface ServerProperties {
  /** The settings of Streams, without their prefix. */
  readonly streams: Properties;
  /** The settings that decide a query's plan, and so are stored with it. */
  readonly defaults: Properties;
  readonly warnings: readonly string[];
}

/**
 * Divides the settings of a server's file into those of Streams and the defaults of queries. `given` has all that the
 * file sets, and `unknown` those that are not settings of the server itself. Throws an SqlError for a setting that
 * cannot work.
 */
export function serverPropertiesOf(
  given: ReadonlyMap<string, string>,
  unknown: ReadonlyMap<string, string>,
): ServerProperties {
  // A name that an admin client knows too, without a prefix, configures all of the server's clients, and not Streams.
  const isOfAllClients = (name: string) => settingsFor("admin", { [name]: "" }).settings.has(name);
  const isOfStreams = (name: string) =>
    name.startsWith(prefix) || clientPrefix.test(name) || (perQueryNames.has(name) && !isOfAllClients(name));
  const streamsEntries = [...unknown].filter(([name]) => isOfStreams(name));
  for (const [name] of streamsEntries) {
    if (decidedByServer.test(bareName(name)))
      throw refusal(`${name} cannot be set, because the server decides it. Remove it.`);
    if (loginOrAddress.test(bareName(name)))
      throw refusal(`${name} cannot be set for single clients. Write it without a prefix, for all of them.`);
  }
  const streams = Object.fromEntries(streamsEntries.map(([name, value]) => [bareName(name), value]));
  // This call is made only to throw for an invalid value.
  streamsOptionsOf(streams);
  const offsetReset = streams["consumer.auto.offset.reset"] ?? streams["auto.offset.reset"];
  const mayBeIgnored = Object.entries(streams).filter(
    ([name]) => !Object.hasOwn(withoutEffect, name) && !perQueryNames.has(name),
  );
  return {
    streams,
    defaults: {
      ...Object.fromEntries([...given].filter(([name]) => Object.hasOwn(querySettings, name))),
      // The server's `auto.offset.reset` is stored under the one of its names that has the lowest precedence, so that a
      // request can override it under any name.
      ...(offsetReset !== undefined && { [resetName]: offsetReset }),
    },
    warnings: [
      ...Object.keys(streams).flatMap((name) =>
        Object.hasOwn(withoutEffect, name) ? [`${name} has no effect: ${withoutEffect[name]}`] : [],
      ),
      ...parseStreamsProperties(new Map(mayBeIgnored)).ignored.map((name) => `${prefix}${name} has no effect`),
    ],
  };
}

const resetName = `${prefix}consumer.auto.offset.reset`;

/**
 * Returns the name under which ALTER SYSTEM stores a setting. All spellings of `auto.offset.reset` become the one with
 * the lowest precedence, so that a request can override it under any of them.
 */
export const defaultName = (name: string): string => (name.endsWith("auto.offset.reset") ? resetName : name);

/** The beginnings of the names that `serverPropertiesOf` reads. */
export const streamsPrefixes: readonly string[] = ["consumer.", "producer.", ...perQueryNames];
