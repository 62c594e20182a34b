// Topics in memory, with the few calls by which a catalog reads and deletes them.
import type { ServiceContext, TableRecord } from "@blumfeld/service";
import type { TableWriter } from "@blumfeld/service/topic-table";

type Admin = ServiceContext["admin"];

export class MemoryTopics {
  /** The records by topic and partition. */
  readonly logs = new Map<string, TableRecord[][]>();
  /** The error for any other topic. */
  errorCode = "UNKNOWN_TOPIC_OR_PARTITION";

  writerOf(topic: string): TableWriter {
    const partitions: TableRecord[][] = [[], []];
    this.logs.set(topic, partitions);
    const write = async (records: readonly TableRecord[]) =>
      records.map((record) => ({ offset: partitions[record.partition ?? 0]!.push(record) - 1 }));
    return { write } as TableWriter;
  }

  adminWith(catalogTopic = "", description: object = {}): Admin {
    const describeTopics = async ([name]: [string]) => {
      const error = name === catalogTopic || this.logs.has(name) ? null : { code: this.errorCode };
      return [{ ...description, error, partitions: [{ leader: 1 }] }];
    };
    const readLogs: (requests: [{ topic: string; partition: number; offset: number }]) => Promise<object[]> = async ([
      { offset, partition, topic },
    ]) => {
      const log = this.logs.get(topic)![partition]!;
      const batches = log.slice(offset).map((record) => {
        let left = 1;
        return { mark: null, cursor: () => ({ ...record, next: () => left-- > 0 }) };
      });
      return [{ error: null, batches, nextOffset: log.length, highWatermark: log.length }];
    };
    const deleteTopics = async ([name]: [string]) => [{ error: this.logs.delete(name) ? null : {} }];
    return { describeTopics, readLogs, deleteTopics, listOffsets: async () => [{ offset: 0 }] } as unknown as Admin;
  }
}
