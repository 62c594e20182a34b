// `kafka-transactions`: shows open transactions and producers, and aborts hanging transactions.
import type { ActiveProducer } from "@blumfeld/client";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type KafkaToolFlags, tabbedTable, usageFailure, withBootstrap, withVersion } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

interface PartitionFlags extends KafkaToolFlags {
  readonly topic?: string;
  readonly partition?: string;
  readonly brokerId?: string;
  readonly startOffset?: string;
  readonly producerId?: string;
  readonly producerEpoch?: string;
  readonly coordinatorEpoch?: string;
  readonly maxTransactionTimeout?: string;
}

export function createKafkaTransactionsCommand(io: CliIo): Command {
  const tool = withBootstrap(
    withVersion(
      new Command("kafka-transactions").description("Analyze the transactional state of producers in the cluster."),
      "-v, --version",
    ),
  );
  const command = (name: string, description: string): Command => tool.command(name).description(description);
  const flagsOf = <Flags>(own: Flags): Flags & KafkaToolFlags => ({ ...tool.opts<KafkaToolFlags>(), ...own });
  command("list", "List transactions.")
    .option("--duration-filter <ms>", "only transactions that have run for longer than this many milliseconds")
    .option("--transactional-id-pattern <pattern>", "only transactional ids that match this pattern")
    .action((flags: { readonly durationFilter?: string; readonly transactionalIdPattern?: string }) =>
      list(io, flagsOf(flags)),
    );
  command("describe", "Describe the state of an active transactional-id.")
    .requiredOption("--transactional-id <id>", "which")
    .action((flags: { readonly transactionalId: string }) => describe(io, flagsOf(flags)));
  command("describe-producers", "Describe the states of active producers for a topic partition.")
    .requiredOption("--topic <topic>", "its topic")
    .requiredOption("--partition <id>", "its number")
    .option("--broker-id <id>", "accepted; has no effect: the partition's leader is asked")
    .action((flags: PartitionFlags) => describeProducers(io, flagsOf(flags)));
  command("abort", "Abort a hanging transaction.")
    .requiredOption("--topic <topic>", "its topic")
    .requiredOption("--partition <id>", "its partition")
    .option("--start-offset <offset>", "the transaction's first offset; enough for brokers from version 3.0 on")
    .option("--producer-id <id>", "for older brokers: the producer's id, with --producer-epoch and --coordinator-epoch")
    .option("--producer-epoch <epoch>", "the producer's epoch")
    .option("--coordinator-epoch <epoch>", "the epoch of the coordinator that started the transaction")
    .action((flags: PartitionFlags) => abort(io, flagsOf(flags)));
  command("find-hanging", "Find hanging transactions.")
    .option("--topic <topic>", "search only this topic")
    .option("--partition <id>", "search only this partition")
    .option("--broker-id <id>", "search the partitions of this broker")
    .option("--max-transaction-timeout <minutes>", "transaction.max.timeout.ms of the brokers, in minutes", "15")
    .action((flags: PartitionFlags) => findHanging(io, flagsOf(flags)));
  command("forceTerminateTransaction", "Force abort an ongoing transaction.")
    .requiredOption("--transactionalId <id>", "which")
    .action(async (flags: { readonly transactionalId: string }) => {
      await withAdmin(io, flagsOf(flags), (admin) => admin.fenceProducer(flags.transactionalId));
    });
  return tool;
}

async function list(
  io: CliIo,
  flags: KafkaToolFlags & { readonly durationFilter?: string; readonly transactionalIdPattern?: string },
): Promise<void> {
  const transactions = await withAdmin(io, flags, (admin) =>
    admin.listTransactions({
      ...(flags.durationFilter === undefined
        ? {}
        : { runningMsMin: parseWhole("--duration-filter", flags.durationFilter, 0) }),
      ...(flags.transactionalIdPattern === undefined ? {} : { idPattern: flags.transactionalIdPattern }),
    }),
  );
  const rows = transactions.map(({ coordinatorId, producerId, state, transactionalId }) => {
    return [transactionalId, coordinatorId, producerId, state];
  });
  io.out(tabbedTable(["TransactionalId", "Coordinator", "ProducerId", "TransactionState"], rows));
}

async function describe(io: CliIo, flags: KafkaToolFlags & { readonly transactionalId: string }): Promise<void> {
  const { coordinatorId, transaction } = await withAdmin(io, flags, async (admin) => {
    const [described, all] = await Promise.all([
      admin.describeTransaction(flags.transactionalId),
      admin.listTransactions().catch(() => []),
    ]);
    const listed = all.find(({ transactionalId }) => transactionalId === flags.transactionalId);
    return { transaction: described, coordinatorId: listed?.coordinatorId ?? -1 };
  });
  const { partitions, producerEpoch, producerId, startMs, state, timeoutMs } = transaction;
  const titles = [
    ...["CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState", "TransactionTimeoutMs"],
    ...["CurrentTransactionStartTimeMs", "TransactionDurationMs", "TopicPartitions"],
  ];
  const row = [
    ...[coordinatorId, flags.transactionalId, producerId, producerEpoch, state, timeoutMs],
    ...[startMs ?? "None", startMs === null ? "None" : Date.now() - startMs],
    partitions.map(({ partition, topic }) => `${topic}-${partition}`).join(","),
  ];
  io.out(tabbedTable(titles, [row]));
}

