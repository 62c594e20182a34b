// Decodes the records of Kafka's own topics, in which the coordinators keep groups, transactions and share groups.
import {
  groupCoordinatorRecords,
  shareCoordinatorRecords,
  transactionCoordinatorRecords,
} from "@blumfeld/core/protocol";
import { groupValueJson } from "@blumfeld/operations/inspect/group-value-json";
import { protocolJson } from "@blumfeld/operations/inspect/protocol-json";

interface CoordinatorRecord {
  readonly type: string;
  readonly key: object;
  readonly valueVersion: number;
  readonly value: object | null;
}

interface Table {
  decode(key: Buffer, value: Buffer | null): CoordinatorRecord | null;
}

const tables: Readonly<Record<string, Table>> = {
  __consumer_offsets: groupCoordinatorRecords,
  __transaction_state: transactionCoordinatorRecords,
  __share_group_state: shareCoordinatorRecords,
};

export interface KafkaRecordText {
  /** What the record is about, such as `offset commit`. */
  readonly name: string;
  readonly key: string;
  readonly value: string | null;
}

/** The key and the value as JSON. Null if the topic is not one of Kafka's, or the record is of a type that is not known. Throws if the bytes are damaged. */
export function kafkaRecordText(topic: string, key: Buffer | null, value: Buffer | null): KafkaRecordText | null {
  const table = Object.hasOwn(tables, topic) ? tables[topic]! : null;
  const record = key === null ? null : (table?.decode(key, value) ?? null);
  if (record === null) return null;
  const { type, valueVersion } = record;
  return {
    name: type.replace(/(?<=[a-z])(?=[A-Z])/g, " ").toLowerCase(),
    key: protocolJson(`${type}Key`, record.key, 0),
    value: record.value === null ? null : groupValueJson(`${type}Value`, record.value, valueVersion),
  };
}
