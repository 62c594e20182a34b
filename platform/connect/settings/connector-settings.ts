// The settings that every connector has beside those of its plug-in: names, defaults and headings are Kafka Connect's. Settings that begin with `blumfeld.` are
// this worker's own; another worker ignores them.
import {
  atLeast,
  blumfeldOnly,
  bool,
  className,
  distinct,
  high,
  int,
  list,
  long,
  low,
  medium,
  oneOf,
  oneOfAnyCase,
  otherOptions,
  required,
  short,
  string,
} from "@blumfeld/core/settings";
import { definePluginSettings, type PluginSetting, type PluginSettings, pluginSetting } from "../api/settings.ts";

type Display = Parameters<typeof pluginSetting>[2];

const common = (displayName: string, width: "SHORT" | "MEDIUM" | "LONG"): Display => ({
  group: "Common",
  displayName,
  width,
});
const errors = (displayName: string, width: "SHORT" | "MEDIUM"): Display => ({
  group: "Error Handling",
  displayName,
  width,
});
const exactlyOnce = (displayName: string): Display => ({ group: "Exactly Once Support", displayName, width: "SHORT" });
const restarts = (displayName: string): Display => ({ group: "Restarts", displayName, width: "SHORT" });

/**
 * Settings that Kafka Connect does not have: they say when failed connectors and tasks are started again. The worker's properties may contain the same
 * settings, as defaults for all connectors.
 */
export const restartSettings = definePluginSettings({
  "blumfeld.task.restarts.max": pluginSetting(
    blumfeldOnly(int(10, medium, atLeast(0))),
    "How often a failed connector or task starts again by itself before it stays FAILED. 0: never, as in Kafka Connect.",
    restarts("Restarts of a failed task"),
  ),
  "blumfeld.task.restart.delay.ms": pluginSetting(
    blumfeldOnly(long(1000, low, atLeast(1))),
    "The wait before the first restart. It doubles with each further one.",
    restarts("First wait before a restart"),
  ),
  "blumfeld.task.restart.delay.max.ms": pluginSetting(
    blumfeldOnly(long(300_000, low, atLeast(1))),
    "The longest wait before a restart. A task that has run for twice this time has all its restarts again.",
    restarts("Longest wait before a restart"),
  ),
  "blumfeld.task.retry.timeout.ms": pluginSetting(
    blumfeldOnly(long(3_600_000, medium, atLeast(-1))),
    "How long a task waits for another system that is unavailable before it fails. -1: forever, as in Kafka Connect.",
    restarts("Longest wait for another system"),
  ),
});

const commonSettings = definePluginSettings({
  name: pluginSetting(string(required, high), "The connector's name.", common("Connector name", "MEDIUM")),
  "connector.class": pluginSetting(
    string(required, high),
    "The connector: the name of a plug-in, or the Java class that it stands for.",
    common("Connector class", "LONG"),
  ),
  "connector.plugin.version": pluginSetting(
    string(null, medium),
    "Accepted and ignored: this worker has one version of each plug-in.",
    common("Connector version", "MEDIUM"),
  ),
  "tasks.max": pluginSetting(
    int(1, high, atLeast(1)),
    "The most tasks of the connector.",
    common("Tasks max", "SHORT"),
  ),
  "tasks.max.enforce": pluginSetting(
    bool(true, low),
    "Whether a connector that makes more tasks than tasks.max fails.",
    common("Enforce tasks max", "SHORT"),
  ),
  "key.converter": pluginSetting(
    className(null, low),
    "Turns keys into bytes and back. Default: the worker's.",
    common("Key converter class", "SHORT"),
  ),
  "key.converter.plugin.version": pluginSetting(
    string(null, low),
    "Accepted and ignored: this worker has one version of each plug-in.",
    common("Key converter version", "SHORT"),
  ),
  "value.converter": pluginSetting(
    className(null, low),
    "Turns values into bytes and back. Default: the worker's.",
    common("Value converter class", "SHORT"),
  ),
  "value.converter.plugin.version": pluginSetting(
    string(null, low),
    "Accepted and ignored: this worker has one version of each plug-in.",
    common("Value converter version", "SHORT"),
  ),
  "header.converter": pluginSetting(
    className(null, low),
    "Turns the values of headers into bytes and back. Default: the worker's.",
    common("Header converter class", "SHORT"),
  ),
  "header.converter.plugin.version": pluginSetting(
    string(null, low),
    "Accepted and ignored: this worker has one version of each plug-in.",
    common("Header converter version", "SHORT"),
  ),
  transforms: pluginSetting(list([], low, distinct), "Names for the transforms, in their order.", {
    group: "Transforms",
    displayName: "Transforms",
    width: "LONG",
  }),
  predicates: pluginSetting(list([], low, distinct), "Names for the predicates that transforms use.", {
    group: "Predicates",
    displayName: "Predicates",
    width: "LONG",
  }),
  "config.action.reload": pluginSetting(
    string("restart", low, oneOf("none", "restart")),
    "What to do when a config provider has a new value.",
    common("Reload Action", "MEDIUM"),
  ),
  "errors.retry.timeout": pluginSetting(
    long(0, medium, atLeast(-1)),
    "How long to try a record again that a converter or transform cannot handle for now. 0: not at all; -1: forever.",
    errors("Retry Timeout for Errors", "MEDIUM"),
  ),
  "errors.retry.delay.max.ms": pluginSetting(
    long(60_000, medium, atLeast(1)),
    "The longest wait between these attempts. The first is 300 ms, and it doubles.",
    errors("Maximum Delay Between Retries for Errors", "MEDIUM"),
  ),
  "errors.tolerance": pluginSetting(
    string("none", medium, oneOf("none", "all")),
    "none: a record that a converter or transform refuses fails the task. all: it is skipped.",
    errors("Error Tolerance", "SHORT"),
  ),
  "errors.log.enable": pluginSetting(
    bool(false, medium),
    "Whether to log each record that is skipped.",
    errors("Log Errors", "SHORT"),
  ),
  "errors.log.include.messages": pluginSetting(
    bool(false, medium),
    "Whether these log lines say which record it was: topic, partition, offset and timestamp.",
    errors("Log Error Details", "SHORT"),
  ),
  ...otherOptions({
    readElsewhere: {
      "*.converter.*": "recordConverters",
      "transforms.*": "transformSteps",
      "predicates.*": "transformSteps",
      "*.override.*": "clientSettings",
    },
  }),
});

