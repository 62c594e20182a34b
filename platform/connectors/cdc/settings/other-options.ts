// The options that all of Debezium's connectors have or had, and that are not settings here.
import { otherOptions } from "@blumfeld/core/settings";
import { reasonsOf, unusedCommonSettings } from "./unused-settings.ts";

const ofCustomMode = "it names a class for the mode custom, which is refused";

export const otherCommonOptions = otherOptions({
  renamed: {
    "database.server.name": "topic.prefix",
    "table.whitelist": "table.include.list",
    "table.blacklist": "table.exclude.list",
    "column.whitelist": "column.include.list",
    "column.blacklist": "column.exclude.list",
    "toasted.value.placeholder": "unavailable.value.placeholder",
  },
  refused: {
    converters: ["remove it, and change values with a transform"],
    "post.processors": [
      "remove it, and change records with a transform. In place of ReselectColumnsPostProcessor, let the database log whole rows",
    ],
    "openlineage.integration.enabled": ["remove it", "false"],
    "notification.enabled.channels": ["remove it; the worker's log shows the progress of snapshots", "log"],
    "snapshot.query.mode": ["use snapshot.select.statement.overrides", "select_all"],
    "sourceinfo.struct.maker": [
      "use a transform to change the field source",
      ...["Postgres", "MySql", "MariaDb"].map((name) => `${name}SourceInfoStructMaker`),
    ],
    "source.struct.version": ["remove it, and use a transform to change the field source", "v2"],
    "transaction.metadata.factory": [
      "remove it; the records of transactions have Debezium's default form",
      "DefaultTransactionMetadataFactory",
      (_, other) => other("provide.transaction.metadata").toLowerCase() !== "true",
    ],
    "topic.selection.strategy": ["use the transform ByLogicalTableRouter", "topic_per_table"],
  },
  withoutEffect: {
    ...reasonsOf(unusedCommonSettings),
    "snapshot.custom.class": ofCustomMode,
    "snapshot.mode.custom.name": ofCustomMode,
    "snapshot.query.mode.custom.name": ofCustomMode,
    "snapshot.locking.mode.custom.name": "snapshots take the connector's own locks",
    "openlineage.integration.*": "openlineage.integration.enabled is refused",
    "notification.*": "notifications are only written to the worker's log",
    "internal.*": "it tunes Debezium's own code",
  },
  readElsewhere: {
    "column.mask.*": "choice/masks.ts",
    "column.truncate.*": "choice/masks.ts",
    "snapshot.select.statement.overrides.*": "the snapshot of each connector",
    "signal.consumer.*": "signals/channels.ts",
    "topic.heartbeat.prefix": "records/names.ts",
    "transaction.topic": "records/names.ts",
    "sanitize.field.names": "records/names.ts",
    "truncate.handling.mode": "records/change-records.ts",
  },
});
