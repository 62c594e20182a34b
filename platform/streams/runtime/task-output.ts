// Collects the records that the tasks write, and sends them in lists. So there is one promise for each list, and not for each record.
import {
  KafkaError,
  type Partitioner,
  type ProducerRecord,
  type RecordMetadata,
  SendListError,
} from "@blumfeld/client";
import { partitionOfKey } from "@blumfeld/core/protocol";
import type { Headers } from "@blumfeld/flow";
import { noTimestamp } from "../stores/context.ts";
import type { ChoosePartition, EncodedPart, RecordCollector } from "../task/sink-operator.ts";
import type { SentRecord } from "../task/unwritten-records.ts";

/** For each changelog topic of a task, by its name: the offset after the last record that was written. */
export type ChangelogOffsets = Map<string, number>;

/** A record that a task writes. */
class TaskRecord implements ProducerRecord {
  readonly topic: string;
  readonly key: Buffer | string | null;
  readonly value: Buffer | string | null;
  readonly timestamp: number | undefined;
  readonly headers: Headers | undefined;
  readonly partition: number | undefined;
  /** The bytes whose hash determines the partition. Undefined: the whole key determines it. */
  readonly partitionKey: Buffer | undefined;
  /** The program's function that chooses the partition. Undefined: there is none. */
  readonly choosePartition: ChoosePartition | undefined;
  /** When the record has been written, the offset after it is stored in this map. Null: the record is not for a changelog. */
  readonly changelog: ChangelogOffsets | null;

  constructor(
    topic: string,
    key: Buffer | string | null,
    value: Buffer | string | null,
    timestamp: number | undefined,
    headers: Headers,
    partition: number | Buffer | ChoosePartition | undefined,
    changelog: ChangelogOffsets | null,
  ) {
    this.topic = topic;
    this.key = key;
    this.value = value;
    this.timestamp = timestamp;
    this.headers = headers.length === 0 ? undefined : headers;
    this.partition = typeof partition === "number" ? partition : undefined;
    this.partitionKey = Buffer.isBuffer(partition) ? partition : undefined;
    this.choosePartition = typeof partition === "function" ? partition : undefined;
    this.changelog = changelog;
  }

  /** Returns the same record for another partition, or for one that another function chooses. */
  withPartition(partition: number | ChoosePartition | undefined): TaskRecord {
    const { changelog, headers = [], key, timestamp, topic, value } = this;
    return new TaskRecord(topic, key, value, timestamp, headers, partition, changelog);
  }
}

/** Converts a record that is written in the place of another one. Its key determines its partition. */
const replacementOf = ({ headers = [], key, timestamp, topic, value }: SentRecord): TaskRecord =>
  new TaskRecord(topic, key, value, timestamp, headers, undefined, null);

/** The partitioner of the producer that sends the tasks' records. */
export const taskPartitioner: Partitioner = (record, partitionCount) => {
  const { choosePartition, partitionKey } = record as TaskRecord;
  if (choosePartition !== undefined) return choosePartition(partitionCount) as number | null;
  return partitionKey === undefined ? null : partitionOfKey(partitionKey, partitionCount);
};

/** How many bytes may wait for the cluster's acknowledgement. If more wait, the tasks wait too. */
const unwrittenBytesMax = 32 * 1024 * 1024;
/** Roughly how many bytes of memory a record takes in addition to its key and value. */
const recordOverheadBytes = 200;

export type SendRecords = (records: readonly ProducerRecord[]) => Promise<readonly RecordMetadata[]>;

/** Decides about a record that a broker has refused. Returns the records to write in its place, such as a dead letter; null if the application must stop. */
export type OnRefused = (record: SentRecord, error: KafkaError) => readonly SentRecord[] | null;

/** What the output needs for records whose partitions are chosen by a function of the program. */
export interface ChosenPartitions {
  /** Looks up how many partitions a topic has. */
  readonly countOf: (topic: string) => Promise<number>;
  /** Called for a record for which the function has chosen no partition. The record is not written. Returns the records to write in its place. */
  readonly onNone: (record: SentRecord) => readonly SentRecord[];
}

export class TaskOutput {
  readonly #send: SendRecords;
  readonly #chosen: ChosenPartitions;
  readonly #onRefused: OnRefused | null;
  /** Resolves when the last list that waits for the number of partitions was given to the producer. Null if none waits. */
  #turn: Promise<void> | null = null;
  #records: TaskRecord[] = [];
  #sending: Promise<void>[] = [];
  /**
   * `#collectedBytes`: the size of the records in `#records`. `#unwrittenBytes`: the size of those that the producer has and the cluster has not acknowledged.
   */
  #collectedBytes = 0;
  #unwrittenBytes = 0;
  #onSettled: (() => void) | null = null;
  #discardCount = 0;

  /** Without `onRefused`, a refused record is a failure. */
  constructor(send: SendRecords, chosen: ChosenPartitions, onRefused: OnRefused | null = null) {
    this.#send = send;
    this.#chosen = chosen;
    this.#onRefused = onRefused;
  }

  /** Returns the collector to which a task of this partition writes its records. */
  collector(taskPartition: number, offsets: ChangelogOffsets): RecordCollector {
    return {
      send: (topic, key, value, timestamp, headers, partition) => {
        const where = partition instanceof Uint8Array ? Buffer.from(partition) : (partition ?? undefined);
        this.#add(new TaskRecord(topic, copied(key), copied(value), timestamp, headers, where, null));
      },
      // A store never changes the bytes that it has passed on, so they need no copy.
      log: (topic, { headers, key, timestamp, value }) => {
        const time = timestamp === noTimestamp ? undefined : timestamp;
        this.#add(new TaskRecord(topic, key, value, time, headers, taskPartition, offsets));
      },
    };
  }

