// The settings of Debezium's MongoDB connector.
import { definePluginSettings, pluginSetting } from "@blumfeld/connect";
import { high, otherOptions, password, required, string } from "@blumfeld/core/settings";
import { resyncSettings } from "../../cdc/settings/resync-mode.ts";
import { topicEscapeSettings } from "../../cdc/settings/topic-escape.ts";
import { choice, count, flag, pemFiles, text } from "../base/settings.ts";

const oneBatch = "the task reads one batch ahead, on one connection";
const noJava = "remove it; Java classes cannot be loaded";
const retried = "the task reconnects until MongoDB is back";

export const cdcSettings = definePluginSettings({
  "topic.prefix": pluginSetting(
    string(required, high),
    "The beginning of all topics' names. It also names the offsets.",
  ),
  "mongodb.connection.string": pluginSetting(
    password(null, high),
    "The connection string, such as mongodb://db:27017/?replicaSet=rs0.",
    { leadsTo: "address" },
  ),
  "mongodb.hosts": pluginSetting(string("", high), "The older form of the connection string, such as rs0/db:27017.", {
    leadsTo: "address",
  }),
  "mongodb.user": text("", "The user to log in as."),
  "mongodb.password": pluginSetting(password(null, high), "The user's password."),
  "mongodb.authsource": text("admin", "The database that has the user."),
  "mongodb.ssl.enabled": flag(false, "Whether connections use TLS."),
  "mongodb.ssl.invalid.hostname.allowed": flag(false, "Whether a certificate may be for another host."),
  "mongodb.connect.timeout.ms": count(10_000, "How long connecting may take."),
  "mongodb.socket.timeout.ms": count(0, "How long a response may take; 0 for no limit."),
  "mongodb.server.selection.timeout.ms": count(30_000, "How long one search for the primary may take."),
  "mongodb.heartbeat.frequency.ms": count(10_000, "How often the driver checks each server."),
  "database.include.list": text("", "Regular expressions for the databases to capture."),
  "database.exclude.list": text("", "Regular expressions for the databases to leave out."),
  "collection.include.list": text("", "Regular expressions for the collections to capture, as database.collection."),
  "collection.exclude.list": text("", "Regular expressions for the collections to leave out."),
  "capture.mode": choice(
    [
      "change_streams_update_full",
      "change_streams",
      "change_streams_with_pre_image",
      "change_streams_update_full_with_pre_image",
    ],
    "Whether updates have the document after and before the change.",
  ),
  "capture.mode.full.update.type": choice(["lookup", "post_image"], "Where the document after an update comes from."),
  "capture.scope": choice(["deployment", "database", "collection"], "What the change stream watches."),
  "capture.target": text("", "The database, or database.collection, for capture.scope."),
  "cursor.pipeline": text("", "Aggregation stages for the change stream, as a JSON array."),
  "cursor.max.await.time.ms": count(1000, "How long the server waits for changes."),
  "snapshot.mode": choice(
    ["initial", "always", "initial_only", "no_data", "never"],
    "When existing documents are read.",
  ),
  "snapshot.include.collection.list": text("", "Regular expressions for the collections of a snapshot."),
  "skipped.operations": text("t", "The operations to leave out, of c, u and d."),
  "tombstones.on.delete": flag(true, "Whether a tombstone follows each delete."),
  "max.batch.size": count(2048, "How many documents are read at a time.", 1),
  "poll.interval.ms": count(500, "How long a steady stream of changes gathers into one batch.", 0),
  "heartbeat.interval.ms": count(0, "How often a heartbeat record is written; 0 for never."),
  "topic.heartbeat.prefix": text("__debezium-heartbeat", "The beginning of the heartbeat topic's name."),
  "topic.delimiter": text(".", "What stands between the parts of a topic's name."),
  "schema.name.adjustment.mode": choice(["none", "avro", "avro_unicode"], "How schema names are made valid for Avro."),
  "extended.headers.enabled": flag(true, "Whether headers name the connector."),
  "field.exclude.list": text("", "Fields that no record has, as database.collection.field."),
  ...resyncSettings,
  ...topicEscapeSettings,
  ...otherOptions({
    renamed: {
      "mongodb.name": "topic.prefix",
      "heartbeat.topics.prefix": "topic.heartbeat.prefix",
      "database.whitelist": "database.include.list",
      "database.blacklist": "database.exclude.list",
      "collection.whitelist": "collection.include.list",
      "field.blacklist": "field.exclude.list",
      "collection.blacklist": "collection.exclude.list",
    },
    refused: {
      "mongodb.ssl.*": [pemFiles, "PKCS12"],
      "mongodb.authentication.class": [noJava, "DefaultMongoDbAuthProvider"],
      "mongodb.members.auto.discover": ["write directConnection=true in the connection string", "true"],
      "field.renames": ["use the transforms ExtractNewDocumentState and ReplaceField"],
      "field.name.adjustment.mode": ["use the transform ReplaceField", "none"],
      "filters.match.mode": ["write regular expressions", "regex"],
      "capture.start.op.time": ["set the connector's offsets", "-1"],
      "cursor.pipeline.order": ["remove it; your stages come last", "internal_first"],
      "cursor.oversize.*": ["shrink large events with cursor.pipeline", "fail", "0"],
      "snapshot.collection.filter.overrides*": ["drop records with the transform Filter"],
      "snapshot.mode.*": ["choose a snapshot.mode", "false"],
      "*.delay.ms": ["create the connector paused", "0"],
      "signal.*": ["use blum resync to read a collection again", "source", "5000"],
      "notification.*": ["read the connector's status"],
      "provide.transaction.metadata": ["group records by source.lsid and source.txnNumber", "false"],
      "event.processing.failure.handling.mode": ["use errors.tolerance", "fail"],
      "errors.max.retries": [`remove it; ${retried}`, "-1"],
      "topic.naming.strategy": ["use the transform RegexRouter", "DefaultTopicNamingStrategy"],
      "guardrail.*": ["use collection.include.list", "0", "warn"],
      "openlineage.*": ["remove it; no lineage is sent", "false"],
      "internal.*": ["remove it", "false"],
      "internal.log.position.check.enable": ["remove it; the position is always checked", "true"],
      "custom.sanitize.pattern": ["remove it; passwords are never logged"],
      "transaction.metadata.factory": [noJava, "DefaultTransactionMetadataFactory"],
      converters: [noJava],
      "post.processors": [noJava],
      "sourceinfo.struct.maker": [noJava, "MongoDbSourceInfoStructMaker"],
    },
    withoutEffect: {
      "max.queue.*": oneBatch,
      "snapshot.max.threads*": oneBatch,
      "*.fetch.size": "max.batch.size sets the size of batches",
      "*.poll.interval.ms": "the server responds as soon as it has changes",
      "retriable.restart.connector.wait.ms": retried,
      "incremental.snapshot.*": "there are no incremental snapshots",
      "connection.validation.timeout.ms": "validation does not connect",
      "executor.shutdown.timeout.ms": "there are no threads to wait for",
      "custom.metric.tags": "there is no JMX",
      "topic.cache.size": "the cache has a fixed size",
    },
  }),
});

/**
 * Returns the connection string, and the setting that it comes from. The older `mongodb.hosts` is used only if
 * `mongodb.connection.string` is empty. Its replica set's name is dropped: `rs0/a:27017` becomes `mongodb://a:27017`.
 */
export function cdcUri(config: Readonly<Record<string, string>>): [setting: string, uri: string] {
  const uri = config["mongodb.connection.string"]?.trim();
  const hosts = config["mongodb.hosts"]?.trim();
  return uri || !hosts
    ? ["mongodb.connection.string", uri ?? ""]
    : ["mongodb.hosts", `mongodb://${hosts.replace(/^.*\/|\s/g, "")}`];
}
