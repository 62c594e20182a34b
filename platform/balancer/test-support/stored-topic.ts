// The balancer's topic and group in the model of a cluster, as a command reads them.
import { type KafkaError, LogBatch, type TransactionEnd } from "@blumfeld/client";
import { RecordBatchBuilder, RecordBatchView } from "@blumfeld/core/model";
import { balancerTopic, type StateRecord } from "../state/index.ts";
import type { MemoryCluster } from "./memory-cluster.ts";

export class StoredTopic {
  memberCount = 1;
  groupError: KafkaError | null = null;
  /** The errors of the next reads. */
  readonly errors: KafkaError[] = [];
  startOffset = 0;
  /** Offsets at the end that no read returns. */
  unreadableCount = 0;
  readCount = 0;
  leaderWaitCount = 0;
  readonly #batches: LogBatch[] = [];

  /** Each read returns one batch, and each batch has one offset. */
  constructor(cluster: MemoryCluster) {
    cluster.addTopic(balancerTopic, [1]);
    Object.assign(cluster.admin, {
      listOffsets: async ([{ spec }]: [{ spec: string }]) => {
        if (spec === "latest") this.leaderWaitCount++;
        return [{ offset: spec === "earliest" ? this.startOffset : this.#batches.length }];
      },
      readLogs: async ([{ offset }]: [{ offset: number }]) => {
        this.readCount++;
        if (this.readCount > 50) throw new Error("the topic is read without end");
        const error = this.errors.shift() ?? null;
        const batches = error === null ? this.#batches.slice(offset, offset + 1) : [];
        const highWatermark = this.#batches.length + this.unreadableCount;
        return [{ error, batches, nextOffset: offset + batches.length, highWatermark }];
      },
      describeGroups: async () => [{ error: this.groupError, members: Array(this.memberCount).fill({}) }],
    });
  }

  append(records: readonly StateRecord[], end: TransactionEnd | null = null, control = false): void {
    const builder = new RecordBatchBuilder({ bytesInitial: 512 });
    for (const { key, value } of records) builder.append(0, key, value);
    const view = new RecordBatchView(builder.build({ control }));
    this.#batches.push(new LogBatch({ topic: balancerTopic, partition: 0 }, view, end));
  }
}