  get isEmpty(): boolean {
    return this.#records.length === 0 && this.#sending.length === 0;
  }

  /** Gives the collected records to the producer. */
  flush(): void {
    if (this.#records.length === 0) return;
    const records = this.#records;
    const mustWait = this.#turn !== null || records.some(({ choosePartition }) => choosePartition !== undefined);
    const sent = mustWait ? this.#sendInTurn(records) : this.#sendNow(records);
    const bytes = this.#collectedBytes;
    const settled = () => {
      this.#unwrittenBytes -= bytes;
      this.#onSettled?.();
    };
    // An error need not be handled here: `written` throws it later.
    sent.then(settled, settled);
    this.#unwrittenBytes += bytes;
    this.#sending.push(sent);
    this.#forgetCollected();
  }

  /** Resolves when the tasks may write more records, because few enough bytes wait for the cluster's acknowledgement. */
  async room(): Promise<void> {
    while (this.#unwrittenBytes > unwrittenBytesMax) {
      await new Promise<void>((resolve) => {
        this.#onSettled = resolve;
      });
    }
    this.#onSettled = null;
  }

  /** Resolves when the cluster has all records that were flushed. After an error it rejects until `discard`, because a record is missing. */
  async written(): Promise<void> {
    const sending = this.#sending;
    await Promise.all(sending);
    this.#sending = this.#sending.slice(sending.length);
  }

  /** Forgets what was not sent, because the tasks that wrote it begin again from their last commit. */
  async discard(): Promise<void> {
    this.#discardCount++;
    this.#forgetCollected();
    const sending = this.#sending;
    this.#sending = [];
    await Promise.allSettled(sending);
  }

  async #sendNow(records: readonly TaskRecord[]): Promise<void> {
    const written = await this.#send(records).catch((error) => this.#withoutRefused(records, error));
    for (let index = 0; index < written.length; index++) {
      const { changelog, topic } = records[index]!;
      // If a broker already had the batch, its answer has no offset. The offset that was noted before is then kept, and after a restart a little more of the
      // changelog is read.
      if (changelog !== null && written[index]!.offset >= 0) changelog.set(topic, written[index]!.offset + 1);
    }
  }

  /** Sends records when their partitions are chosen. Lists that are flushed meanwhile wait, so that all records stay in their order. */
  async #sendInTurn(records: readonly TaskRecord[]): Promise<void> {
    const before = this.#turn;
    const discardCount = this.#discardCount;
    let end = () => {};
    const turn = new Promise<void>((resolve) => {
      end = resolve;
    });
    this.#turn = turn;
    let sent: Promise<void>;
    try {
      await before;
      const chosen = await this.#withPartitions(records);
      // `discard` was called meanwhile: the tasks write these records again.
      if (discardCount !== this.#discardCount) return;
      sent = this.#sendNow(chosen);
    } finally {
      if (this.#turn === turn) this.#turn = null;
      end();
    }
    return sent;
  }

  /** Lets the program's functions choose the partitions of these records. The result has a record for each chosen partition. */
  async #withPartitions(records: readonly TaskRecord[]): Promise<readonly TaskRecord[]> {
    const counts = new Map<string, Promise<number>>();
    const result: TaskRecord[] = [];
    for (const record of records) {
      const { choosePartition, topic } = record;
      if (choosePartition === undefined) {
        result.push(record);
        continue;
      }
      if (!counts.has(topic)) counts.set(topic, this.#chosen.countOf(topic));
      try {
        const chosen = choosePartition(await counts.get(topic)!);
        const partitions = typeof chosen === "object" && chosen !== null ? chosen : [chosen ?? undefined];
        if (partitions.length === 0) result.push(...this.#chosen.onNone(record).map(replacementOf));
        for (const partition of partitions) result.push(record.withPartition(partition));
      } catch (error) {
        if (error instanceof KafkaError && error.retriable) throw error;
        // The producer gets the same error from this function, and refuses only this record.
        const fail = () => {
          throw error;
        };
        result.push(record.withPartition(fail));
      }
    }
    return result;
  }

  /**
   * Called if brokers have refused some records of a list. Sends the records that the program wants to write instead. Returns the partition and the offset of
   * each record of the list; both are -1 for a refused one. Throws if the application must stop.
   */
  async #withoutRefused(records: readonly TaskRecord[], error: unknown): Promise<readonly RecordMetadata[]> {
    if (this.#onRefused === null || !(error instanceof SendListError)) throw error;
    const replacements: ProducerRecord[] = [];
    const written = error.results.map((result, index) => {
      if (!(result instanceof KafkaError)) return result;
      // A changelog must have every change of its store. So if a broker refuses a record for a changelog, the application always stops.
      const instead =
        result.retriable || records[index]!.changelog !== null ? null : this.#onRefused!(records[index]!, result);
      if (instead === null) throw result;
      replacements.push(...instead.map(replacementOf));
      return { topic: records[index]!.topic, partition: -1, offset: -1, timestamp: -1 };
    });
    if (replacements.length > 0) await this.#send(replacements);
    return written;
  }

  #forgetCollected(): void {
    this.#records = [];
    this.#collectedBytes = 0;
  }

  #add(record: TaskRecord): void {
    this.#records.push(record);
    this.#collectedBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0) + recordOverheadBytes;
  }
}

/** Copies the bytes, because a serde may use its buffer again for the next record. */
function copied(part: EncodedPart): Buffer | string | null {
  return part === null || typeof part === "string" ? part : Buffer.from(part);
}
