// Decodes keys and values for `kafka-dump-log`: as text, or, for the cluster's internal topics, as the JSON and text that Kafka's decoders print.

import { MalformedMessage } from "@blumfeld/core/base";
import type { LogRecord } from "@blumfeld/core/model";
import {
  decodeMetadataRecord,
  decodeRemoteLogRecord,
  groupCoordinatorRecords,
  groupCoordinatorRecordTypes,
  type RemoteLogRecord,
  shareCoordinatorRecords,
  shareCoordinatorRecordTypes,
  transactionCoordinatorRecords,
  transactionCoordinatorRecordTypes,
} from "@blumfeld/core/protocol";
import { groupValueJson } from "@blumfeld/operations/inspect/group-value-json";
import { protocolJson } from "@blumfeld/operations/inspect/protocol-json";
import { CliFailure } from "@blumfeld/terminal/failure";
import { transactionValueJson } from "../base/transaction-json.ts";

/** The texts to print for a record's key and value. Null: print nothing. */
export interface RecordText {
  readonly key: string | null;
  readonly value: string | null;
}

/** The fields that decoders need. Both the records of today's batches and the older messages of formats 0 and 1 have them. */
export type DecodedRecord = Pick<LogRecord, "key" | "value"> & { readonly offset: number };

export type RecordDecoder = (record: DecodedRecord) => RecordText;

type Primitive = (bytes: Buffer) => string;

/** The decoders by the last part of their Java class names. */
const classDecoders: Readonly<Record<string, Primitive>> = {
  StringDecoder: (bytes) => bytes.toString("utf8"),
  IntegerDecoder: (bytes) => String(bytes.readInt32BE(0)),
  LongDecoder: (bytes) => String(bytes.readBigInt64BE(0)),
};

/** Returns the decoder for `--key-decoder-class` and `--value-decoder-class`. `true` means that the option was given without a class. */
export function plainDecoder(keyClass?: string | true, valueClass?: string | true): RecordDecoder {
  const [ofKey, ofValue] = [keyClass, valueClass].map((name) => {
    const decoder = classDecoders[name === undefined || name === true ? "StringDecoder" : name.split(".").at(-1)!];
    if (decoder !== undefined) return decoder;
    throw new CliFailure(`${name} is not a known decoder`, `use ${Object.keys(classDecoders).join(", ")}`);
  });
  return ({ key, value }) => ({
    key: key === null ? null : ofKey!(key),
    value: value === null ? null : ofValue!(value),
  });
}

export const clusterMetadataDecoder: RecordDecoder = ({ offset, value }) => {
  try {
    if (value === null) throw new MalformedMessage("a record without a value");
    const { type, value: message, version } = decodeMetadataRecord(value);
    const name = type.replace(/(?<=[a-z])(?=[A-Z])/g, "_").toUpperCase();
    const json = `{"type":"${name}","version":${version},"data":${protocolJson(type, message, version)}}`;
    return { key: null, value: json };
  } catch (error) {
    return { key: null, value: `Error at ${offset}, skipping. ${(error as Error).message}` };
  }
};

interface CoordinatorRecord {
  readonly type: string;
  readonly key: object;
  readonly valueVersion: number;
  readonly value: object | null;
}

type ValueJson = (type: string, value: object, version: number) => string;

function coordinatorDecoder(
  table: { decode(key: Buffer, value: Buffer | null): CoordinatorRecord | null },
  types: readonly { readonly name: string; readonly key: number }[],
  valueJson: ValueJson = protocolJson,
): RecordDecoder {
  const numberOf = new Map(types.map(({ key, name }) => [name, key]));
  return ({ key, offset, value }) => {
    if (key === null)
      throw new CliFailure(`the record at offset ${offset} has no key`, "choose the decoder of the file's topic");
    try {
      const record = table.decode(key, value);
      if (record === null) {
        const text = `Unknown record type ${key.readInt16BE(0)} at offset ${offset}, skipping.`;
        return { key: text, value: null };
      }
      const { type, valueVersion } = record;
      const data = record.value === null ? null : valueJson(`${type}Value`, record.value, valueVersion);
      return {
        key: `{"type":"${numberOf.get(type)}","data":${protocolJson(`${type}Key`, record.key, 0)}}`,
        value: data === null ? "<DELETE>" : `{"version":"${valueVersion}","data":${data}}`,
      };
    } catch (error) {
      return { key: `Error at offset ${offset}, skipping. ${(error as Error).message}`, value: null };
    }
  };
}

