// The settings of a worker, with the names and defaults of Kafka Connect's: connect-distributed.properties and connect-standalone.properties work unchanged.
// Those of its Kafka clients (`bootstrap.servers`, `sasl.…` and so on) are not declared here; the clients know them.

import {
  atLeast,
  between,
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
  otherOptions,
  short,
  string,
  type Validator,
} from "@blumfeld/core/model/settings";
import { defineServiceSettings, homeCatalogSettings, secretSettings, setting } from "@blumfeld/service";
import { signatureAlgorithms } from "../rest/session-signature.ts";
import { runtimeSettings } from "../settings/runtime-settings.ts";

const needless = "Accepted and without effect: this program has no such part.";
const json = "org.apache.kafka.connect.json.JsonConverter";
const intMax = 0x7fff_ffff;
const internalJson = "remove it: the worker's own topics always hold JSON without schemas";

const withoutLogin: Validator = {
  text: "",
  meaning: "",
  check: (classes) =>
    (classes as readonly string[]).some((name) => /auth|security/i.test(name))
      ? { complaint: "would check logins, and is not loaded", nextStep: "set authentication.method=BASIC instead" }
      : null,
};

export const connectSettings = defineServiceSettings({
  ...runtimeSettings,
  "group.id": setting(
    string("connect-cluster", high),
    "The Kafka group of the workers that share their work. The same for all of them.",
  ),
  "config.storage.topic": setting(string("connect-configs", high), "The topic that holds the connectors."),
  "config.storage.replication.factor": setting(
    short(3, low),
    "The replicas of that topic when it is created. With fewer brokers, the missing replicas are added when more brokers have come. −1: the brokers' default.",
  ),
  "status.storage.topic": setting(
    string("connect-status", high),
    "The topic that holds the states of connectors and tasks.",
  ),
  "status.storage.replication.factor": setting(short(3, low), "The replicas of that topic when it is created."),
  "status.storage.partitions": setting(int(5, low), "The partitions of that topic when it is created."),
  "offset.storage.file.filename": setting(
    string(null, high),
    "The file for the offsets of a standalone worker. If it is set, the worker joins no others and keeps its connectors in memory.",
  ),
  "blumfeld.connector.files": setting(
    list([], medium, distinct),
    "Files with connectors that the worker creates when it starts: properties, or JSON as for POST /connectors.",
  ),
  "key.converter": setting(className(json, high), "How keys become bytes, for connectors that say nothing else."),
  "value.converter": setting(className(json, high), "How values become bytes, for connectors that say nothing else."),
  "header.converter": setting(
    className("org.apache.kafka.connect.storage.SimpleHeaderConverter", low),
    "How headers become bytes, for connectors that say nothing else.",
  ),
  "schema.registry.url": setting(
    string("", medium),
    "The Schema Registry of converters that name none. Its login is in `schema.registry.basic.auth.…`, its certificates in `schema.registry.ssl.…`. Empty: none.",
  ),
  ...homeCatalogSettings,
  "plugin.path": setting(list(null, low), "npm packages, folders or files with further plug-ins."),
  "config.providers": setting(
    list([], low),
    "The providers of values for placeholders, such as `file`, also in the configurations of connectors.",
  ),
  "topic.tracking.enable": setting(bool(true, low), "Whether the topics that connectors use are noted."),
  "topic.tracking.allow.reset": setting(bool(true, low), "Whether requests may delete these notes."),
  "session.timeout.ms": setting(
    int(10_000, high, atLeast(1)),
    "A worker that the group has not heard from for so long counts as lost.",
  ),
  "heartbeat.interval.ms": setting(int(3_000, high, atLeast(1)), "How often a worker tells the group that it lives."),
  "rebalance.timeout.ms": setting(
    int(60_000, high, atLeast(1)),
    "How long workers may take to stop what others are to have.",
  ),
  "scheduled.rebalance.max.delay.ms": setting(
    int(300_000, low, between(0, intMax)),
    "How long the work of a lost worker waits for its return.",
  ),
  "connect.protocol": setting(
    string("sessioned", low, oneOf("eager", "compatible", "sessioned")),
    "How the workers share their work: sessioned, or an older way for the time of an upgrade.",
  ),
  "inter.worker.key.generation.algorithm": setting(
    string("HmacSHA256", low, oneOf(...signatureAlgorithms)),
    "The kind of the secret that requests between workers are signed with.",
  ),
  "inter.worker.key.size": setting(int(null, low, between(8, 8192)), "Its size in bits. Default: 256."),
  "inter.worker.key.ttl.ms": setting(int(3_600_000, low, between(0, intMax)), "How long it is used."),
  "inter.worker.signature.algorithm": setting(
    string("HmacSHA256", low, oneOf(...signatureAlgorithms)),
    "How requests between workers are signed.",
  ),
  "inter.worker.verification.algorithms": setting(
    list(["HmacSHA256"], low, distinct),
    "Which signatures this worker accepts.",
  ),
  "rest.advertised.host.name": setting(
    string(null, low),
    "The host at which the other workers reach this one. Default: the address where it listens, else this machine's name.",
  ),
  "rest.advertised.port": setting(int(null, low, between(0, 65_535)), "The port at which they do."),
  "rest.advertised.listener": setting(string(null, low, oneOf("http", "https")), "Whether they use http or https."),
  "ssl.client.auth": setting(
    string("none", low, oneOf("required", "requested", "none")),
    "Whether clients of the REST API show a certificate. `ssl.client.authentication` is the same setting.",
  ),
  "admin.listeners": setting(list(null, low), needless),
  "connections.max.idle.ms": setting(long(540_000, medium), needless),
  "header.converter.plugin.version": setting(string(null, low), needless),
  "key.converter.plugin.version": setting(string(null, low), needless),
  "metric.reporters": setting(list([], low), needless),
  "metrics.num.samples": setting(int(2, low), needless),
  "metrics.recording.level": setting(string("INFO", low), needless),
  "metrics.sample.window.ms": setting(long(30_000, low), needless),
  "plugin.discovery": setting(string("hybrid_warn", low), needless),
  "response.http.headers.config": setting(string("", low), needless),
  "rest.extension.classes": setting(
    list([], low, withoutLogin),
    "Java's extensions are not loaded. One that checks logins is refused: use `authentication.method`.",
  ),
  "value.converter.plugin.version": setting(string(null, low), needless),
  "worker.sync.timeout.ms": setting(int(3_000, medium), needless),
  "worker.unsync.backoff.ms": setting(int(300_000, medium), needless),
  ...otherOptions({
    refused: {
      "internal.key.converter": [internalJson, "JsonConverter"],
      "internal.value.converter": [internalJson, "JsonConverter"],
      "internal.*.converter.schemas.enable": [internalJson, "false"],
    },
    readElsewhere: { "rest.host.name": "placeOf", "rest.port": "placeOf" },
    withoutEffect: { "auto.include.jmx.reporter": "metrics are served over HTTP" },
  }),
  ...secretSettings,
  "blumfeld.budget.tasks": setting(
    int(200, low, atLeast(1)),
    "The most tasks that the connectors of one user may ask for together, by their `tasks.max`. Administrators have no budget.",
  ),
  "blumfeld.budget.transforms": setting(
    int(100, low, atLeast(0)),
    "The most transforms in one connector or dry run of a user.",
  ),
  "blumfeld.budget.dry.runs": setting(
    int(4, low, atLeast(1)),
    "The most dry runs that one user may have on a worker at the same time.",
  ),
});
export type ConnectSettings = typeof connectSettings;
