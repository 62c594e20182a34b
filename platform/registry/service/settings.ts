// The settings of the Schema Registry, with the names and defaults of Confluent's. An existing schema-registry.properties works unchanged.
import {
  atLeast,
  between,
  bool,
  distinct,
  high,
  int,
  list,
  long,
  low,
  medium,
  otherOptions,
  string,
} from "@blumfeld/core/model/settings";
import { confluentHttpSettings, defineServiceSettings, setting } from "@blumfeld/service";

/** Whether each class in a list has one of these names. */
const onlyClasses = (names: RegExp) => (value: string) => value.split(",").every((name) => names.test(name.trim()));
const noZooKeeper = "ZooKeeper is not used";
const wholeLists = "lists are cut only by a request's own limit";

export const registrySettings = defineServiceSettings({
  "kafkastore.topic": setting(string("_schemas", high), "The topic that holds everything the registry knows."),
  "kafkastore.topic.replication.factor": setting(
    int(3, high, atLeast(1)),
    "The replicas of a new topic. With fewer brokers, the missing replicas are added when more brokers have come.",
  ),
  "kafkastore.timeout.ms": setting(
    long(10_000, medium, atLeast(1)),
    "How long a write to the topic may take. Confluent's default of 500 ms fails where a disk is busy.",
  ),
  "kafkastore.init.timeout.ms": setting(
    long(60_000, medium, atLeast(1)),
    "Accepted and without effect: a start reads the topic for as long as that takes.",
  ),
  "dek.registry.topic": setting(
    string("_dek_registry_keys", medium),
    "The topic that holds the keys for encrypted fields. It is made when such a key is first asked for.",
  ),
  "dek.registry.max.keys": setting(int(10_000, low, atLeast(1)), "The most of these keys."),
  "schema.registry.group.id": setting(
    string("schema-registry", medium),
    "The Kafka group in which the instances elect their leader. The same for all instances.",
  ),
  "schema.compatibility.level": setting(
    string("backward", high),
    "The compatibility level where nothing is configured: none, backward, forward, full, or one of the last three with _transitive.",
  ),
  "leader.eligibility": setting(
    bool(true, medium),
    "Whether this instance may lead. One that may not only serves reads and forwards writes.",
  ),
  "mode.mutability": setting(bool(true, low), "Whether requests may change the mode of a subject or of the registry."),
  "host.name": setting(
    string("", high),
    "The name under which the other instances reach this one. Default: the address where it listens, else this machine's name.",
  ),
  "inter.instance.protocol": setting(string("http", low), "How the instances reach each other: http or https."),
  "host.port": setting(
    int(null, low, between(1, 65_535)),
    "The port at which the other instances reach this one. Default: the listener's.",
  ),
  "inter.instance.listener.name": setting(
    string("", low),
    "The listener at which they reach it. Default: the first one with `inter.instance.protocol`.",
  ),
  "inter.instance.headers.whitelist": setting(
    list([], low, distinct),
    "Further headers of a request that are forwarded to the leader.",
  ),
  "kafkagroup.session.timeout.ms": setting(
    int(null, low, atLeast(1)),
    "After how long without a heartbeat an instance counts as gone.",
  ),
  "kafkagroup.heartbeat.interval.ms": setting(int(null, low, atLeast(1)), "How often an instance sends a heartbeat."),
  "kafkagroup.rebalance.timeout.ms": setting(
    int(null, low, atLeast(1)),
    "How long an election waits for the instances.",
  ),
  "schema.validate.new.schemas": setting(
    bool(true, low),
    "Whether new Avro schemas must have names and defaults that the specification allows.",
  ),
  "schema.validate.fields": setting(
    bool(false, low),
    "Whether new schemas must respect the field names that the property confluent:reserved of their metadata reserves.",
  ),
  "schema.cache.size": setting(
    int(1_000, low, atLeast(1)),
    "How many parsed schemas are kept in memory. Their source strings always are.",
  ),
  "blumfeld.schema.size.max": setting(int(1_048_576, medium, atLeast(1)), "The most characters of a schema."),
  ...confluentHttpSettings,
  ...otherOptions({
    readElsewhere: {
      "kafkastore.bootstrap.servers": "the Kafka clients",
      "kafkastore.security.protocol": "the Kafka clients",
      "kafkastore.ssl.*": "the Kafka clients",
      "kafkastore.sasl.*": "the Kafka clients",
      "kafkastore.topic.config.*": "the settings of a new topic",
    },
    refused: {
      "*resource.extension.class": [
        "this program runs no Java classes. Rules and encryption keys are built in, and permissions come from the cluster's ACLs",
        onlyClasses(/(DekRegistry|RuleSet|SchemaExporter|DataCatalog)ResourceExtension$/),
      ],
      "schema.providers": [
        "remove it: Avro, JSON Schema and Protobuf are built in, and there are no other types",
        onlyClasses(/(Avro|Json|Protobuf)SchemaProvider$/),
      ],
      "metadata.encoder.*secret": [
        "metadata is stored as clear text, so keep secrets out of it, or restrict who may read the registry's topic",
      ],
    },
    withoutEffect: {
      "kafkastore.connection.url": noZooKeeper,
      "kafkastore.zk.session.timeout.ms": noZooKeeper,
      "schema.registry.zk.namespace": noZooKeeper,
      "zookeeper.set.acl": noZooKeeper,
      "kafkastore.group.id": "the topic is read without a consumer group",
      "kafkastore.topic.skip.validation": "the topic is always checked, if the registry's user may see its settings",
      "kafkastore.write.max.retries": "a write is retried until kafkastore.timeout.ms has passed",
      "kafkastore.checkpoint.*": "the registry keeps nothing on its disk",
      "kafkastore.update.handlers": "this program runs no Java classes",
      "leader.*.timeout.ms": "a request that is forwarded to the leader has one fixed timeout",
      "leader.election.delay": "an instance always reads the whole topic before it joins the election",
      "schema.cache.expiry.secs": "parsed schemas stay until schema.cache.size is reached",
      "schema.canonicalize.on.consume": "stored schemas are compared by their meaning, however they are written",
      "*.search.default.limit": wholeLists,
      "*.search.max.limit": wholeLists,
      "metadata.encoder.topic": "metadata is not encoded",
      "resource.static.locations": "no files are served",
    },
  }),
});

/** Maps the earlier names of settings in Confluent's registry to the present ones, because existing configurations may still use the earlier names. */
export const olderNames = {
  "avro.compatibility.level": "schema.compatibility.level",
  "master.eligibility": "leader.eligibility",
  "schema.registry.inter.instance.protocol": "inter.instance.protocol",
} as const;
