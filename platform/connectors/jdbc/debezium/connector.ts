// Debezium's JDBC sink: the JDBC sink with Debezium's settings, which also takes change events as they are. Its tasks
// start in plan.ts, which is loaded only then.

import { defineSink } from "@blumfeld/connect";
import { sameTasks } from "../../base/same-tasks.ts";
import { databasePlaces } from "../places.ts";
import { debeziumProblems, debeziumSettings } from "./settings.ts";

export const debeziumJdbcSink = defineSink({
  kind: "sink",
  name: "DebeziumJdbcSink",
  otherNames: ["io.debezium.connector.jdbc.JdbcSinkConnector"],
  version: "1.0.0",
  settings: debeziumSettings,
  validate: debeziumProblems,
  places: (config) => databasePlaces(config, "write"),
  followsChanges: true,
  ignoresRepeats: (config) => /^\s*(upsert|update)\s*$/i.test(config["insert.mode"] ?? ""),
  start: () => sameTasks,
  copies: async (context) => (await import("./copies.ts")).debeziumCopies(context),
  startTask: async (context) => (await import("./plan.ts")).startDebeziumTask(context),
});
