import { string } from "@blumfeld/client";
import { expect, test } from "vitest";
import { streamsOptionsFromProperties } from "./index.ts";

test("the settings of a Java application become options", () => {
  const { ignored, options } = streamsOptionsFromProperties(`
application.id=word-count
bootstrap.servers=localhost:9092
application.server=10.0.0.5:7070
auto.offset.reset=by_duration:PT1H
commit.interval.ms=500
default.key.serde=org.apache.kafka.common.serialization.Serdes$StringSerde
deserialization.exception.handler=org.apache.kafka.streams.errors.LogAndContinueExceptionHandler
dsl.store.suppliers.class=org.apache.kafka.streams.state.BuiltInDslStoreSuppliers$InMemoryDslStoreSuppliers
group.protocol=CLASSIC
num.stream.threads=4
processing.guarantee=exactly_once_v2
metrics.recording.level=DEBUG
producer.linger.ms=20
topology.optimization=none
my.own.setting=7
`);
  const { defaultKeySerde, deserializationErrorHandler, ...others } = options;
  expect(others).toEqual({
    applicationId: "word-count",
    bootstrapServers: ["localhost:9092"],
    applicationServer: { host: "10.0.0.5", port: 7070 },
    autoOffsetReset: { byDurationMs: 3_600_000 },
    commitIntervalMs: 500,
    defaultStoreType: "memory",
    groupProtocol: "classic",
    streamThreads: 4,
    processingGuarantee: "exactly_once_v2",
    clients: { producer: { lingerMs: 20 } },
  });
  expect(defaultKeySerde!.name).toBe(string().name);
  expect(deserializationErrorHandler!({} as never)).toBe("continue");
  expect([...ignored].sort()).toEqual(["metrics.recording.level", "my.own.setting"]);
});

test("settings that would change results are refused, and the message says what to use instead", () => {
  const convert = (text: string) => () => streamsOptionsFromProperties(text);
  expect(convert("topology.optimization=all")).toThrow('use new StreamsBuilder({ topologyOptimization: "all" })');
  expect(convert("upgrade.from=2.3")).toThrow(
    "upgrade the application's instances in Java to Kafka Streams 3.4 or later",
  );
  expect(convert("default.timestamp.extractor=org.acme.Times")).toThrow("give the sources a timestampExtractor");
  expect(convert("processing.exception.handler=org.acme.Handler")).toThrow(
    "write it as the option processingErrorHandler",
  );
  expect(convert("commit.interval.ms=soon")).toThrow("commit.interval.ms=soon must be an integer");
});

test("of two settings for the same thing, the one counts that Kafka Streams uses, whatever their order", () => {
  const given = [
    ["main.consumer.auto.offset.reset", "latest"],
    ["consumer.auto.offset.reset", "none"],
    ["auto.offset.reset", "earliest"],
    ["statestore.cache.max.bytes", "5"],
    ["cache.max.bytes.buffering", "7"],
    ["dsl.store.suppliers.class", "org.apache.kafka.streams.state.BuiltInDslStoreSuppliers$InMemoryDslStoreSuppliers"],
    ["default.dsl.store", "rocksDB"],
  ] as const;
  for (const list of [given, [...given].reverse()]) {
    const { ignored, options } = streamsOptionsFromProperties(Object.fromEntries(list));
    expect(options).toMatchObject({ autoOffsetReset: "latest", cacheBytesMax: 5, defaultStoreType: "memory" });
    expect(ignored).toHaveLength(4);
  }
});

