// Starts a task of the JDBC sink as its settings, which are Confluent's, ask for.
import type { SinkTask, SinkTaskContext } from "@blumfeld/connect";
import { isCaptured } from "@blumfeld/connect/data";
import { utc } from "@blumfeld/core/java";
import { operationOf } from "../../base/log-position.ts";
import { placeholderTest } from "../../cdc/types/placeholder.ts";
import { zoneOf } from "../base/instant.ts";
import { dialectFor } from "../dialect/dialects.ts";
import { quoteNamesOf } from "../settings.ts";
import { type RowRules, rowOf, tableOf } from "./row.ts";
import { type InsertMode, type KeyMode, settingNames, type sinkSettings } from "./settings.ts";
import { JdbcSinkTask } from "./task.ts";

export function startSinkTask(context: SinkTaskContext<typeof sinkSettings>): SinkTask {
  const { config, logger, settings } = context;
  const dialect = dialectFor(config, logger);
  const rules: RowRules = {
    tableFormat: settings.get("table.name.format"),
    keyMode: settings.get("pk.mode").toLowerCase() as KeyMode,
    keyFields: settings.get("pk.fields"),
    fields: settings.get("fields.whitelist"),
    canDelete: settings.get("delete.enabled"),
    names: dialect,
    words: settingNames,
  };
  const mode = settings.get("insert.mode").toLowerCase() as InsertMode;
  const hasDefaults = settings.get("replace.null.with.default");
  const isChosen = config["replace.null.with.default"] !== undefined;
  return new JdbcSinkTask(context, {
    dialect,
    words: settingNames,
    quoteNames: quoteNamesOf(settings.get("quote.sql.identifiers")),
    canCreate: settings.get("auto.create"),
    canEvolve: settings.get("auto.evolve"),
    zone: zoneOf(settings.get("db.timezone")) ?? utc,
    hasDefaults: ({ valueSchema }) => hasDefaults && (isChosen || valueSchema === null || !isCaptured(valueSchema)),
    mode,
    rowOf: (record) => rowOf(record, rules),
    copyOf({ op, position, record }) {
      // ExtractNewDocumentState leaves a truncate in its envelope, also for a table that has a row for each document.
      const isOfDocuments = op === "t" && position?.database === "mongodb" && mode === "upsert";
      const isHistory = rules.keyMode === "kafka" || (operationOf(record.value) !== null && !isOfDocuments);
      return isHistory ? null : tableOf(record.topic, rules);
    },
    followsTruncates: settings.get("truncate.enabled"),
    recreates: settings.get("resync.recreate.enabled"),
    deletes: rules.canDelete ? "followed" : "unwanted",
    isPlaceholder: placeholderTest(settings.get("unavailable.value.placeholder")),
    batchSize: settings.get("batch.size") || Number.POSITIVE_INFINITY,
    hidesReasons: /^true$/i.test(settings.get("trim.sensitive.log") ?? ""),
    retriesMax: settings.get("max.retries"),
    retryWaitMs: settings.get("retry.backoff.ms"),
  });
}
