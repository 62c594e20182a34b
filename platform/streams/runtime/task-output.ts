// Collects the records that the tasks write, and sends them in lists. So there is one promise for each list, and not for each record.

import {
  KafkaError,
  originalTimestampHeader,
  type Partitioner,
  type ProducerRecord,
  type RecordMetadata,
  SendListError,
} from "@blumfeld/client";
import { mebibyte } from "@blumfeld/core/base";
import { partitionOfKey } from "@blumfeld/core/protocol";
import { noTimestamp } from "../stores/context.ts";
import type { EncodedPart, RecordCollector } from "../task/sink-operator.ts";
import type { SentRecord } from "../task/unwritten-records.ts";
import { isCuredByRestart } from "./passing-errors.ts";
import { namingRecord } from "./refused-record.ts";
import { type ResultTimes, withAcceptedTimes } from "./result-times.ts";
import { type ChangelogOffsets, TaskRecord, WaitingRecords } from "./task-record.ts";

/**
 * Converts a dead letter or a dropped record. Its key determines its partition. The producer gives it the present time,
 * because with its own, retention could delete it at once.
 */
function replacementOf({ headers = [], key, timestamp, topic, value }: SentRecord): TaskRecord {
  const time = timestamp === undefined ? [] : [{ key: originalTimestampHeader, value: Buffer.from(String(timestamp)) }];
  return new TaskRecord(topic, key, value, undefined, [...headers, ...time], undefined, null);
}

/** The partitioner of the producer that sends the tasks' records. */
export const taskPartitioner: Partitioner = (record, partitionCount) => {
  const { choosePartition, partitionKey } = record as TaskRecord;
  if (choosePartition !== undefined) return choosePartition(partitionCount) as number | null;
  return partitionKey === undefined ? null : partitionOfKey(partitionKey, partitionCount);
};

/**
 * How many bytes may wait for the cluster's acknowledgement. If more wait, the tasks wait too. With a higher limit, records live so long that V8 moves them to
 * the old generation of its heap, which then grows to several times its size.
 */