test("settings with a prefix go to the client or the topics that the prefix names", () => {
  const { ignored, options } = streamsOptionsFromProperties(`
application.id=word-count
bootstrap.servers=localhost:9092
admin.request.timeout.ms=5000
consumer.fetch.min.bytes=10
main.consumer.max.poll.records=50
restore.consumer.fetch.max.wait.ms=20
global.consumer.bootstrap.servers=localhost:9093
producer.compression.type=lz4
topic.segment.bytes=1000000
`);
  expect(ignored).toEqual([]);
  expect(options).toEqual({
    applicationId: "word-count",
    bootstrapServers: ["localhost:9092"],
    clients: {
      admin: { requestTimeoutMs: 5000 },
      consumer: { fetchBytesMin: 10 },
      mainConsumer: { pollRecordsMax: 50 },
      restoreConsumer: { fetchWaitMsMax: 20 },
      globalConsumer: { bootstrapServers: ["localhost:9093"] },
      producer: { compression: "lz4" },
    },
    topicSettings: { "segment.bytes": "1000000" },
  });
  // Settings that the application decides itself, or that have no effect here, are named. Java programs often have them.
  for (const setting of [
    "consumer.enable.auto.commit=false",
    "producer.transactional.id=mine",
    "restore.consumer.receive.buffer.bytes=1000",
    "producer.interceptor.classes=com.example.Counter",
  ])
    expect(streamsOptionsFromProperties(setting).ignored).toEqual([setting.slice(0, setting.indexOf("="))]);
  expect(streamsOptionsFromProperties("producer.transaction.timeout.ms=60000").options.clients).toEqual({
    producer: { transactionTimeoutMs: 60_000 },
  });
  const wrong = "consumer.fetch.min.bytes=few";
  expect(() => streamsOptionsFromProperties(wrong)).toThrow(`${wrong} cannot be used here: `);
});

// The settings of StreamsConfig in Kafka Streams 4.
const javas =
  `acceptable.recovery.lag application.id application.server bootstrap.servers buffered.records.per.partition built.in.metrics.version
  cache.max.bytes.buffering client.id commit.interval.ms connections.max.idle.ms default.client.supplier default.deserialization.exception.handler
  default.dsl.store default.key.serde default.list.key.serde.inner default.list.key.serde.type default.list.value.serde.inner default.list.value.serde.type
  default.production.exception.handler default.timestamp.extractor default.value.serde deserialization.exception.handler dsl.store.suppliers.class
  enable.metrics.push ensure.explicit.internal.resource.naming errors.dead.letter.queue.topic.name group.protocol log.summary.interval.ms max.task.idle.ms
  max.warmup.replicas metadata.max.age.ms metadata.recovery.rebootstrap.trigger.ms metadata.recovery.strategy metric.reporters metrics.num.samples
  metrics.recording.level metrics.sample.window.ms num.standby.replicas num.stream.threads poll.ms probing.rebalance.interval.ms processing.exception.handler
  processing.guarantee processor.wrapper.class production.exception.handler rack.aware.assignment.non_overlap_cost rack.aware.assignment.strategy
  rack.aware.assignment.tags rack.aware.assignment.traffic_cost receive.buffer.bytes reconnect.backoff.max.ms reconnect.backoff.ms
  repartition.purge.interval.ms replication.factor request.timeout.ms retry.backoff.ms rocksdb.config.setter security.protocol send.buffer.bytes
  state.cleanup.delay.ms state.dir statestore.cache.max.bytes task.assignor.class task.timeout.ms topology.optimization upgrade.from window.size.ms
  windowed.inner.class.serde windowstore.changelog.additional.retention.ms`.split(/\s+/);

test("every setting of Kafka Streams is converted, refused, or named as one without effect", () => {
  for (const name of javas) {
    let outcome: unknown;
    try {
      const { ignored, options } = streamsOptionsFromProperties({ [name]: "1" });
      outcome = ignored.includes(name) || Object.keys(options).length > 0;
    } catch (error) {
      outcome = (error as Error).message.includes(name);
    }
    expect([name, outcome]).toEqual([name, true]);
  }
});

test("the settings of consumers and producers need no prefix, and one with a prefix goes first", () => {
  const { ignored, options } = streamsOptionsFromProperties(`
isolation.level=read_committed
global.consumer.isolation.level=read_uncommitted
session.timeout.ms=10000
main.consumer.session.timeout.ms=20000
consumer.group.instance.id=first
client.rack=east
max.poll.records=7
max.request.size=5000000
linger.ms=1
producer.linger.ms=2
`);
  expect(options).toEqual({
    isolationLevel: "read_committed",
    sessionTimeoutMs: 20_000,
    groupInstanceId: "first",
    rack: "east",
    clients: {
      consumer: { pollRecordsMax: 7 },
      globalConsumer: { isolationLevel: "read_uncommitted" },
      producer: { requestBytesMax: 5_000_000, lingerMs: 2 },
    },
  });
  expect(ignored).toEqual(["session.timeout.ms", "linger.ms"]);
  const exactlyOnce = "processing.guarantee=exactly_once_v2\nconsumer.isolation.level=read_uncommitted";
  expect(streamsOptionsFromProperties(exactlyOnce).ignored).toEqual(["consumer.isolation.level"]);
});
