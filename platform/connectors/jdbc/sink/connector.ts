// The JDBC sink connector. Its tasks start in plan.ts, which is loaded only when one starts.

import { defineSink } from "@blumfeld/connect";
import { sameTasks } from "../../base/same-tasks.ts";
import { databasePlaces } from "../places.ts";
import { sinkProblems, sinkSettings } from "./settings.ts";

export const jdbcSink = defineSink({
  kind: "sink",
  name: "JdbcSink",
  otherNames: ["io.confluent.connect.jdbc.JdbcSinkConnector", "JdbcSinkConnector"],
  version: "1.0.0",
  settings: sinkSettings,
  validate: sinkProblems,
  places: (config) => databasePlaces(config, "write"),
  followsChanges: true,
  ignoresRepeats: (config) => /^\s*(upsert|update)\s*$/i.test(config["insert.mode"] ?? ""),
  start: () => sameTasks,
  copies: async (context) => (await import("./copies.ts")).sinkCopies(context),
  startTask: async (context) => (await import("./plan.ts")).startSinkTask(context),
});