const unwrittenBytesMax = 4 * mebibyte;
/** Roughly how many bytes of memory a record takes in addition to its key and value. */
const recordOverheadBytes = 200;
const fewBytesMax = mebibyte / 8;
/** If the tasks write more records than this between two flushes, the records are kept as `WaitingRecords`, in lists of this length. */
const listRecordsMax = 4096;
/** Such a list is given to the producer only when the cluster has acknowledged the list that is this many places before it. */
const sentListsMax = 4;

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
  /** The names of the stores by their changelog topics, for messages. */
  readonly storeNames = new Map<string, string>();
  /** Called when a record is written at the beginning of a partition, where a transaction's marker may precede it. */
  onFirstRecord: (topic: string) => void = () => {};
  readonly #send: SendRecords;
  readonly #chosen: ChosenPartitions;
  readonly #onRefused: OnRefused | null;
  readonly #times: ResultTimes | null;
  /** Resolves when the last list that waits, for the number of partitions or for earlier lists, was given to the producer. Null if none waits. */
  #turn: Promise<void> | null = null;
  /** The full lists that were collected before the records in `#records`, each with the size of its records. */
  #fullLists: { readonly list: WaitingRecords; readonly bytes: number }[] = [];
  #records: TaskRecord[] = [];
  #sending: Promise<void>[] = [];
  /**
   * `#collectedBytes`: the size of the records in `#records`. `#unwrittenBytes`: the size of those that were flushed and that the cluster has not acknowledged.
   */
  #collectedBytes = 0;
  #unwrittenBytes = 0;
  #onSettled: (() => void) | null = null;
  #discardCount = 0;

  /** Without `onRefused`, a refused record is a failure. */
  constructor(
    send: SendRecords,
    chosen: ChosenPartitions,
    onRefused: OnRefused | null = null,
    times: ResultTimes | null = null,
  ) {
    this.#times = times;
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
      sendLeftOut: (topic, key, value, timestamp, headers) =>
        this.#add(replacementOf({ topic, key: copied(key), value: copied(value), timestamp, headers })),
      // A store never changes the bytes that it has passed on, so they need no copy.
      log: (topic, { headers, key, timestamp, value }) => {
        const time = timestamp === noTimestamp ? undefined : timestamp;
        this.#add(new TaskRecord(topic, key, value, time, headers, taskPartition, offsets));
      },
    };
  }

  get isEmpty(): boolean {
    return this.#records.length === 0 && this.#fullLists.length === 0 && this.#sending.length === 0;
  }

  get hasFewRecords(): boolean {
    return this.#fullLists.length === 0 && this.#collectedBytes < fewBytesMax;
  }

  /** Gives the collected records to the producer. */
  flush(): void {
    for (const { bytes, list } of this.#fullLists) this.#track(this.#sendInTurn(list), bytes);
    const records = this.#records;
    if (records.length > 0) {
      const mustWait =
        this.#turn !== null ||
        this.#times?.limits.isAnyAhead(records) ||
        records.some(({ choosePartition }) => choosePartition !== undefined);
      this.#track(mustWait ? this.#sendInTurn(records) : this.#sendNow(records), this.#collectedBytes);
    }
    this.#forgetCollected();
  }

  /** Counts the bytes of a list as unwritten until `sent` has settled. */
  #track(sent: Promise<void>, bytes: number): void {
    const settled = () => {
      this.#unwrittenBytes -= bytes;
      this.#onSettled?.();
    };
    // An error need not be handled here: `written` throws it later.
    sent.then(settled, settled);
    this.#unwrittenBytes += bytes;
    this.#sending.push(sent);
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
    const written = await this.#send(records).catch((error) =>
      this.#withoutRefused(
        records,
        namingRecord(records, error, (topic) => this.storeNames.get(topic)),
      ),
    );
    for (let index = 0; index < written.length; index++) {
      const { changelog, topic } = records[index]!;
      const { offset } = written[index]!;
      if (offset === 0 || offset === 1) this.onFirstRecord(topic);
      // If a broker already had the batch, its answer has no offset. The offset that was noted before is then kept, and after a restart a little more of the
      // changelog is read.
      if (changelog !== null && offset >= 0) changelog.set(topic, offset + 1);
    }
  }

  /**
   * Sends records when their partitions are chosen, and `WaitingRecords` when the producer has few lists. Lists that are flushed meanwhile wait, so that all
   * records stay in their order.
   */
  async #sendInTurn(list: readonly TaskRecord[] | WaitingRecords): Promise<void> {
    const before = this.#turn;
    const earlier = list instanceof WaitingRecords ? this.#sending.at(-sentListsMax) : undefined;
    const discardCount = this.#discardCount;
    let end = () => {};
    const turn = new Promise<void>((resolve) => {
      end = resolve;
    });
    this.#turn = turn;
    let sent: Promise<void>;
    try {
      await before;
      // If an earlier list has failed, so does this one, without being sent: `written` throws the error, and the tasks begin again.
      await earlier;
      if (discardCount !== this.#discardCount) return;
      let chosen = await this.#withPartitions(list instanceof WaitingRecords ? list.records() : list);
      if (this.#times?.limits.isAnyAhead(chosen)) chosen = await withAcceptedTimes(chosen, this.#times);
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
        if (isCuredByRestart(error)) throw error;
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
      const isAsked = !isCuredByRestart(result) || result.code === "UNKNOWN_TOPIC_OR_PARTITION";
      const instead = isAsked && records[index]!.changelog === null ? this.#onRefused!(records[index]!, result) : null;
      if (instead === null) throw result;
      replacements.push(...instead.map(replacementOf));
      return { topic: records[index]!.topic, partition: -1, offset: -1, timestamp: -1 };
    });
    if (replacements.length > 0) await this.#send(replacements);
    return written;
  }

  #forgetCollected(): void {
    this.#fullLists = [];
    this.#records = [];
    this.#collectedBytes = 0;
  }

  #add(record: TaskRecord): void {
    this.#records.push(record);
    this.#collectedBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0) + recordOverheadBytes;
    if (this.#records.length < listRecordsMax) return;
    this.#fullLists.push({ list: new WaitingRecords(this.#records), bytes: this.#collectedBytes });
    this.#records = [];
    this.#collectedBytes = 0;
  }
}

/** Copies the bytes, because a serde may use its buffer again for the next record. */
function copied(part: EncodedPart): Buffer | string | null {
  return part === null || typeof part === "string" ? part : Buffer.from(part);
}
