// The connectors for MySQL and MariaDB. Both read the binlog with the same code. As in Debezium, their records name different connectors.
import { defineSource, type SourceConnector } from "@blumfeld/connect";
import { capturePlaces, unusedSettings, withResyncDefaults } from "../cdc/index.ts";
import type { HistoryTopic } from "./history/history-topic.ts";
import { loginFrom } from "./reader/login-settings.ts";
import { unusedMysqlSettings } from "./reader/other-options.ts";
import { mariadbSettings, mysqlSettings, settingProblems } from "./reader/settings.ts";

interface Kind {
  readonly connector: "mysql" | "mariadb";
  readonly name: string;
  readonly javaClass: string;
  readonly settings: typeof mysqlSettings;
  readonly history?: HistoryTopic;
}

function changeSource({ connector, history, javaClass, name, settings }: Kind): SourceConnector<typeof mysqlSettings> {
  return defineSource({
    kind: "source",
    name,
    otherNames: [javaClass, javaClass.split(".").at(-1)!],
    version: "1.0.0",
    settings,
    validate: (values, config) =>
      settingProblems(values, config).filter(
        (problem) => history === undefined || !problem.name.startsWith("schema.history.internal.kafka."),
      ),
    places: (config) => capturePlaces(config, 3306),
    start: () => ({ taskConfigs: () => [{}] }),
    capturedTables: async ({ config, settings: values }) =>
      (await import("./captured-tables.ts")).capturedTables(config, values),
    exactlyOnceSupport: () => true,
    // A dry run reads rows without locks. It does not follow the binlog, because its `database.server.id` would end the connection of a running connector.
    dryRunSettings: {
      "snapshot.mode": "initial_only",
      "snapshot.locking.mode": "none",
      "snapshot.delay.ms": "0",
      "include.schema.changes": "false",
    },
    async startTask({ isDryRun = false, logger, offsets, ownerLogin, settings: values, task, ...context }) {
      const config = withResyncDefaults(context.config);
      const [{ startChangeTask }, { MysqlReader }, { isBefore }] = await Promise.all([
        import("../cdc/task/change-task.ts"),
        import("./reader/change-reader.ts"),
        import("./reader/server-history.ts"),
      ]);
      const [from] = await offsets([{ server: values.get("topic.prefix") }]);
      const unused = unusedSettings(config, unusedMysqlSettings);
      if (Object.keys(unused).length > 0) logger.warn({ settings: unused }, "some settings have no effect here");
      const startNs = BigInt(Date.now()) * 1_000_000n - process.hrtime.bigint();
      const reader = new MysqlReader({
        connector,
        config,
        settings: values,
        login: loginFrom(config, values.get("database.ssl.mode")),
        task,
        isDryRun,
        history,
        ownerLogin,
        logger,
        nowMs: Date.now,
        nowNs: () => startNs + process.hrtime.bigint(),
      });
      return startChangeTask({ ...context, reader, config, logger, from: from ?? null, isBefore });
    },
  });
}

const mysql: Kind = {
  connector: "mysql",
  name: "MysqlCdc",
  javaClass: "io.debezium.connector.mysql.MySqlConnector",
  settings: mysqlSettings,
};

export const mysqlCdc = changeSource(mysql);

/** The connector for MySQL without Kafka: it keeps its schema history in this list, which the caller stores with its offsets. */
export function mysqlCdcWithHistory(entries: string[]): SourceConnector<typeof mysqlSettings> {
  const history: HistoryTopic = {
    exists: async () => true,
    create: async () => {},
    async *read() {
      yield* [...entries];
    },
    async append(values) {
      for (const value of values) entries.push(value);
    },
    close: async () => {},
  };
  return changeSource({ ...mysql, history });
}

export const mariadbCdc = changeSource({
  connector: "mariadb",
  name: "MariadbCdc",
  javaClass: "io.debezium.connector.mariadb.MariaDbConnector",
  settings: mariadbSettings,
});
