// The settings of a Java application that do not become options of `KafkaStreams`: those that are refused, and those
// without effect, each with the reason. A client's setting stands here without its prefix, unless only one prefix is
// meant. streams.options.txt lists all of Java's settings, and a test holds it against this table.
import { isHarmless, type OptionRule, optionRuleFor, optionRulesOf, otherOptions } from "@blumfeld/core/settings";
import { TopologyError } from "./errors.ts";

const each = (names: readonly string[], reason: string) => Object.fromEntries(names.map((name) => [name, reason]));

const groupSettings = ["group.instance.id", "heartbeat.interval.ms", "max.poll.interval.ms", "session.timeout.ms"];

export const otherSettings: readonly OptionRule[] = optionRulesOf(
  otherOptions({
    refused: {
      "default.timestamp.extractor": ["give the sources a timestampExtractor", "FailOnInvalidTimestamp"],
      "default.client.supplier": ["remove it: the application makes its own clients", "DefaultKafkaClientSupplier"],
      "ensure.explicit.internal.resource.naming": ["use new StreamsBuilder({ ensureExplicitNames: true })", "false"],
      "exclude.internal.topics": ["name the internal topic in the source: patterns never match one", "true"],
      "partitioner.class": ["give the sinks a partitioner", "DefaultPartitioner"],
      "partitioner.ignore.keys": ["give the sinks a partitioner", "false"],
      "processor.wrapper.class": ["write it as the option processorWrapper", "NoOpProcessorWrapper"],
      "task.assignor.class": ["remove it: the group divides the tasks", "HighAvailabilityTaskAssignor"],
      "topology.optimization": ['use new StreamsBuilder({ topologyOptimization: "all" })', "none"],
      "upgrade.from": [
        "remove it, and upgrade the application's instances in Java to Kafka Streams 3.4 or later first",
        (version) => /^(3\.[4-9]|4\.\d+)$/.test(version),
      ],
      "windowstore.changelog.additional.retention.ms": [
        'set the retention of the store\'s topic, as logging: { "retention.ms": "…" }',
        "86400000",
      ],
    },
    withoutEffect: {
      ...each(
        ["built.in.metrics.version", "metric.reporters", "metrics.*"],
        "app.metrics() always has all metrics, for the last 30 to 60 seconds",
      ),
      "log.summary.interval.ms": "no summary is logged; app.metrics() has the numbers",
      "interceptor.classes": "classes in Java cannot run here; processorWrapper measures and traces records",
      "poll.ms": "a fetch waits for 100 ms at most, and ends as soon as there are records",
      "rocksdb.config.setter": "the stores on disk are not RocksDB",
      "allow.os.group.write.access": "the umask of the process decides who may write the state's files",
      "state.cleanup.dir.max.age.ms": "old state is deleted after state.cleanup.delay.ms, or rebuilt if it is needed",
      ...each(
        ["rack.aware.assignment.*", "client.tag.*"],
        "it only decides where tasks run; here client.rack keeps the copies of a task in different racks",
      ),
      ...each(
        ["default.list.*", "window.size.ms", "windowed.inner.class.serde"],
        "only default serdes for lists and windows read it, and those are refused as classes in Java",
      ),
      ...each(
        ["retries", "admin.retries"],
        "requests are repeated until their time is up, and then until task.timeout.ms",
      ),
      ...each(
        [
          ...["allow.auto.create.topics", "auto.commit.interval.ms", "enable.auto.commit", "group.id"],
          ...["*consumer.group.protocol", "group.remote.assignor", "partition.assignment.strategy"],
          ...["key.deserializer", "value.deserializer", "key.serializer", "value.serializer", "transactional.id"],
          ...["transaction.two.phase.commit.enable", "internal.throw.on.fetch.stable.offset.unsupported"],
          ...["restore.consumer.auto.offset.reset", "global.consumer.auto.offset.reset", "bootstrap.controllers"],
        ],
        "the application decides it for its clients",
      ),
      ...each(
        ["restore", "global"].flatMap((consumer) => groupSettings.map((name) => `${consumer}.consumer.${name}`)),
        "this consumer is in no group",
      ),
      "share.*": "only share consumers read it",
      ...each(["receive.buffer.bytes", "send.buffer.bytes"], "the operating system sizes the buffers of sockets"),
      "client.dns.lookup": "Node.js resolves the names of brokers",
      "metadata.recovery.strategy": "a client that reaches no broker always goes back to bootstrap.servers",
      "partitioner.availability.timeout.ms": "it only keeps records without a key away from slow brokers",
      "security.providers": "it names providers of the JVM; Node.js uses OpenSSL",
    },
  }),
);

/** The rule for a setting, or null if it is an option, or unknown. `prefix`: that of a client, or "". */
export function ruleOf(prefix: string, name: string): OptionRule | null {
  const rule = optionRuleFor(otherSettings, `${prefix}${name}`);
  // Without a prefix, `retries` dates from versions in which it was a setting of Kafka Streams itself.
  return rule ?? (name === "retries" ? null : optionRuleFor(otherSettings, name));
}

/** Throws a TopologyError if the rule refuses this value. */
export function checkRule(rule: OptionRule, name: string, text: string): void {
  if (rule.kind === "refused" && !isHarmless(rule.harmless, text, () => ""))
    throw new TopologyError(`${name}=${text} is not a setting of KafkaStreams here: ${rule.text}`);
}
