// The connectors for MySQL and MariaDB. Both read the binlog with the same code. As in Debezium, their records name different connectors.
import { defineSource, type SourceConnector } from "@blumfeld/connect";
import { unusedSettings } from "../cdc/index.ts";
import { loginFrom } from "./reader/login-settings.ts";
import { unusedMysqlSettings } from "./reader/other-options.ts";
import { mariadbSettings, mysqlSettings, settingProblems } from "./reader/settings.ts";

interface Kind {
  readonly connector: "mysql" | "mariadb";
  readonly name: string;
  readonly javaClass: string;
  readonly settings: typeof mysqlSettings;
}

function changeSource({ connector, javaClass, name, settings }: Kind): SourceConnector<typeof mysqlSettings> {
  return defineSource({
    kind: "source",
    name,
    otherNames: [javaClass, javaClass.split(".").at(-1)!],
    version: "1.0.0",
    settings,
    validate: (values, config) => settingProblems(values, config),
    start: () => ({ taskConfigs: () => [{}] }),
    exactlyOnceSupport: () => true,
    // A dry run reads rows without locks. It does not follow the binlog, because its `database.server.id` would end the connection of a running connector.
    dryRunSettings: {
      "snapshot.mode": "initial_only",
      "snapshot.locking.mode": "none",
      "snapshot.delay.ms": "0",
      "include.schema.changes": "false",
    },
    async startTask({ config, isDryRun = false, logger, offsets, settings: values, signal, task }) {
      const [{ startChangeTask }, { MysqlReader }] = await Promise.all([
        import("../cdc/task/change-task.ts"),
        import("./reader/change-reader.ts"),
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
        logger,
        nowMs: Date.now,
        nowNs: () => startNs + process.hrtime.bigint(),
      });
      return startChangeTask({ reader, config, logger, from: from ?? null, signal });
    },
  });
}

export const mysqlCdc = changeSource({
  connector: "mysql",
  name: "MysqlCdc",
  javaClass: "io.debezium.connector.mysql.MySqlConnector",
  settings: mysqlSettings,
});

export const mariadbCdc = changeSource({
  connector: "mariadb",
  name: "MariadbCdc",
  javaClass: "io.debezium.connector.mariadb.MariaDbConnector",
  settings: mariadbSettings,
});
