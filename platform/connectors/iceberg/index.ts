// The Iceberg sink, which writes topics to tables of Apache Iceberg exactly once.
import { defineSink } from "@blumfeld/connect";
import { version } from "@blumfeld/core/base";
import { sameTasks } from "../base/same-tasks.ts";
import { keepingTablesTogether } from "./assignor.ts";
import { isKeyed, sinkProblems, sinkSettings } from "./settings.ts";

export const icebergSink = defineSink({
  kind: "sink",
  name: "IcebergSink",
  otherNames: ["org.apache.iceberg.connect.IcebergSinkConnector", "io.tabular.iceberg.connect.IcebergSinkConnector"],
  version,
  settings: sinkSettings,
  validate: sinkProblems,
  ignoresRepeats: () => true,
  consumerDefaults: (settings) => ({
    isolationLevel: "read_committed",
    ...(isKeyed(settings) && { assignors: keepingTablesTogether(Boolean(settings.get("iceberg.tables.route-field"))) }),
  }),
  alterOffsets() {
    throw new Error(
      "the offsets of an Iceberg sink are in its tables; roll a table back, or create a connector with another name",
    );
  },
  start({ logger, settings }) {
    const options = [...settings.unknown.keys()].filter((name) => /^iceberg\.(control|kafka)\./.test(name));
    if (options.length > 0)
      logger.info({ options }, "these options are not needed, because the sink has no control topic");
    return sameTasks;
  },
  copies: async (context) => (await import("./copies.ts")).lakeCopies(context),
  async startTask(context) {
    const [{ openLake }, { IcebergSinkTask }] = await Promise.all([import("./lake.ts"), import("./task.ts")]);
    const task = new IcebergSinkTask(context, await openLake(context.config, context.worker, context.logger));
    return Object.assign(task, { writeIntervalMs: context.settings.get("iceberg.control.commit.interval-ms") });
  },
});
