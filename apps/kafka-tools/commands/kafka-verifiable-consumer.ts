// `kafka-verifiable-consumer`: a group member that reports everything that happens to it as JSON.

import { Consumer, consumerOptionsFromProperties, type Message, type TopicPartitionInput } from "@blumfeld/client";
import { within } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { type KafkaToolFlags, kafkaTool, required, usageFailure, withOlderName } from "../base/kafka-tool.ts";
import { clientProperties } from "./client-properties.ts";
import { event } from "./kafka-verifiable-producer.ts";

interface VerifiableFlags extends KafkaToolFlags {
  readonly topic?: string;
  readonly groupId?: string;
  readonly groupProtocol: string;
  readonly groupRemoteAssignor?: string;
  readonly groupInstanceId?: string;
  readonly maxMessages: string;
  readonly sessionTimeout?: string;
  readonly closeTimeout: string;
  readonly verbose?: boolean;
  readonly enableAutocommit?: boolean;
  readonly resetPolicy: string;
  readonly assignmentStrategy?: string;
}

export function createKafkaVerifiableConsumerCommand(io: CliIo): Command {
  const tool = kafkaTool("kafka-verifiable-consumer", "Consume from a topic and print each event as JSON.")
    .option("--topic <topic>", "consume messages from this topic")
    .option("--group-id <id>", "the group")
    .option("--group-protocol <protocol>", "the group protocol: classic or consumer", "classic")
    .option("--group-remote-assignor <name>", "the assignor on the brokers, for the consumer protocol")
    .option("--group-instance-id <id>", "the id of a static member")
    .option("--max-messages <count>", "the number of messages after which the command ends; -1: it does not end", "-1")
    .option("--session-timeout <ms>", "the session timeout, for the classic protocol")
    .option("--close-timeout <ms>", "how long to wait for the consumer to close", "30000")
    .option("--verbose", "print each message")
    .option("--enable-autocommit", "commit every 5 s instead of after each poll")
    .option(
      "--reset-policy <policy>",
      "where to start without a committed offset: earliest, latest or none",
      "earliest",
    )
    .option("--assignment-strategy <class>", "the assignor for the classic protocol, such as …RoundRobinAssignor");
  return withOlderName(tool, "--command-config", "--consumer.config").action((flags: VerifiableFlags) =>
    run(io, flags),
  );
}

async function run(io: CliIo, flags: VerifiableFlags): Promise<void> {
  const topic = required(flags.topic, "topic");
  const closeMs = parseWhole("--close-timeout", flags.closeTimeout, 0);
  const countMax =
    Number(flags.maxMessages) < 0 ? Number.POSITIVE_INFINITY : parseWhole("--max-messages", flags.maxMessages, 0);
  const groupProtocol = flags.groupProtocol.toLowerCase();
  if (groupProtocol !== "classic" && groupProtocol !== "consumer")
    throw usageFailure(`--group-protocol ${flags.groupProtocol} is not classic or consumer`);
  const properties = clientProperties(io, flags, "consumer", {
    "group.id": required(flags.groupId, "group-id"),
    "group.protocol": groupProtocol,
    "group.instance.id": flags.groupInstanceId,
    "group.remote.assignor": flags.groupRemoteAssignor,
    "session.timeout.ms": flags.sessionTimeout,
    "enable.auto.commit": String(flags.enableAutocommit === true),
    "auto.offset.reset": flags.resetPolicy,
    "partition.assignment.strategy": flags.assignmentStrategy,
  });
  const { options } = asUsage(() => consumerOptionsFromProperties(properties));
  const consumer = asUsage(() => new Consumer({ clientId: "blum", ...options }));
  const stop = new AbortController();
  const stopListening = io.onStopSignal(() => stop.abort());
  const partitions = (list: readonly TopicPartitionInput[]): object => ({
    partitions: list.map(({ partition, topic: name }) => ({ topic: name, partition })),
  });
  event(io, "startup_complete");
  let count = 0;
  try {
    consumer.subscribe([topic], {
      onAssigned: (list) => event(io, "partitions_assigned", partitions(list)),
      onRevoked: (list) => event(io, "partitions_revoked", partitions(list)),
    });
    while (count < countMax && !stop.signal.aborted) {
      const messages = (await consumer.poll(1000, { signal: stop.signal })).slice(0, countMax - count);
      if (messages.length === 0) continue;
      count += messages.length;
      const ranges = print(io, messages, flags.verbose === true);
      if (flags.enableAutocommit === true) continue;
      const offsets = ranges.map(({ maxOffset, partition, topic: name }) => ({
        topic: name,
        partition,
        offset: maxOffset + 1,
      }));
      await consumer.commit(offsets).then(
        () => event(io, "offsets_committed", { offsets, success: true }),
        (error: Error) => event(io, "offsets_committed", { offsets, success: false, error: error.message }),
      );
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    await within(systemTimers, closeMs, consumer.close());
    stopListening();
  }
  event(io, "shutdown_complete");
}

interface OffsetRange extends TopicPartitionInput {
  count: number;
  readonly minOffset: number;
  maxOffset: number;
}

function print(io: CliIo, messages: readonly Message[], isVerbose: boolean): OffsetRange[] {
  const ranges = new Map<string, OffsetRange>();
  for (const message of messages) {
    const { offset, partition, topic } = message;
    const range = ranges.get(`${topic}-${partition}`);
    if (range === undefined)
      ranges.set(`${topic}-${partition}`, { topic, partition, count: 1, minOffset: offset, maxOffset: offset });
    else {
      range.count++;
      range.maxOffset = offset;
    }
    if (isVerbose)
      event(io, "record_data", { key: message.keyText(), value: message.valueText(), topic, partition, offset });
  }
  event(io, "records_consumed", { count: messages.length, partitions: [...ranges.values()] });
  return [...ranges.values()];
}