export const offsetsDecoder = coordinatorDecoder(groupCoordinatorRecords, groupCoordinatorRecordTypes, groupValueJson);
export const transactionLogDecoder = coordinatorDecoder(
  transactionCoordinatorRecords,
  transactionCoordinatorRecordTypes,
  transactionValueJson,
);
export const shareGroupStateDecoder = coordinatorDecoder(shareCoordinatorRecords, shareCoordinatorRecordTypes);

export const remoteLogMetadataDecoder: RecordDecoder = ({ offset, value }) => {
  try {
    if (value === null) throw new MalformedMessage("a record without a value");
    return { key: null, value: remoteText(decodeRemoteLogRecord(value)) };
  } catch (error) {
    return { key: null, value: `Error at offset ${offset}, skipping. ${(error as Error).message}` };
  }
};

const segmentStates = [
  "COPY_SEGMENT_STARTED",
  "COPY_SEGMENT_FINISHED",
  "DELETE_SEGMENT_STARTED",
  "DELETE_SEGMENT_FINISHED",
];
const partitionStates = ["DELETE_PARTITION_MARKED", "DELETE_PARTITION_STARTED", "DELETE_PARTITION_FINISHED"];

/** Formats a record about remote storage as `toString` of Kafka's Java class does. */
function remoteText({ type, value }: RemoteLogRecord): string {
  switch (type) {
    case "RemoteLogSegmentMetadataRecord":
      return objectText("RemoteLogSegmentMetadata", {
        remoteLogSegmentId: segmentIdText(value.remoteLogSegmentId),
        startOffset: value.startOffset,
        endOffset: value.endOffset,
        brokerId: value.brokerId,
        maxTimestampMs: value.maxTimestampMs,
        eventTimestampMs: value.eventTimestampMs,
        segmentLeaderEpochs: `{${value.segmentLeaderEpochs.map((one) => `${one.leaderEpoch}=${one.offset}`).join(", ")}}`,
        segmentSizeInBytes: value.segmentSizeInBytes,
        customMetadata: customText(value.customMetadata),
        state: segmentStates[value.remoteLogSegmentState],
        txnIdxEmpty: value.txnIndexEmpty,
      });
    case "RemoteLogSegmentMetadataUpdateRecord":
      return objectText("RemoteLogSegmentMetadataUpdate", {
        remoteLogSegmentId: segmentIdText(value.remoteLogSegmentId),
        customMetadata: customText(value.customMetadata),
        state: segmentStates[value.remoteLogSegmentState],
        eventTimestampMs: value.eventTimestampMs,
        brokerId: value.brokerId,
      });
    case "RemotePartitionDeleteMetadataRecord":
      return objectText("RemotePartitionDeleteMetadata", {
        topicPartition: placeText(value.topicIdPartition),
        state: partitionStates[value.remotePartitionDeleteState],
        eventTimestampMs: value.eventTimestampMs,
        brokerId: value.brokerId,
      });
    default:
      throw new MalformedMessage(`${type} is not of this topic`);
  }
}

function objectText(name: string, fields: Readonly<Record<string, unknown>>): string {
  return `${name}{${Object.entries(fields)
    .map(([field, value]) => `${field}=${value}`)
    .join(", ")}}`;
}

interface RemotePlace {
  readonly id: string;
  readonly name: string;
  readonly partition: number;
}

function placeText({ id, name, partition }: RemotePlace): string {
  return `${id}:${name}-${partition}`;
}

function segmentIdText({
  id,
  topicIdPartition,
}: {
  readonly id: string;
  readonly topicIdPartition: RemotePlace;
}): string {
  return `RemoteLogSegmentId{topicIdPartition=${placeText(topicIdPartition)}, id=${id}}`;
}

function customText(bytes: Buffer | null): string {
  return bytes === null ? "Optional.empty" : `Optional[CustomMetadata{${bytes.length} bytes}]`;
}
