// The settings of MongoDB's own sink connector.
import { type Config, definePluginSettings, pluginSetting } from "@blumfeld/connect";
import { high, otherOptions, parseSettings, required, string } from "@blumfeld/core/settings";
import { choice, count, flag, refusedByBoth, text, uriSetting } from "../base/settings.ts";

const classes = (folder: string, names: string) =>
  names.split(" ").map((name) => `com.mongodb.kafka.connect.sink.${folder}.${name}`);
const replaceField = "use the transform ReplaceField";

export const sinkSettings = definePluginSettings({
  "connection.uri": uriSetting,
  database: pluginSetting(string(required, high), "The database to write to."),
  collection: text("", "The collection to write to; empty for the topic's name."),
  "document.id.strategy": choice(
    classes(
      "processor.id.strategy",
      "BsonOidStrategy FullKeyStrategy KafkaMetaDataStrategy ProvidedInKeyStrategy ProvidedInValueStrategy UuidStrategy",
    ),
    "Where a document's _id comes from.",
  ),
  "document.id.strategy.overwrite.existing": flag(false, "Whether that replaces an _id in the value."),
  "writemodel.strategy": choice(
    classes(
      "writemodel.strategy",
      "DefaultWriteModelStrategy ReplaceOneDefaultStrategy InsertOneDefaultStrategy UpdateOneDefaultStrategy UpdateOneTimestampsStrategy ReplaceOneBusinessKeyStrategy",
    ),
    "How a document is written.",
  ),
  "delete.on.null.values": flag(false, "Whether a tombstone deletes the document of its key."),
  "change.data.capture.handler": choice(
    [
      "",
      ...classes(
        "cdc",
        "mongodb.ChangeStreamHandler debezium.mongodb.ChangeStreamHandler debezium.rdbms.RdbmsHandler debezium.rdbms.postgres.PostgresHandler debezium.rdbms.mysql.MysqlHandler",
      ),
    ],
    "The kind of change events that the records are.",
  ),
  "max.batch.size": count(0, "How many writes are sent at a time; 0 for all of a poll."),
  ...otherOptions({
    readElsewhere: { "topic.override.*": "settingsOfTopic", "topics*": "the worker", "errors.*": "the worker" },
    refused: {
      ...refusedByBoth,
      "topic.override.*.connection.uri": ["create a connector for each deployment"],
      "post.processor.chain": [replaceField, (value) => /^[\w.]*DocumentIdAdder$/.test(value)],
      "*.projection.*": ["use the transforms ReplaceField and ValueToKey", "none"],
      "field.renamer.*": [replaceField, "[]"],
      "document.id.strategy.uuid.format": ["remove it; UUIDs are strings", "string"],
      "delete.writemodel.strategy": ["delete by _id", "DeleteOneDefaultStrategy"],
      "namespace.mapper*": [
        "choose the collection with a transform that sets the topic",
        "DefaultNamespaceMapper",
        "false",
      ],
      "timeseries.*": ["create the collection yourself, and use InsertOneDefaultStrategy", "false", "0"],
      "rate.limiting.*": ["set a quota for the consumer", "0"],
    },
    withoutEffect: {
      provider: "it only labels connections",
      "bulk.write.ordered": "writes are always in order, and continue after a dead letter",
      "max.num.retries": "the task retries until MongoDB is back",
      "retries.defer.timeout": "the worker sets the time between retries",
    },
  }),
});

/** The settings with those of `topic.override.TOPIC.`. */
export function settingsOfTopic(config: Config, topic: string) {
  const prefix = `topic.override.${topic}.`;
  const own = Object.entries(config)
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, value]) => [name.slice(prefix.length), value]);
  const outcome = parseSettings(sinkSettings, { ...config, ...Object.fromEntries(own) });
  if (!outcome.ok)
    throw new Error(`for the topic ${topic}: ${outcome.problems.map(({ message }) => message).join("; ")}`);
  const { settings } = outcome;
  if (settings.get("delete.on.null.values") && !/KeyStrategy$/i.test(settings.get("document.id.strategy")))
    throw new Error(
      "delete.on.null.values needs an _id from the key; set document.id.strategy to the class FullKeyStrategy or ProvidedInKeyStrategy",
    );
  return settings;
}