function placeOf({ partition, topic }: PartitionFlags): { readonly topic: string; readonly partition: number } {
  return { topic: topic!, partition: parseWhole("--partition", partition!, 0) };
}

async function describeProducers(io: CliIo, flags: PartitionFlags): Promise<void> {
  const producers = await withAdmin(io, flags, (admin) => admin.describeProducers(placeOf(flags)));
  const titles = [
    ...["ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence", "LastTimestamp"],
    "CurrentTransactionStartOffset",
  ];
  const rowOf = (one: ActiveProducer): (string | number)[] => [
    ...[one.producerId, one.producerEpoch, one.coordinatorEpoch, one.lastSequence, one.lastTimestampMs],
    one.transactionStartOffset ?? "None",
  ];
  io.out(tabbedTable(titles, producers.map(rowOf)));
}

async function abort(io: CliIo, flags: PartitionFlags): Promise<void> {
  if (flags.startOffset !== undefined) {
    const startOffset = parseWhole("--start-offset", flags.startOffset, 0);
    await withAdmin(io, flags, (admin) => admin.abortTransaction(placeOf(flags), startOffset));
    return;
  }
  const { coordinatorEpoch, producerEpoch, producerId } = flags;
  if (producerId === undefined || producerEpoch === undefined || coordinatorEpoch === undefined)
    throw usageFailure(
      "The transaction to abort must be identified either with --start-offset, or with --producer-id, --producer-epoch and --coordinator-epoch",
    );
  const { partition, topic } = placeOf(flags);
  const marker = {
    producerId: BigInt(parseWhole("--producer-id", producerId, 0)),
    producerEpoch: parseWhole("--producer-epoch", producerEpoch, 0),
    coordinatorEpoch: parseWhole("--coordinator-epoch", coordinatorEpoch, 0),
    transactionResult: false,
    topics: [{ name: topic, partitionIndexes: [partition] }],
  };
  await withAdmin(io, flags, async (admin) => {
    const [described] = await admin.describeTopics([topic]);
    if (described!.error !== null) throw described!.error;
    const leader = described!.partitions.find((one) => one.partition === partition)?.leader ?? -1;
    if (leader < 0)
      throw new CliFailure(
        `${topic}-${partition} has no leader, which is needed to abort the transaction`,
        "--describe shows the topic",
      );
    const answer = await admin.request({ nodeId: leader }, ApiKey.WriteTxnMarkers, { markers: [marker] });
    const code = answer.markers[0]!.topics[0]!.partitions[0]!.errorCode;
    if (code !== ErrorCode.NONE) throw new CliFailure(`${topic}-${partition}: ${errorOf(code).name}`);
  });
}

async function findHanging(io: CliIo, flags: PartitionFlags): Promise<void> {
  if (flags.topic === undefined && flags.brokerId === undefined)
    throw usageFailure(
      "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search",
    );
  if (flags.partition !== undefined && flags.topic === undefined)
    throw usageFailure("The --partition argument requires --topic to be provided");
  const olderMs = parseWhole("--max-transaction-timeout", flags.maxTransactionTimeout!, 0) * 60_000;
  const hanging = await withAdmin(io, flags, async (admin) => {
    const names = flags.topic === undefined ? (await admin.listTopics()).map(({ name }) => name) : [flags.topic];
    const broker = flags.brokerId === undefined ? null : parseWhole("--broker-id", flags.brokerId, 0);
    const places = (await admin.describeTopics(names)).flatMap(({ error, name, partitions }) => {
      if (error !== null) throw new CliFailure(error.message, error.nextStep);
      return partitions
        .filter(({ replicas }) => broker === null || replicas.includes(broker))
        .filter(({ partition }) => flags.partition === undefined || partition === Number(flags.partition))
        .map(({ partition }) => ({ topic: name, partition }));
    });
    return admin.findHangingTransactions(places, { olderMs });
  });
  const titles = [
    ...["Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch", "StartOffset"],
    ...["LastTimestamp", "Duration(min)"],
  ];
  const rows = hanging.map(({ partition, producer, topic }) => [
    ...[topic, partition, producer.producerId, producer.producerEpoch, producer.coordinatorEpoch],
    ...[producer.transactionStartOffset ?? -1, producer.lastTimestampMs],
    Math.floor((Date.now() - producer.lastTimestampMs) / 60_000),
  ]);
  io.out(tabbedTable(titles, rows));
}
