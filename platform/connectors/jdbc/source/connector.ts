// The JDBC source connector: finds the tables, spreads them over the tasks, and looks for new and removed ones from time to time.

import { type Config, type ConnectorContext, defineSource, type StartedConnector } from "@blumfeld/connect";
import { isUnavailable, sleep } from "@blumfeld/core/base";
import { housekeepingInterval } from "@blumfeld/core/settings";
import { systemTimers } from "@blumfeld/host/process";
import { plainTable, quoteTable, type TableName } from "../base/table-name.ts";
import { DatabaseError, type Dialect, messageOf } from "../dialect/dialect.ts";
import { dialectFor } from "../dialect/dialects.ts";
import { databasePlaces } from "../places.ts";
import { readOffset } from "./offsets.ts";
import { queryOf, sourceProblems, sourceSettings } from "./settings.ts";
import { isListed } from "./table-patterns.ts";
import { chosenTables, sameNames, spreadTables, tablesSetting } from "./tables.ts";

type Context = ConnectorContext<typeof sourceSettings>;

export const jdbcSource = defineSource({
  kind: "source",
  name: "JdbcSource",
  otherNames: ["io.confluent.connect.jdbc.JdbcSourceConnector", "JdbcSourceConnector"],
  version: "1.0.0",
  settings: sourceSettings,
  validate: sourceProblems,
  places: (config) => databasePlaces(config, "read"),
  start: (context) => (queryOf(context.settings) === "" ? TableWatch.start(context) : { taskConfigs: () => [{}] }),
  startTask: async (context) => (await import("./task.ts")).startSourceTask(context),
  // Exactly-once delivery needs a mode with an incrementing column. In the modes `timestamp` and `bulk`, a task that starts again reads some rows a second
  // time.
  exactlyOnceSupport: (settings) => settings.get("mode").endsWith("incrementing"),
  checkOffsets(offsets) {
    for (const { offset, partition } of offsets) {
      if (partition.query !== "query" && typeof partition.table !== "string")
        throw new TypeError(
          `the partition ${JSON.stringify(partition)} has no table; write {"protocol":"1","table":"SCHEMA.TABLE"}`,
        );
      readOffset(offset);
    }
  },
});

class TableWatch implements StartedConnector {
  readonly #context: Context;
  readonly #dialect: Dialect;
  readonly #ended = new AbortController();
  #tables: readonly TableName[] = [];

  static async start(context: Context): Promise<TableWatch> {
    const watch = new TableWatch(context);
    await watch.#findFirst();
    watch.#watch().catch(context.fail);
    return watch;
  }

  private constructor(context: Context) {
    this.#context = context;
    this.#dialect = dialectFor(context.config);
  }

  taskConfigs(tasksMax: number): Config[] {
    return spreadTables(this.#tables, tasksMax).map((tables) => ({
      [tablesSetting]: tables.map((table) => quoteTable(table, this.#dialect)).join(","),
    }));
  }

  async #findFirst(): Promise<void> {
    const { logger, settings } = this.#context;
    for (let attempt = 1; ; attempt++) {
      try {
        this.#tables = await this.#find();
        break;
      } catch (error) {
        const isAway = error instanceof DatabaseError && isUnavailable(error);
        if (!isAway || attempt >= settings.get("connection.attempts")) throw error;
        logger.warn({ error: error.message, attempt }, "cannot look for tables yet");
        await sleep(systemTimers, settings.get("connection.backoff.ms"), this.#ended.signal);
      }
    }
    if (this.#tables.length === 0)
      logger.warn({ database: this.#dialect.address }, "there is no table to read yet; new ones are found");
  }

  async #find(): Promise<TableName[]> {
    const { settings } = this.#context;
    const session = await this.#dialect.connect();
    try {
      const found = await session.tables({
        catalogPattern: settings.get("catalog.pattern"),
        schemaPattern: settings.get("schema.pattern"),
        types: settings.get("table.types").map((type) => type.toUpperCase()),
      });
      const choice = { included: settings.get("table.whitelist"), excluded: settings.get("table.blacklist") };
      const tables = chosenTables(found, choice, this.#dialect).filter((table) => isListed(settings, table));
      const same = sameNames(tables);
      if (same !== null)
        throw new Error(
          `${same} would share a topic; choose one of them with table.whitelist, catalog.pattern or schema.pattern`,
        );
      return tables;
    } finally {
      await session.close();
    }
  }

  async #watch(): Promise<void> {
    const { logger, requestTaskReconfiguration, settings } = this.#context;
    const { signal } = this.#ended;
    for (;;) {
      await sleep(systemTimers, housekeepingInterval(systemTimers, settings, "table.poll.interval.ms"), signal);
      if (signal.aborted) return;
      try {
        const tables = await this.#find();
        if (tables.map(plainTable).join("\0") === this.#tables.map(plainTable).join("\0")) continue;
        this.#tables = tables;
        requestTaskReconfiguration();
      } catch (error) {
        // The tables could not be listed. The tasks go on with the tables that they have, until the next attempt.
        logger.warn({ error: messageOf(error) }, "cannot look for new tables");
      }
    }
  }

  close(): void {
    this.#ended.abort();
  }
}
