// The settings of MongoDB's own sink connector.

import {
  type Config,
  type ConfigProblem,
  definePluginSettings,
  pluginSetting,
  type SettingsOf,
} from "@blumfeld/connect";
import { commaList } from "@blumfeld/core/base";
import { high, otherOptions, parseSettings, required, string } from "@blumfeld/core/settings";
import { choice, count, flag, refusedByBoth, text, uriSetting } from "../base/settings.ts";

/** Returns the full names of Java classes in one package of the original. `names` are separated by spaces. */
const classes = (folder: string, names: string) =>
  names.split(" ").map((name) => `com.mongodb.kafka.connect.sink.${folder}.${name}`);
const projections = ["none", "AllowList", "BlockList", "WhiteList", "BlackList"];
const processorClass =
  /\.(DocumentIdAdder|KafkaMetaAdder|RenameBy(Mapping|RegExp)|(Allow|Block)List(Key|Value)Projector|(White|Black)list(Key|Value)Projector)$/;

export const sinkSettings = definePluginSettings({
  "connection.uri": uriSetting,
  database: pluginSetting(string(required, high), "The database to write to."),
  collection: text("", "The collection to write to; empty for the topic's name."),
  "document.id.strategy": choice(
    classes(
      "processor.id.strategy",
      "BsonOidStrategy FullKeyStrategy KafkaMetaDataStrategy PartialKeyStrategy PartialValueStrategy ProvidedInKeyStrategy ProvidedInValueStrategy UuidStrategy",
    ),
    "Where a document's _id comes from.",
  ),
  "document.id.strategy.overwrite.existing": flag(false, "Whether that replaces an _id in the value."),
  "writemodel.strategy": choice(
    classes(
      "writemodel.strategy",
      "DefaultWriteModelStrategy ReplaceOneDefaultStrategy InsertOneDefaultStrategy UpdateOneDefaultStrategy UpdateOneTimestampsStrategy ReplaceOneBusinessKeyStrategy UpdateOneBusinessKeyTimestampStrategy",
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
  "delete.writemodel.strategy": choice(
    classes("writemodel.strategy", "DeleteOneDefaultStrategy DeleteOneBusinessKeyStrategy"),
    "How a tombstone finds its document.",
  ),
  "post.processor.chain": text("", "The classes that change each document, in their order."),
  "key.projection.type": choice(projections, "Whether key.projection.list names the fields that stay, or that go."),
  "key.projection.list": text("", "Paths of the key's fields."),
  "value.projection.type": choice(projections, "Whether value.projection.list names the fields that stay, or that go."),
  "value.projection.list": text("", "Paths of the value's fields."),
  "document.id.strategy.partial.key.projection.type": choice(["", ...projections], "The same for PartialKeyStrategy."),
  "document.id.strategy.partial.key.projection.list": text("", "Paths for PartialKeyStrategy."),
  "document.id.strategy.partial.value.projection.type": choice(
    ["", ...projections],
    "The same for PartialValueStrategy.",
  ),
  "document.id.strategy.partial.value.projection.list": text("", "Paths for PartialValueStrategy."),
  "field.renamer.mapping": text("[]", "For RenameByMapping: a JSON array of objects with oldName and newName."),
  "field.renamer.regexp": text("[]", "For RenameByRegExp: a JSON array of objects with regexp, pattern and replace."),
  "max.batch.size": count(0, "How many writes are sent at a time; 0 for all of a poll."),
  ...otherOptions({
    readElsewhere: { "topic.override.*": "settingsOfTopic", "topics*": "the worker", "errors.*": "the worker" },
    refused: {
      ...refusedByBoth,
      "topic.override.*.connection.uri": ["create a connector for each deployment"],
      "document.id.strategy.uuid.format": ["remove it; UUIDs are strings", "string"],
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

/** Returns the class names in a value of `post.processor.chain`. */
export const chainOf = (text: string): string[] => commaList(text);

/**
 * Checks that `post.processor.chain` fits the other settings. MongoDB's Java sink ignores a projection or a renamer
 * whose class is not in the chain, and writes all fields. Here that is refused.
 */
export function chainProblems(settings: SettingsOf<typeof sinkSettings>): ConfigProblem[] {
  const name = "post.processor.chain";
  const chain = settings.get(name);
  const complaints = chainOf(chain)
    .filter((one) => !processorClass.test(one))
    .map((one) => `has the unknown class ${one}`);
  if (settings.get("change.data.capture.handler") && /Projector|Rename|Meta/.test(chain))
    complaints.push("does not work on change events; remove it or change.data.capture.handler");
  complaints.push(...projectionComplaints(settings, "key"), ...projectionComplaints(settings, "value"));
  const renamers = [
    ["mapping", "RenameByMapping"],
    ["regexp", "RenameByRegExp"],
  ] as const;
  for (const [kind, renamer] of renamers) {
    const hasRules = settings.get(`field.renamer.${kind}`).includes("{");
    if (hasRules && !chain.includes(renamer)) complaints.push(`needs the class ${renamer} for field.renamer.${kind}`);
  }
  return complaints.map((complaint) => ({ name, message: `${name} ${complaint}` }));
}

/**
 * Returns what is wrong with the projection of keys or values, which chooses the fields to keep. It takes effect only
 * if `post.processor.chain` has the class for its type, such as AllowListValueProjector. The chain may lack a projector
 * if the projection only chooses the fields of `_id`, for PartialKeyStrategy or PartialValueStrategy.
 */
function projectionComplaints(settings: SettingsOf<typeof sinkSettings>, part: "key" | "value"): string[] {
  const complaints: string[] = [];
  const chain = settings.get("post.processor.chain").toLowerCase();
  const type = settings.get(`${part}.projection.type`).toLowerCase();
  const isForId = settings.get("document.id.strategy").toLowerCase().includes(`partial${part}`);
  const hasAnyProjector = chain.includes(`${part}projector`);
  const needsProjector = hasAnyProjector || (type !== "none" && !isForId);
  const hasProjectorOfType = chain.includes(`${type}${part}projector`);
  if (needsProjector && !hasProjectorOfType)
    complaints.push(`needs the projector that ${part}.projection.type=${type} names`);
  const idType = settings.get(`document.id.strategy.partial.${part}.projection.type`) || type;
  if (isForId && /none/i.test(idType))
    complaints.push(`makes ids of a projection; set document.id.strategy.partial.${part}.projection.type`);
  return complaints;
}

/** Returns the settings for one topic, in which those of `topic.override.TOPIC.` win. Throws if they are invalid. */
export function settingsOfTopic(config: Config, topic: string) {
  const prefix = `topic.override.${topic}.`;
  const overrides = Object.entries(config)
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, value]) => [name.slice(prefix.length), value]);
  const outcome = parseSettings(sinkSettings, { ...config, ...Object.fromEntries(overrides) });
  const problems = outcome.ok ? chainProblems(outcome.settings) : outcome.problems;
  if (!outcome.ok || problems.length > 0)
    throw new Error(`for the topic ${topic}: ${problems.map(({ message }) => message).join("; ")}`);
  const { settings } = outcome;
  if (settings.get("delete.on.null.values") && !/KeyStrategy$/i.test(settings.get("document.id.strategy")))
    throw new Error(
      "delete.on.null.values needs an _id from the key; set document.id.strategy to the class FullKeyStrategy or ProvidedInKeyStrategy",
    );
  return settings;
}
