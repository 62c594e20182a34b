// `kafka-log-dirs`: prints the brokers' log directories and the replicas in them as JSON.
import type { LogDirDescription } from "@blumfeld/client";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { type KafkaToolFlags, kafkaTool, usageFailure } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

interface LogDirsFlags extends KafkaToolFlags {
  readonly describe?: boolean;
  readonly topicList?: string;
  readonly brokerList?: string;
}

export function createKafkaLogDirsCommand(io: CliIo): Command {
  return kafkaTool("kafka-log-dirs", "Query log directory usage on the specified brokers.")
    .option("--describe", "describe the log directories")
    .option("--topic-list <t1,t2>", "only replicas of these topics")
    .option("--broker-list <0,1>", "only these brokers")
    .action((flags: LogDirsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: LogDirsFlags): Promise<void> {
  if (flags.describe !== true) throw usageFailure("--describe is missing");
  const topics = flags.topicList?.split(",").filter((name) => name !== "");
  const dirs = await withAdmin(io, flags, async (admin) => {
    const { nodes } = await admin.describeCluster();
    const all = nodes.map(({ nodeId }) => nodeId);
    const wanted = flags.brokerList?.split(",").filter((id) => id !== "");
    const ids = wanted?.map((id) => parseWhole("--broker-list", id, 0)) ?? all;
    const missing = ids.filter((id) => !all.includes(id));
    if (missing.length > 0)
      throw new CliFailure(
        `The given brokers do not exist from --broker-list: ${missing.join(",")}. Current existent brokers: ${all.join(",")}`,
      );
    io.out("Querying brokers for log directories information\n");
    const described = await admin.describeLogDirs(ids);
    io.out(`Received log directory information from brokers ${ids.join(",")}\n`);
    return described;
  });
  const brokers = [...new Set(dirs.map(({ brokerId }) => brokerId))].map((broker) => ({
    broker,
    logDirs: dirs.filter(({ brokerId }) => brokerId === broker).map((dir) => dirJson(dir, topics)),
  }));
  io.out(`${JSON.stringify({ brokers, version: 1 })}\n`);
}

function dirJson({ error, path, replicas }: LogDirDescription, topics: readonly string[] | undefined): object {
  return {
    partitions: replicas
      .filter(({ topic }) => topics === undefined || topics.includes(topic))
      .map(({ isFuture, offsetLag, partition, sizeBytes, topic }) => {
        return { partition: `${topic}-${partition}`, size: sizeBytes, offsetLag, isFuture };
      }),
    error: error?.message ?? null,
    logDir: path,
  };
}
