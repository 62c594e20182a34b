// The settings of the three mirror connectors. Names, defaults and meanings are those of MirrorMaker 2.
//
// The settings of the Kafka clients are not in these tables. Any of them can be given, after the name of the cluster: `source.cluster.security.protocol`.
import {
  type Config,
  type ConfigProblem,
  definePluginSettings,
  type PluginSetting,
  pluginSetting,
  type SettingsOf,
} from "@blumfeld/connect";
import {
  atLeast,
  bool,
  type Definition,
  high,
  int,
  list,
  long,
  low,
  nonEmptyString,
  oneOf,
  otherOptions,
  required,
  short,
  string,
} from "@blumfeld/core/settings";
import { needlessSettings } from "../base/other-options.ts";
import { clientProblems } from "./clients.ts";
import { nameFilter } from "./name-filter.ts";

const inGroup =
  (group: string) =>
  <Value>(definition: Definition<Value>, text: string): PluginSetting<Value> =>
    pluginSetting(definition, text, { group });
const clusters = inGroup("Clusters");
const topics = inGroup("Topics");
const groups = inGroup("Groups");
const offsets = inGroup("Offsets");
const names = inGroup("Names");

const javaPackage = "org.apache.kafka.connect.mirror";
/** Accepts one of MirrorMaker's own classes, by its full Java name or without the package. Others would have to run in a JVM. */
const knownClass = (...classNames: readonly string[]): Definition<string> =>
  string(
    `${javaPackage}.${classNames[0]}`,
    low,
    oneOf(...classNames.map((name) => `${javaPackage}.${name}`), ...classNames),
  );

const commonSettings = definePluginSettings({
  enabled: clusters(bool(true, low), "false: the connector does nothing."),
  "source.cluster.alias": clusters(
    string(required, high, nonEmptyString),
    "The name of the cluster that is read. It becomes part of the names of topics at the target.",
  ),
  "target.cluster.alias": clusters(string("target", high, nonEmptyString), "The name of the cluster that is written."),
  "source.cluster.bootstrap.servers": clusters(
    string(required, high),
    "The cluster that is read. All settings of Kafka's clients can stand behind source.cluster.",
  ),
  "target.cluster.bootstrap.servers": clusters(
    string(required, high),
    "The cluster that is written: the one that the worker uses. All settings of Kafka's clients can stand behind target.cluster.",
  ),
  "admin.timeout.ms": clusters(
    long(60_000, low, atLeast(1)),
    "The longest wait for a response about topics or groups.",
  ),
  "replication.policy.class": names(
    knownClass("DefaultReplicationPolicy", "IdentityReplicationPolicy"),
    "DefaultReplicationPolicy: orders becomes SOURCE.orders. IdentityReplicationPolicy: topics keep their names.",
  ),
  "replication.policy.separator": names(
    string(".", low, nonEmptyString),
    "What stands between the source's name and the topic.",
  ),
  "replication.policy.internal.topic.separator.enabled": names(
    bool(true, low),
    "Whether the separator is also used in the names of internal topics. false: they have a dot.",
  ),
  ...needlessSettings({
    "metric.reporters": "the worker's own metrics show the mirror",
    "metric.names.formats": "the worker's own metrics show the mirror",
  }),
  ...otherOptions({
    refused: {
      "forwarding.admin.class": [
        "create the target's topics yourself if the mirror must not, and remove it",
        "forwardingadmin",
      ],
      "use.defaults.from": ["set the source's defaults on the target's brokers, and remove it", "target"],
    },
    readElsewhere: Object.fromEntries(
      ["source.*", "target.*", "producer.*", "consumer.*", "admin.*"].map((name) => [name, "clientSettings"]),
    ),
    withoutEffect: {
      "add.source.alias.to.metrics": "the worker's own metrics show the mirror",
      "auto.include.jmx.reporter": "the worker's own metrics show the mirror",
      "use.incremental.alter.configs": "only the settings that differ are changed",
    },
  }),
});

const topicChoice = definePluginSettings({
  topics: topics(list([".*"], high), "Patterns for the topics to mirror."),
  "topics.exclude": topics(
    list(["mm2.*\\.internal", ".*\\.replica", "__.*"], high),
    "Patterns for the topics to exclude.",
  ),
  "topic.filter.class": topics(knownClass("DefaultTopicFilter"), "What reads the two settings above."),
  ...otherOptions({ renamed: { "topics.blacklist": "topics.exclude" } }),
});

const syncsPlace = definePluginSettings({
  "offset-syncs.topic.location": offsets(
    string("source", low, oneOf("source", "target")),
    "The cluster that has the topic of offset syncs. The source and the checkpoint connector need the same value.",
  ),
});

