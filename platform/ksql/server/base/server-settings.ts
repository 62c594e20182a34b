// The settings of a server, with ksqlDB's names. Those that a request may change are in ../../base/query-settings.ts.
import { mebibyte } from "@blumfeld/core/base";
import { atLeast, bool, high, int, long, low, medium, otherOptions, string } from "@blumfeld/core/model/settings";
import { defineServiceSettings, type ServiceContext, setting } from "@blumfeld/service";
import { querySettings } from "../../base/query-settings.ts";

/** Returns an object that has the same value under each of the names. */
const sameForAll = <Value>(names: readonly string[], value: Value) =>
  Object.fromEntries(names.map((name) => [name, value]));

const noClasses = "remove it: this server runs no Java classes";
const noRates = "remove it, and use ksql.query.pull.max.concurrent.requests or the cluster's quotas";

const unusedSettings = otherOptions({
  readElsewhere: {
    "ksql.streams.*": "the queries' options of Streams and of its clients",
    "ksql.schema.registry.*": "the login and the certificates for the registry",
  },
  refused: {
    ...sameForAll(
      ["ksql.security.extension.class", "ksql.authentication.plugin.class", "ksql.authorization.provider.class"],
      ["remove it, and use authentication.method and the cluster's ACLs"] as const,
    ),
    ...sameForAll(["ksql.server.error.messages", "ksql.connect.request.headers.plugin"], [noClasses] as const),
    "authentication.roles": ["remove it: the cluster's ACLs decide what a user may do", "*", "**"],
    "ksql.internal.listener": ["remove it: servers call each other at ksql.advertised.listener"],
    "ksql.connect.worker.config": ["start Connect with blum connect start, and set ksql.connect.url"],
    "ksql.runtime.feature.shared.enabled": ["remove it: each query has a group of its own", "false"],
    "ksql.source.table.materialization.enabled": ["remove it: a SOURCE TABLE always has a query", "true"],
    "ksql.pull.queries.enable": ["remove it, and set ksql.query.pull.max.concurrent.requests=0", "true"],
    "ksql.headers.columns.enabled": ["remove it: header columns always work", "true"],
    "ksql.suppress.enabled": ["remove it: EMIT FINAL always works", "true"],
    "ksql.lambdas.enabled": ["remove it: lambdas always work", "true"],
    "ksql.cast.strings.preserve.nulls": ["remove it: a CAST of null is null", "true"],
    "ksql.functions.substring.legacy.args": ["remove it, and count from 1 in SUBSTRING", "false"],
    "ksql.persistent.prefix": ["remove it", "query_"],
    "ksql.transient.prefix": ["remove it", "transient_"],
    "ksql.sink.partitions": ["write PARTITIONS in WITH"],
    "ksql.sink.replicas": ["write REPLICAS in WITH"],
    "ksql.query.pull.max.qps": [noRates, "2147483647"],
    "ksql.query.pull.max.hourly.bandwidth.megabytes": [noRates, "2147483647"],
    "ksql.readonly.topics": ["remove it, and deny WRITE on these topics"],
    "ksql.properties.overrides.denylist": ["remove it: docs/sql/ksql/server.md lists what a request may set"],
    "ksql.metastore.backup.location": ["remove it, and copy the command topic to keep a backup"],
  },
  withoutEffect: {
    ...sameForAll(["ksql.heartbeat.*", "ksql.lag.reporting.*"], "servers find each other through a Kafka group"),
    ...sameForAll(["ksql.metric*", "metric.reporters", "metrics.*"], "metrics are at /metrics, in Prometheus's format"),
    ...sameForAll(
      ["ksql.verticle.instances", "ksql.worker.pool.size", "ksql.query.pull.*thread.pool.size"],
      "a server has one thread; start more servers to use more cores",
    ),
    ...sameForAll(
      ["ksql.udf.collect.metrics", "ksql.udf.enable.security.manager"],
      "users' functions are modules of Node.js, which run with the permissions of the server",
    ),
    ...sameForAll(
      ["ksql.access.validator.enable", "ksql.authorization.cache.*"],
      "permissions are always checked, and remembered for 5 seconds",
    ),
    ...sameForAll(["confluent.support.*", "ksql.server.install.dir"], "the server sends nothing to its makers"),
    "ksql.query.push.v2.*": "ksql.query.push.v2.enabled alone decides whether push queries share a consumer",
    "ksql.query.pull.metrics.enabled": "pull queries are always counted",
    "ksql.transient.query.cleanup.service.*": "what push queries have left is deleted once a minute",
  },
});