/** The settings of every source connector. The settings of a topic creation group have the prefix `topic.creation.GROUP.` and are declared separately. */
export const sourceConnectorSettings = definePluginSettings({
  ...commonSettings,
  "topic.creation.groups": pluginSetting(
    list([], low, distinct),
    "Names for groups of topics with their own settings.",
    {
      group: "Topic Creation",
      displayName: "Topic Creation Groups",
      width: "LONG",
    },
  ),
  "exactly.once.support": pluginSetting(
    string("requested", medium, oneOfAnyCase("REQUIRED", "REQUESTED")),
    "required: refuse the configuration unless the connector can deliver exactly once.",
    exactlyOnce("Exactly once support"),
  ),
  "transaction.boundary": pluginSetting(
    string("poll", medium, oneOfAnyCase("INTERVAL", "POLL", "CONNECTOR")),
    "Where a transaction ends: after each batch, after a time, or where the connector says.",
    exactlyOnce("Transaction Boundary"),
  ),
  "transaction.boundary.interval.ms": pluginSetting(
    long(null, low, atLeast(0)),
    "The time between commits with transaction.boundary=interval. Default: the worker's offset.flush.interval.ms.",
    exactlyOnce("Transaction boundary interval"),
  ),
  "blumfeld.exactly.once": pluginSetting(
    blumfeldOnly(bool(false, medium)),
    "Whether this source writes its records and offsets in transactions. If neither this nor the workers' exactly.once.source.support is set, a new source does so where it can.",
    exactlyOnce("Exactly once on any worker"),
  ),
  "offsets.storage.topic": pluginSetting(string(null, low), "A topic of its own for the connector's offsets.", {
    group: "offsets.topic",
    displayName: "Offsets topic",
    width: "LONG",
  }),
  ...restartSettings,
  ...otherOptions({ readElsewhere: { "topic.creation.*": "topicCreationSettings" } }),
});

/** Whether a source's own configuration turns on exactly-once delivery. */
export const asksExactlyOnce = (config: Readonly<Record<string, string>>): boolean =>
  config["blumfeld.exactly.once"]?.trim().toLowerCase() === "true";

/** The settings of every sink connector. */
export const sinkConnectorSettings = definePluginSettings({
  ...commonSettings,
  topics: pluginSetting(list([], high), "The topics to read.", common("Topics", "LONG")),
  "topics.regex": pluginSetting(
    string("", high),
    "Reads all topics whose whole name matches this regular expression. Set either this or topics.",
    common("Topics regex", "LONG"),
  ),
  "errors.deadletterqueue.topic.name": pluginSetting(
    string("", medium),
    "The topic for records that are skipped. Empty: they are lost.",
    errors("Dead Letter Queue Topic Name", "MEDIUM"),
  ),
  "errors.deadletterqueue.topic.replication.factor": pluginSetting(
    short(3, medium),
    "Used when this topic is created. -1: the brokers' default.",
    errors("Dead Letter Queue Topic Replication Factor", "MEDIUM"),
  ),
  "errors.deadletterqueue.context.headers.enable": pluginSetting(
    bool(false, medium),
    "Whether dead letters have headers that say where the record came from and what was wrong with it.",
    errors("Enable Error Context Headers", "MEDIUM"),
  ),
  ...restartSettings,
});

/**
 * The settings of a topic creation group. Their names begin with `topic.creation.GROUP.` or `topic.creation.default.`. Other settings with these prefixes are
 * settings of the new topics.
 */
export function topicCreationSettings(group: string): PluginSettings {
  const display: Display = { group: `Topic Creation: ${group}` };
  const isDefault = group === "default";
  const counts: Record<string, PluginSetting> = {
    "replication.factor": pluginSetting(
      isDefault ? short(required, low) : short(null, low),
      "The replication factor of new topics. -1: the brokers' default.",
      { ...display, displayName: `Replication Factor for Topics in Group ${group}`, width: "LONG" },
    ),
    partitions: pluginSetting(
      isDefault ? int(required, low) : int(null, low),
      "The number of partitions of new topics. -1: the brokers' default.",
      { ...display, displayName: `Partition Count for Topics in Group ${group}`, width: "LONG" },
    ),
  };
  if (isDefault) return counts;
  return {
    include: pluginSetting(
      list(required, low),
      "Regular expressions; a topic belongs to the group if one matches its whole name.",
      {
        ...display,
        displayName: `Inclusion Topic Pattern for ${group}`,
        width: "LONG",
      },
    ),
    exclude: pluginSetting(list([], low), "Regular expressions for topics that do not belong to the group after all.", {
      ...display,
      displayName: `Exclusion Topic Pattern for ${group}`,
      width: "LONG",
    }),
    ...counts,
  };
}
