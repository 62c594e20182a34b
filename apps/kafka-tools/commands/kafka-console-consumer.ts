// `kafka-console-consumer`, and Confluent's `kafka-avro-console-consumer` with its siblings: write the records of topics to standard output.
import { randomInt } from "node:crypto";
import { Consumer, consumerOptionsFromProperties } from "@blumfeld/client";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { topicPattern, usageFailure } from "../base/kafka-tool.ts";
import { type ClientFlags, clientProperties, withProperties } from "./client-properties.ts";
import { type OutputFlags, withOutput, writeRecords } from "./console-output.ts";
import { consoleTool, type SchemaKind } from "./schema-properties.ts";

interface ConsoleFlags extends ClientFlags, OutputFlags {
  readonly topic?: string;
  readonly include?: string;
  readonly partition?: string;
  readonly offset?: string;
  readonly fromBeginning?: boolean;
  readonly group?: string;
  readonly isolationLevel?: string;
  readonly skipMessageOnError?: boolean;
}

export function createKafkaConsoleConsumerCommand(io: CliIo, kind?: SchemaKind): Command {
  const tool = consoleTool("consumer", kind, "Read data from Kafka topics and output it to standard output.")
    .option("--topic <topic>", "the topic to consume from")
    .option("--include <pattern>", "topics that match this regular expression")
    .option("--partition <id>", "only this partition; starts at the end unless --offset is given")
    .option("--offset <offset>", "with --partition: where to start: earliest, latest or an offset")
    .option("--from-beginning", "start at the earliest record if the group has no committed offset")
    .option("--group <id>", "the consumer group")
    .option("--isolation-level <level>", "read_committed or read_uncommitted (default)")
    .option("--skip-message-on-error", "skip messages that the formatter cannot print");
  return withProperties(withOutput(tool, kind && `${kind.prefix}MessageFormatter`), "consumer").action(
    (flags: ConsoleFlags) => consume(io, flags),
  );
}

async function consume(io: CliIo, flags: ConsoleFlags): Promise<void> {
  if ((flags.topic === undefined) === (flags.include === undefined))
    throw usageFailure("Exactly one of --include/--topic is required.");
  if (flags.offset !== undefined && flags.partition === undefined)
    throw usageFailure("The partition is required when offset is specified.");
  const properties = consumerProperties(io, flags);
  const groupId = properties["group.id"];
  if (groupId !== undefined && flags.partition !== undefined)
    throw usageFailure("Options group and partition cannot be specified together.");
  const { options } = asUsage(() => consumerOptionsFromProperties(properties));
  const isCommitting = groupId !== undefined && options.autoCommit !== false;
  await writeRecords(io, flags, () => {
    const consumer = asUsage(() => new Consumer({ clientId: "console-consumer", ...options }));
    let hasRead = false;
    return {
      begin: () => begin(consumer, flags, groupId),
      poll: (timeoutMs, more) => consumer.poll(timeoutMs, more),
      onWritten: (_written, spare) => {
        hasRead = true;
        // `spare` has the messages that were read but not written. Return to the first of them in each partition. Only the last seek of a partition counts, so
        // seek in reverse order.
        for (const message of spare.toReversed()) consumer.seek(message, message.offset);
      },
      ...(flags.skipMessageOnError === true ? { onRefused() {} } : {}),
      close: async () => {
        if (isCommitting && hasRead)
          await consumer
            .commit()
            .catch((error: Error) => io.error(`The offsets were not committed: ${error.message}\n`));
        await consumer.close();
      },
    };
  });
}

function consumerProperties(io: CliIo, flags: ConsoleFlags): Record<string, string> {
  const properties = clientProperties(io, flags, "consumer", { "isolation.level": flags.isolationLevel });
  const reset = properties["auto.offset.reset"];
  if (flags.fromBeginning === true && reset !== undefined && reset !== "earliest")
    throw usageFailure(
      `Can't simultaneously specify --from-beginning and 'auto.offset.reset=${reset}', please remove one option`,
    );
  properties["auto.offset.reset"] ??= flags.fromBeginning === true ? "earliest" : "latest";
  const given = properties["group.id"];
  if (flags.group !== undefined && given !== undefined && given !== flags.group)
    throw usageFailure(
      `The group ids provided in different places do not match: --group ${flags.group}, and group.id=${given} among the properties`,
    );
  if (flags.group !== undefined) properties["group.id"] = flags.group;
  // `--include` selects topics by a pattern. Only a group member also gets matching topics that are created later. So join a group with a random name, and by
  // default commit nothing.
  if (flags.include !== undefined && properties["group.id"] === undefined) {
    properties["group.id"] = `console-consumer-${randomInt(100_000)}`;
    properties["enable.auto.commit"] ??= "false";
  }
  return properties;
}

/** Starts to read. Without a group, reads all partitions and commits nothing. Kafka's tool joins a group with a random name instead, with the same result. */
async function begin(consumer: Consumer, flags: ConsoleFlags, groupId: string | undefined): Promise<void> {
  if (flags.partition !== undefined) {
    const partition = parseWhole("--partition", flags.partition, 0);
    const place = flags.offset ?? (flags.fromBeginning === true ? "earliest" : "latest");
    const startAt = place === "earliest" ? "beginning" : place === "latest" ? "end" : parseWhole("--offset", place, 0);
    return consumer.assign([{ topic: flags.topic!, partition, startAt }]);
  }
  const topics = flags.topic === undefined ? topicPattern(flags.include!) : [flags.topic];
  if (groupId !== undefined || !Array.isArray(topics)) return consumer.subscribe(topics);
  // Each partition starts at the position that the setting `auto.offset.reset` names.
  await consumer.assignTopics(topics);
}
