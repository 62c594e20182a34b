// Maps the class names that `--formatter` accepts to formatters. Only Kafka's own classes are supported, because others would need Java.

import {
  groupCoordinatorRecords,
  groupCoordinatorRecordTypes,
  shareCoordinatorRecords,
  shareCoordinatorRecordTypes,
  transactionCoordinatorRecords,
  transactionCoordinatorRecordTypes,
} from "@blumfeld/core/protocol";
import { protocolJson } from "@blumfeld/operations/inspect/protocol-json";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { KafkaToolFlags } from "../base/kafka-tool.ts";
import { transactionValueJson } from "../base/transaction-json.ts";
import { ConsoleFormatter, type MessageFormatter } from "./console-formatter.ts";
import { ownClass } from "./deserializers.ts";
import { kindOfClass, type Properties } from "./schema-properties.ts";

interface CoordinatorTable {
  decode(
    key: Buffer,
    value: Buffer | null,
  ): {
    readonly type: string;
    readonly key: object;
    readonly valueVersion: number;
    readonly value: object | null;
  } | null;
}

const formatters: Readonly<Record<string, (io: CliIo, properties: Properties) => MessageFormatter>> = {
  DefaultMessageFormatter: (_io, properties) => new ConsoleFormatter(properties),
  LoggingMessageFormatter: loggingFormatter,
  NoOpMessageFormatter: () => ({ write() {} }),
  OffsetsMessageFormatter: () =>
    recordFormatter(groupCoordinatorRecords, groupCoordinatorRecordTypes, /^(?:Legacy)?OffsetCommit$/),
  GroupMetadataMessageFormatter: () =>
    recordFormatter(groupCoordinatorRecords, groupCoordinatorRecordTypes, /^GroupMetadata$/),
  ShareGroupMessageFormatter: () =>
    recordFormatter(groupCoordinatorRecords, groupCoordinatorRecordTypes, /^ShareGroup/),
  TransactionLogMessageFormatter: () =>
    recordFormatter(transactionCoordinatorRecords, transactionCoordinatorRecordTypes, /./, transactionValueJson),
  ShareGroupStateMessageFormatter: () => recordFormatter(shareCoordinatorRecords, shareCoordinatorRecordTypes, /./),
};

export async function messageFormatterOf(
  io: CliIo,
  flags: KafkaToolFlags,
  className: string,
  properties: Properties,
): Promise<MessageFormatter> {
  const kind = kindOfClass(className, "MessageFormatter");
  if (kind !== undefined) return (await import("./schema-formatter.ts")).schemaFormatter(io, flags, kind, properties);
  const create = ownClass(className, formatters);
  if (create !== undefined) return create(io, properties);
  throw new CliFailure(
    `--formatter ${className} is a Java class that cannot run here`,
    `use one of Kafka's own: ${Object.keys(formatters).join(", ")}`,
  );
}

/** Writes each message twice: to the output, and to the log, for which this tool uses standard error. */
function loggingFormatter(io: CliIo, properties: Properties): MessageFormatter {
  const plain = new ConsoleFormatter(properties);
  return {
    write(sink, message) {
      plain.write(sink, message);
      const { timestamp, timestampType } = message;
      const time = timestamp < 0 ? "" : `${timestampType}:${timestamp}, `;
      io.error(`${time}key:${message.keyText()}, value:${message.valueText()}\n`);
    },
  };
}

/** Prints records of a coordinator's internal topic as JSON and ignores records of other types. Prints no separator between the records, as in Kafka's tool. */
function recordFormatter(
  table: CoordinatorTable,
  types: readonly { readonly name: string; readonly key: number }[],
  shown: RegExp,
  jsonOfValue: typeof transactionValueJson = protocolJson,
): MessageFormatter {
  const numberOf = new Map(types.map(({ key, name }) => [name, key]));
  return {
    write(sink, { key, value }) {
      const record = key === null ? null : table.decode(key, value);
      if (record === null || !shown.test(record.type)) return;
      const { type, valueVersion: version } = record;
      const keyJson = `{"type":${numberOf.get(type)},"data":${protocolJson(`${type}Key`, record.key, 0)}}`;
      const valueJson =
        record.value === null
          ? "null"
          : `{"version":${version},"data":${jsonOfValue(`${type}Value`, record.value, version)}}`;
      sink.write(`{"key":${keyJson},"value":${valueJson}}`);
    },
  };
}
