// The connector for changes in a PostgreSQL database. It always has one task.

import { defineSource } from "@blumfeld/connect";
import { capturePlaces, unusedSettings, withResyncDefaults } from "../cdc/index.ts";
import { passwordPlaces } from "../jdbc/base/machine-password.ts";
import { readPosition } from "./base/position.ts";
import { postgresProblems, postgresSettings, unusedPostgresSettings } from "./base/settings.ts";
import { outboxRewriter } from "./outbox-records.ts";

/** An application waits for the records of its outbox, so they gather for less time than a table's changes. */
const outboxGatherMs = 10;

const connectorWith = (isSlotTemporary: boolean) =>
  defineSource({
    kind: "source",
    name: "PostgresCdc",
    otherNames: ["io.debezium.connector.postgresql.PostgresConnector", "PostgresConnector"],
    version: "1.0.0",
    settings: postgresSettings,
    validate: (_, config) => postgresProblems(config),
    places: (config) => [
      ...capturePlaces(config, 5432),
      ...(config["database.password"]?.trim() ? [] : passwordPlaces("database.password")),
    ],
    start: () => ({ taskConfigs: () => [{}] }),
    async startTask({ isDryRun = false, logger, offsets, ownerLogin, task, ...context }) {
      const config = withResyncDefaults(context.config);
      const [{ startChangeTask }, { PostgresReader }, { isBefore }] = await Promise.all([
        import("../cdc/task/change-task.ts"),
        import("./reader.ts"),
        import("./base/history.ts"),
      ]);
      const [from = null] = await offsets([{ server: config["topic.prefix"] }]);
      const unused = unusedSettings(config, unusedPostgresSettings);
      if (Object.keys(unused).length > 0) logger.warn({ settings: unused }, "some settings have no effect here");
      const reader = new PostgresReader({ config, logger, ownerLogin, task, isDryRun, isSlotTemporary });
      const rewrite = outboxRewriter(config);
      const gatherMsMax = rewrite === undefined ? undefined : outboxGatherMs;
      return startChangeTask({ ...context, reader, config, logger, from, isBefore, rewrite, gatherMsMax });
    },
    capturedTables: async ({ config }) => (await import("./captured-tables.ts")).capturedTables(config),
    traces: async (config, action) => (await import("./source-traces.ts")).sourceTraces(config, action),
    probe: async (config, isNew) => (await import("./relay-probe.ts")).probeRelay(config, isNew),
    exactlyOnceSupport: () => true,
    checkOffsets(offsets) {
      for (const { offset, partition } of offsets) {
        if (typeof partition.server !== "string")
          throw new TypeError(
            `the partition ${JSON.stringify(partition)} has no server; write {"server":"TOPIC_PREFIX"}`,
          );
        readPosition(offset);
      }
    },
  });

export const postgresCdc = connectorWith(false);

/** For a reader that stores no offsets, such as an SQL query. It leaves no replication slot behind. */
export const postgresCdcWithTemporarySlot = connectorWith(true);
