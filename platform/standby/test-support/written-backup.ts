// Writes the files of a backup from a script, without a cluster. Its one topic `orders` has two partitions.
import { sum, uuidZero } from "@blumfeld/core/base";
import {
  type BatchBuildOptions,
  controlKey,
  endTxnMarkerValue,
  RecordBatchBuilder,
  RecordBatchView,
} from "@blumfeld/core/model";
import { MemoryDisk } from "@blumfeld/host/disk";
import {
  type BackupTopic,
  type Chunk,
  checksumOf,
  encodeHeader,
  type FileHeader,
  fileName,
  fullHeaderInterval,
} from "../backup/index.ts";
import { OpenTransactions } from "../backup/open-transactions.ts";
import { planRestore, type RestorePlan } from "../restore/index.ts";
import type { RestoreRequest } from "../restore/moment.ts";
import { type BackupStore, FolderStore } from "../stores/index.ts";

/** A batch with one record, whose value is its offset. */
export function batchOf(baseOffset: number, atMs: number, options: BatchBuildOptions = {}): Buffer {
  const builder = new RecordBatchBuilder({ bytesInitial: 128 });
  if (options.control) builder.append(atMs, controlKey("commit"), endTxnMarkerValue(0));
  else builder.append(atMs, "key", String(baseOffset));
  return builder.build({ baseOffset, ...options });
}

export const inTransaction = { transactional: true, producerId: 7, producerEpoch: 0, baseSequence: 0 };
export const asCommit = { ...inTransaction, control: true };

export class WrittenBackup {
  readonly store: BackupStore;
  topic: BackupTopic;
  generation = 1;
  readonly starts = [0, 0];
  readonly #ends = [0, 0];
  readonly #open = new OpenTransactions([]);
  #last: FileHeader | null = null;
  #bytes = 0;

  constructor(policy = "delete", store: BackupStore = new FolderStore(new MemoryDisk(), "/backup")) {
    this.store = store;
    const settings = { own: { "cleanup.policy": policy, "retention.ms": "-1" }, inherited: {} };
    const shape = { partitionCount: 2, replicationFactor: 1, settings };
    this.topic = { number: 0, name: "orders", topicId: uuidZero, ...shape, sinceMs: 0, goneMs: null };
  }

  /** Adds a checkpoint with the batches of each partition. */
  async add(atMs: number, batches: readonly Buffer[][] = [], fields: Partial<FileHeader> = {}): Promise<void> {
    const sequence = (this.#last?.sequence ?? -1) + 1;
    const chunks = batches.flatMap((list, partition) =>
      list.map((batch): Chunk => {
        const { isTransactional, nextOffset } = new RecordBatchView(batch, 0);
        this.#ends[partition] = nextOffset;
        this.#open.read(this.topic.number, partition, batch, sequence);
        return [this.topic.number, partition, nextOffset, batch.length, checksumOf([batch]), isTransactional];
      }),
    );
    const isFull = sequence % fullHeaderInterval === 0;
    this.#last = {
      clusterId: "shop",
      generation: this.generation,
      sequence,
      writer: "script",
      atMs,
      isCheckpoint: true,
      firstCheckpointMs: this.#last?.firstCheckpointMs ?? atMs,
      lastCheckpointMs: atMs,
      completeMs: atMs,
      isFull,
      topics: isFull ? [this.topic] : [],
      partitions: this.#ends.map((endOffset, partition) => ({
        topic: this.topic.number,
        partition,
        startOffset: this.starts[partition]!,
        endOffset,
        lastBatch: null,
      })),
      groups: [],
      acls: null,
      notices: [],
      producerIdMax: 7,
      leaderEpochMax: 3,
      steadyProducers: [],
      openTransactions: this.#open.list(),
      bytesBefore: this.#bytes,
      chunks,
      ...fields,
    };
    const pieces = [encodeHeader(this.#last), ...batches.flat()];
    this.#bytes += sum(pieces, ({ length }) => length);
    await this.store.create(fileName(this.#last), pieces);
  }

  /** Replaces a file, or with null removes it. Returns a function that undoes this. */
  async change(sequence: number, changed: (bytes: Buffer) => Buffer | null): Promise<() => Promise<void>> {
    const name = fileName({ generation: this.generation, sequence });
    const put = async (bytes: Buffer | null): Promise<void> => {
      await this.store.remove(name);
      if (bytes !== null) await this.store.create(name, [bytes]);
    };
    const original = (await this.store.read(name))!;
    await put(changed(original));
    return () => put(original);
  }

  plan(atMs: number | null = null, request: Partial<RestoreRequest> = {}): Promise<RestorePlan> {
    return planRestore(this.store, { topics: [], atMs, acceptsLoss: false, ...request });
  }
}

export function withFlippedBit(bytes: Buffer, position = bytes.length - 1): Buffer {
  const copy = Buffer.from(bytes);
  copy[position]! ^= 1;
  return copy;
}

export const endsOf = ({ topics }: RestorePlan): number[] =>
  topics.flatMap(({ partitions }) => partitions.map(({ endOffset }) => endOffset));