export const serverSettings = defineServiceSettings({
  "ksql.service.id": setting(string("default_", high), "Servers with the same id share their statements and queries."),
  "ksql.advertised.listener": setting(
    string("", medium),
    "The address at which the other servers reach this one. Default: the first of `listeners`, with https if there is one.",
  ),
  "ksql.queries.file": setting(
    string("", medium),
    "Headless mode: the server runs this script, and takes no statements.",
  ),
  "ksql.extension.dir": setting(string("", medium), "The folder with the modules of users' functions."),
  "ksql.udfs.enabled": setting(bool(true, low), "Whether the modules in `ksql.extension.dir` are loaded."),
  "ksql.schema.registry.url": setting(
    string("", high),
    "The Schema Registry. Its login is in `ksql.schema.registry.basic.auth.…`, its certificates in `ksql.schema.registry.ssl.…`.",
  ),
  "ksql.connect.url": setting(string("", medium), "Kafka Connect, for the statements about connectors."),
  "ksql.connect.basic.auth.credentials.source": setting(
    string("NONE", low),
    "NONE, or FILE to log in to Connect with `username` and `password` of a properties file. Users who have logged in call Connect as themselves.",
  ),
  "ksql.connect.basic.auth.credentials.file": setting(string("", low), "That file."),
  "ksql.connect.request.timeout.ms": setting(long(30_000, low, atLeast(1)), "How long Connect may take to respond."),
  "ksql.streams.state.dir": setting(
    string("", high),
    "The folder for the state of queries. Empty: a temporary one, so each start reads the state from the changelogs.",
  ),
  "ksql.internal.topic.replicas": setting(
    int(null, medium, atLeast(1)),
    "The number of replicas of the command topic. Default: 3, or as many as there are brokers.",
  ),
  "ksql.internal.topic.min.insync.replicas": setting(int(null, low, atLeast(1)), "Its `min.insync.replicas`."),
  "ksql.server.command.response.timeout.ms": setting(
    long(5_000, low, atLeast(0)),
    "How long a request with `commandSequenceNumber` waits for that command.",
  ),
  "ksql.query.retry.backoff.initial.ms": setting(
    long(15_000, low, atLeast(1)),
    "The delay before a failed query restarts.",
  ),
  "ksql.query.retry.backoff.max.ms": setting(long(900_000, low, atLeast(1)), "The delay doubles up to this value."),
  "ksql.query.error.max.queue.size": setting(int(10, low, atLeast(1)), "How many errors of a query are kept."),
  "ksql.query.persistent.active.limit": setting(int(1_000, medium, atLeast(0)), "The most persistent queries."),
  "ksql.max.push.queries": setting(int(100, medium, atLeast(0)), "The most push queries and PRINTs on this server."),
  "ksql.query.pull.max.concurrent.requests": setting(
    int(1_000, medium, atLeast(0)),
    "The most pull queries that this server runs at the same time.",
  ),
  "blumfeld.budget.persistent.queries": setting(
    int(200, low, atLeast(0)),
    "The most persistent queries of one user. Administrators have no budget.",
  ),
  "blumfeld.budget.sources": setting(int(5_000, low, atLeast(0)), "The most streams and tables of one user."),
  "blumfeld.budget.types": setting(
    int(250, low, atLeast(0)),
    "The most custom types of one user. All users together may have 1,000.",
  ),
  "blumfeld.budget.push.queries": setting(
    int(50, low, atLeast(0)),
    "The most push queries and PRINTs of one user on this server.",
  ),
  "blumfeld.budget.pull.queries": setting(
    int(500, low, atLeast(0)),
    "The most pull queries of one user on this server at the same time.",
  ),
  "blumfeld.budget.cpu.ms": setting(
    int(10_000, low, atLeast(100)),
    "How long a user's pull or push query may compute on records that each take more than 150 ms. It earns back 5 % of the time between them.",
  ),
  "ksql.query.pull.forwarding.timeout.ms": setting(
    long(3_000, low, atLeast(1)),
    "How long another server may take to respond. After that it counts as unresponsive.",
  ),
  "ksql.query.persistent.max.bytes.buffering.total": setting(
    long(128 * mebibyte, low, atLeast(-1)),
    "The bound for the caches of all persistent queries together. -1: none.",
  ),
  "ksql.query.transient.max.bytes.buffering.total": setting(
    long(64 * mebibyte, low, atLeast(-1)),
    "The bound for the caches of all push queries together. -1: none.",
  ),
  "ksql.logging.processing.topic.auto.create": setting(
    bool(true, medium),
    "Whether the processing log's topic is created. The log is written if it exists.",
  ),
  "ksql.logging.processing.topic.name": setting(
    string("", low),
    "That topic. Default: `<service id>ksql_processing_log`.",
  ),
  "ksql.logging.processing.topic.partitions": setting(int(1, low, atLeast(1)), "Its number of partitions."),
  "ksql.logging.processing.topic.replication.factor": setting(
    int(null, low, atLeast(1)),
    "Its number of replicas. Default: the brokers'.",
  ),
  "ksql.logging.processing.stream.auto.create": setting(
    bool(true, medium),
    "Whether a stream is declared on that topic.",
  ),
  "ksql.logging.processing.stream.name": setting(string("KSQL_PROCESSING_LOG", low), "The name of that stream."),
  "ksql.logging.processing.rows.include": setting(
    bool(false, medium),
    "Whether the log has the rows and bytes that have failed. Whoever may read the log then sees them.",
  ),
  "blumfeld.ksql.processing.log.rate.max": setting(
    int(100, low, atLeast(0)),
    "The most entries that one query writes to the processing log in a second. The others are only counted.",
  ),
  ...querySettings,
  ...unusedSettings,
});

export type ServerSettings = typeof serverSettings;
export type Context = ServiceContext<ServerSettings>;

/** ksqlDB also takes the settings of its Kafka clients with the prefix of Streams. */
export const olderNames: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    ["bootstrap.servers", "security.protocol", "sasl.mechanism", "sasl.jaas.config"].map((name) => [
      `ksql.streams.${name}`,
      name,
    ]),
  ),
  "state.dir": "ksql.streams.state.dir",
};
