// The MongoDB connectors: Debezium's change data capture, and MongoDB's own source and sink. Tasks load the driver.

import { type Config, type ConfigProblem, defineSink, defineSource, type SettingsOf } from "@blumfeld/connect";
import { sameTasks } from "../base/same-tasks.ts";
import { defaultUri, uriPlaces, uriProblems } from "./base/settings.ts";
import { cdcSettings, cdcUri } from "./cdc/settings.ts";
import { ignoresRepeats } from "./sink/repeats.ts";
import { chainProblems, sinkSettings } from "./sink/settings.ts";
import { sourceSettings } from "./source/settings.ts";

const uriOf = (config: Config) => ["connection.uri", config["connection.uri"] ?? defaultUri] as const;
const oneTask = () => ({ taskConfigs: () => [{}] });

/** Returns the `capture.scope` that a `capture.target` belongs to. */
function scopeOf(target: string): string {
  if (target === "") return "deployment";
  return target.includes(".") ? "collection" : "database";
}

/** Finds the mistakes in Debezium's settings that their definitions cannot check. It does not connect. */
function cdcProblems(settings: SettingsOf<typeof cdcSettings>, config: Config): ConfigProblem[] {
  const problems = uriProblems(...cdcUri(config));
  const target = settings.get("capture.target");
  const scope = scopeOf(target);
  if (scope !== settings.get("capture.scope").toLowerCase())
    problems.push({
      name: "capture.target",
      message: `capture.target "${target}" needs capture.scope=${scope}; change one of them`,
    });
  if (!/^((none|[cudt])\s*(,\s*|$))*$/.test(settings.get("skipped.operations")))
    problems.push({
      name: "skipped.operations",
      message: "skipped.operations is invalid; write none, or a list of c, u, d and t",
    });
  const excludedFields = settings.get("field.exclude.list").split(",");
  if (excludedFields.some((entry) => entry.trim() !== "" && entry.split(".").length < 3))
    problems.push({
      name: "field.exclude.list",
      message: "each entry of field.exclude.list must be database.collection.field",
    });
  return problems;
}

export const mongodbCdc = defineSource({
  kind: "source",
  name: "MongodbCdc",
  otherNames: ["io.debezium.connector.mongodb.MongoDbConnector", "MongoDbConnector"],
  version: "1.0.0",
  settings: cdcSettings,
  validate: cdcProblems,
  places: (config) => (cdcUri(config)[1] === "" ? [] : uriPlaces(...cdcUri(config))),
  start: oneTask,
  startTask: async (context) => (await import("./cdc/task.ts")).startCdcTask(context),
  capturedTables: async (context) => (await import("./cdc/captured-tables.ts")).capturedTables(context),
});

export const mongoSource = defineSource({
  kind: "source",
  name: "MongoSource",
  otherNames: ["com.mongodb.kafka.connect.MongoSourceConnector", "MongoSourceConnector"],
  version: "1.0.0",
  settings: sourceSettings,
  validate: (settings, config) => [
    ...uriProblems(...uriOf(config)),
    ...(settings.get("collection") && !settings.get("database")
      ? [{ name: "database", message: "collection is set, so set database too" }]
      : []),
  ],
  places: (config) => uriPlaces(...uriOf(config)),
  start: oneTask,
  startTask: async (context) => (await import("./source/task.ts")).startSourceTask(context),
});

export const mongoSink = defineSink({
  kind: "sink",
  name: "MongoSink",
  otherNames: ["com.mongodb.kafka.connect.MongoSinkConnector", "MongoSinkConnector"],
  version: "1.0.0",
  settings: sinkSettings,
  validate: (settings, config) => [...uriProblems(...uriOf(config)), ...chainProblems(settings)],
  places: (config) => uriPlaces(...uriOf(config)),
  ignoresRepeats,
  start: () => sameTasks,
  startTask: async (context) => new (await import("./sink/task.ts")).MongoSinkTask(context),
});
