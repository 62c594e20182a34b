// `kafka-consumer-perf-test`: measures how fast a group member reads, and prints the columns of Kafka's tool.
import { randomInt } from "node:crypto";
import { Consumer, consumerOptionsFromProperties } from "@blumfeld/client";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { kafkaTool, required, topicPattern, usageFailure, withOlderName } from "../base/kafka-tool.ts";
import { type ClientFlags, clientProperties, withProperties } from "./client-properties.ts";
import { Consumption, dateFormatDefault, type PerfFlags, rate } from "./consumption.ts";
import { dateText } from "./java-date-format.ts";
import { PrintedMetrics } from "./printed-metrics.ts";

interface ConsumerPerfFlags extends ClientFlags, PerfFlags {
  readonly topic?: string;
  readonly include?: string;
  readonly group?: string;
  readonly fromLatest?: boolean;
}

const detailTitles =
  "time, threadId, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec";
const totalTitles =
  "start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec";

const fetchBytesDefault = "1048576";
const idleMsDefault = "10000";

/** How long the tool waits for the next records before it ends, in ms. */
export function idleMsOf({ timeout }: PerfFlags): number {
  return parseWhole("--timeout", timeout === true ? idleMsDefault : timeout, 1);
}

export function withPerf(command: Command): Command {
  command.option("--num-records <count>", "end after so many");
  withOlderName(command, "--num-records", "--messages");
  return command
    .option("--timeout [ms]", "end when nothing has come for so long", idleMsDefault)
    .option("--reporting-interval <ms>", "with --show-detailed-stats: how often a line is written", "5000")
    .option("--show-detailed-stats", "a line for each interval")
    .option("--hide-header", "without the names of the columns")
    .option("--fetch-size <bytes>", `of one partition in one response (default: ${fetchBytesDefault})`)
    .option(
      "--date-format <format>",
      "how times are written, by the letters of Java's SimpleDateFormat",
      dateFormatDefault,
    )
    .option("--print-metrics", "what the client has counted, at the end")
    .option("--socket-buffer-size <bytes>", "taken, and without effect");
}

export function createKafkaConsumerPerfTestCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-consumer-perf-test", "Verify the consumer performance.")
    .option("--topic <topic>", "the topic to consume from")
    .option("--include <pattern>", "topics by a regular expression")
    .option("--group <id>", "the group (default: a new one)")
    .option("--from-latest", "only what comes from now on");
  return withProperties(withPerf(tool), "consumer").action((flags: ConsumerPerfFlags) => run(io, flags));
}

async function run(io: CliIo, flags: ConsumerPerfFlags): Promise<void> {
  if ((flags.topic === undefined) === (flags.include === undefined))
    throw usageFailure("Exactly one of --topic and --include is required");
  const countMax = parseWhole("--num-records", required(flags.numRecords, "num-records"), 1);
  const timeoutMs = idleMsOf(flags);
  const isDetailed = flags.showDetailedStats === true;
  const properties = clientProperties(io, flags, "consumer", {
    "group.id": flags.group,
    "max.partition.fetch.bytes": flags.fetchSize,
  });
  properties["group.id"] ??= `perf-consumer-${randomInt(100_000)}`;
  properties["max.partition.fetch.bytes"] ??= fetchBytesDefault;
  properties["auto.offset.reset"] ??= flags.fromLatest === true ? "latest" : "earliest";
  properties["client.id"] ??= "perf-consumer-client";
  const { options } = asUsage(() => consumerOptionsFromProperties(properties));
  const metrics = flags.printMetrics === true ? new PrintedMetrics("consumer", properties["client.id"]) : null;
  const consumer = asUsage(() => new Consumer(options));
  if (flags.hideHeader !== true) io.out(`${isDetailed ? detailTitles : totalTitles}\n`);
  const consumption = new Consumption(
    io,
    isDetailed ? parseWhole("--reporting-interval", flags.reportingInterval, 1) : null,
    flags.dateFormat,
  );
  try {
    consumer.subscribe(flags.topic === undefined ? topicPattern(flags.include!) : [flags.topic], {
      onAssigned: () => {
        consumption.joinMs ||= Date.now() - consumption.startMs;
      },
    });
    let idle = AbortSignal.timeout(timeoutMs);
    while (consumption.count < countMax) {
      const messages = await consumer.poll(Math.min(timeoutMs, 1000));
      if (messages.length > 0) idle = AbortSignal.timeout(timeoutMs);
      else if (idle.aborted) {
        consumption.warnOfTimeout(timeoutMs);
        break;
      }
      let bytes = 0;
      for (const { keyLength, valueLength } of messages) bytes += Math.max(0, keyLength) + Math.max(0, valueLength);
      consumption.add(messages.length, bytes);
    }
  } finally {
    await consumer.close();
  }
  if (!isDetailed) printTotal(io, consumption, flags.dateFormat);
  if (metrics !== null) io.out(metrics.end(consumption));
}

function printTotal(io: CliIo, { count, joinMs, megabytes, startMs }: Consumption, dateFormat: string): void {
  const endMs = Date.now();
  const fetchMs = endMs - startMs - joinMs;
  const cells = [
    ...[dateText(startMs, dateFormat), dateText(endMs, dateFormat), megabytes.toFixed(4)],
    ...[rate(megabytes, endMs - startMs), count, rate(count, endMs - startMs), joinMs, fetchMs],
    ...[rate(megabytes, fetchMs), rate(count, fetchMs)],
  ];
  io.out(`${cells.join(", ")}\n`);
}