export const sourceSettings = definePluginSettings({
  ...commonSettings,
  ...topicChoice,
  ...syncsPlace,
  "replication.factor": topics(int(2, low), "The copies of each new topic. -1: as many as the target's default."),
  "heartbeats.replication.enabled": topics(
    bool(true, low),
    "Whether heartbeats are mirrored even if `topics` does not include them.",
  ),
  "refresh.topics.enabled": topics(bool(true, low), "Whether to look for new topics and partitions."),
  "refresh.topics.interval.seconds": topics(long(600, low, atLeast(1)), "How often to look for them."),
  "sync.topic.configs.enabled": topics(
    bool(true, low),
    "Whether topics get the settings that they have in the source.",
  ),
  "sync.topic.configs.interval.seconds": topics(long(600, low, atLeast(1)), "How often to compare them."),
  "config.properties.exclude": topics(
    list(
      [
        "follower.replication.throttled.replicas",
        "leader.replication.throttled.replicas",
        "message.timestamp.difference.max.ms",
        "log.message.timestamp.before.max.ms",
        "log.message.timestamp.after.max.ms",
        "message.timestamp.type",
        "unclean.leader.election.enable",
        "min.insync.replicas",
      ],
      high,
    ),
    "Patterns for the settings of topics that are not copied.",
  ),
  "config.property.filter.class": topics(knownClass("DefaultConfigPropertyFilter"), "What reads the setting above."),
  "sync.topic.acls.enabled": topics(bool(true, low), "Whether access rules (ACLs) for topics are copied."),
  "sync.topic.acls.interval.seconds": topics(long(600, low, atLeast(1)), "How often to compare them."),
  "emit.offset-syncs.enabled": offsets(bool(true, low), "Whether offset syncs are written. Checkpoints need them."),
  "offset-syncs.topic.replication.factor": offsets(short(3, low), "The copies of the topic of offset syncs."),
  "offset.lag.max": offsets(long(100, low, atLeast(0)), "How many records there may be between two offset syncs."),
  "consumer.poll.timeout.ms": offsets(long(1000, low, atLeast(0)), "The longest wait for new records, up to a second."),
  ...otherOptions({ renamed: { "config.properties.blacklist": "config.properties.exclude" } }),
});

export const checkpointSettings = definePluginSettings({
  ...commonSettings,
  ...topicChoice,
  ...syncsPlace,
  groups: groups(list([".*"], high), "Patterns for the groups to take along."),
  "groups.exclude": groups(
    list(["console-consumer-.*", "connect-.*", "__.*"], high),
    "Patterns for the groups to exclude.",
  ),
  "group.filter.class": groups(knownClass("DefaultGroupFilter"), "What reads the two settings above."),
  "refresh.groups.enabled": groups(bool(true, low), "Whether to look for new groups."),
  "refresh.groups.interval.seconds": groups(long(600, low, atLeast(1)), "How often to look for them."),
  "emit.checkpoints.enabled": offsets(bool(true, low), "Whether checkpoints are written."),
  "emit.checkpoints.interval.seconds": offsets(long(60, low, atLeast(1)), "How often."),
  "checkpoints.topic.replication.factor": offsets(short(3, low), "The copies of the topic of checkpoints."),
  "sync.group.offsets.enabled": offsets(
    bool(false, low),
    "Whether groups also get their offsets at the target, while they have no members there.",
  ),
  "sync.group.offsets.interval.seconds": offsets(long(60, low, atLeast(1)), "How often."),
  "consumer.poll.timeout.ms": offsets(
    long(1000, low, atLeast(0)),
    "Accepted and without effect: offset syncs are read as they arrive.",
  ),
  ...otherOptions({ renamed: { "groups.blacklist": "groups.exclude" } }),
});

export const heartbeatSettings = definePluginSettings({
  ...commonSettings,
  "emit.heartbeats.enabled": clusters(bool(true, low), "Whether heartbeats are written."),
  "emit.heartbeats.interval.seconds": clusters(long(1, low, atLeast(1)), "How often."),
  "heartbeats.topic.replication.factor": clusters(short(3, low), "The copies of the topic `heartbeats`."),
});

const withTopics = definePluginSettings({ ...commonSettings, ...topicChoice, ...syncsPlace });

/** The settings that all three connectors have. */
export type CommonSettings = SettingsOf<typeof commonSettings>;
/** The settings that the source and the checkpoint connector have. */
export type TopicSettings = SettingsOf<typeof withTopics>;

const patternSettings = ["topics", "topics.exclude", "groups", "groups.exclude", "config.properties.exclude"];

/** Finds wrong patterns, clusters that have the same name, and wrong settings of Kafka's clients. Connects to nothing. */
export function mirrorProblems(settings: CommonSettings, config: Config): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  for (const name of patternSettings.filter((each) => each in settings.definitions)) {
    try {
      nameFilter(settings.get(name as never) as readonly string[], []);
    } catch (error) {
      problems.push({ name, message: `${name} cannot be used: ${(error as Error).message}` });
    }
  }
  const alias = settings.get("target.cluster.alias");
  if (settings.get("source.cluster.alias") === alias) {
    const message = `target.cluster.alias=${alias} is also the source's; give each cluster a name of its own`;
    problems.push({ name: "target.cluster.alias", message });
  }
  return [...problems, ...clientProblems(config)];
}
