// `kafka-console-share-consumer`: reads a topic's records as a member of a share group, writes them to its output, and accepts, releases or rejects them.
import { ShareConsumer, type ShareMessage, shareConsumerOptionsFromProperties } from "@blumfeld/client";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { kafkaTool, required, usageFailure, withOlderName } from "../base/kafka-tool.ts";
import { type ClientFlags, clientProperties, withProperties } from "./client-properties.ts";
import { type OutputFlags, withOutput, writeRecords } from "./console-output.ts";

interface ShareConsoleFlags extends ClientFlags, OutputFlags {
  readonly topic?: string;
  readonly group?: string;
  readonly reject?: boolean;
  readonly release?: boolean;
  readonly rejectMessageOnError?: boolean;
}

const groupDefault = "console-share-consumer";

export function createKafkaConsoleShareConsumerCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-console-share-consumer", "Read data from Kafka topics using share groups.")
    .option("--topic <topic>", "the topic to consume from")
    .option("--group <id>", `the share group (default: ${groupDefault})`)
    .option("--reject", "reject the messages after reading them")
    .option("--release", "release the messages after reading them")
    .option("--reject-message-on-error", "reject messages that the formatter cannot print");
  withProperties(withOutput(tool), "consumer");
  return withOlderName(tool, "--command-config", "--consumer-config").action((flags: ShareConsoleFlags) =>
    consume(io, flags),
  );
}

async function consume(io: CliIo, flags: ShareConsoleFlags): Promise<void> {
  if (flags.reject === true && flags.release === true)
    throw usageFailure("At most one of --reject and --release may be specified.");
  const topic = required(flags.topic, "topic");
  const type = flags.reject === true ? "reject" : flags.release === true ? "release" : "accept";
  const properties = clientProperties(io, flags, "share-consumer");
  properties["group.id"] = flags.group ?? properties["group.id"] ?? groupDefault;
  const { options } = asUsage(() => shareConsumerOptionsFromProperties(properties));
  await writeRecords<ShareMessage>(io, flags, () => {
    const consumer = asUsage(() => new ShareConsumer({ ...options, acknowledgement: "explicit" }));
    return {
      begin: () => consumer.subscribe([topic]),
      poll: (timeoutMs, more) => consumer.poll(timeoutMs, more),
      onWritten: async (written, spare) => {
        for (const message of written) message[type]();
        // Release the records that were not written to the output, so that another member can get them.
        for (const message of spare) message.release();
        await consumer.commit();
      },
      ...(flags.rejectMessageOnError === true ? { onRefused: (message) => message.reject() } : {}),
      close: () => consumer.close(),
    };
  });
}
