// Copies records to the partitions of their keys. Each transaction also stores how far the copy has got.
import type { Admin, ClientOptions, Producer, ProducerRecord, RecordMetadata } from "@blumfeld/client";
import { assert } from "@blumfeld/core/base";
import { fits, partitioners } from "@blumfeld/core/protocol";
import { OperationFailure } from "../base/failure.ts";
import { type Entries, journalName, journalRecords, type Progress } from "./journal.ts";
import { batchesIn, recordIn } from "./ranges.ts";
import { type Offsets, type SizedTopic, topicOffsets } from "./topic-offsets.ts";

const transactionBytesMax = 8 * 1024 * 1024;
const transactionRecordsMax = 20_000;

export interface CopyContext {
  readonly admin: Admin;
  readonly client: ClientOptions;
  readonly producer: Producer;
  readonly source: SizedTopic;
  readonly target: SizedTopic;
  readonly entries: Entries;
  readonly acceptsMisplaced: boolean;
  onCommit(progress: Progress): void;
}

const isAtOrAfter = (later: Offsets, earlier: Offsets): boolean =>
  later.every((offset, partition) => offset >= earlier[partition]!);

export function startOverStep(target: string): string {
  return `choose another target, or delete the topics ${target} and ${journalName(target)} to start over`;
}

export class Copier {
  readonly context: CopyContext;

  constructor(context: CopyContext) {
    this.context = context;
  }

  get progress(): Progress {
    return this.context.entries.progress!;
  }

  async store(changed: Entries): Promise<void> {
    const { entries, producer, target } = this.context;
    await producer.transaction((transaction) => transaction.send(journalRecords(target.name, changed)));
    Object.assign(entries, changed);
  }

  /** `isShared`: producers have switched, so that their records may lie between those of the copy. */
  async copyTo(ends: Offsets, isShared = false): Promise<void> {
    // In a topic that has grown, a key's older records are in the partitions that existed first.
    const { admin, entries, source } = this.context;
    const { counts } = entries.setup!.layout;
    const limits = [...ends];
    // Their ends are looked up later, and include what lies behind an open transaction, for which the copy then waits.
    for (const count of counts.slice(1))
      limits.splice(0, count, ...(await topicOffsets(admin, { ...source, count }, "latest")));
    for (const count of counts.toReversed()) {
      const to = this.progress.source.map((offset, partition) =>
        partition < count ? Math.max(offset, limits[partition]!) : offset,
      );
      await this.#copyRange(to, isShared);
    }
  }

  /** Names a record that somebody else has written to the target after the copy's last one. */
  async foreignRecord(): Promise<string | null> {
    const { admin, client, target } = this.context;
    const to = await topicOffsets(admin, target, "latest");
    return recordIn(client, { topic: target.name, from: this.progress.target, to });
  }

  refuseForeign(place: string | null): void {
    if (place === null) return;
    throw new OperationFailure(
      `another producer has written ${place} before the copy was finished`,
      `stop that producer and save its records; then ${startOverStep(this.context.target.name)}`,
    );
  }

  async #copyRange(to: Offsets, isShared: boolean): Promise<void> {
    const { acceptsMisplaced, client, entries, source, target } = this.context;
    const { layout } = entries.setup!;
    const partitionOf = partitioners[layout.partitioner];
    const from = this.progress.source;
    const positions = [...from];
    let { misplacedCount } = this.progress;
    let records: ProducerRecord[] = [];
    let bytes = 0;
    for await (const batch of batchesIn(client, { topic: source.name, from, to }, "none")) {
      const end = to[batch.partition]!;
      for (const message of batch) {
        const { key, offset, timestamp, value } = message;
        if (offset >= end) break;
        if (key !== null && !fits(layout, key, batch.partition)) {
          if (!acceptsMisplaced) throw this.#misplaced(batch.partition, offset);
          misplacedCount++;
        }
        const partition = (key === null ? null : partitionOf(key, target.count)) ?? batch.partition % target.count;
        const headers = message.headerCount === 0 ? undefined : message.headers;
        records.push({ topic: target.name, partition, key, value, headers, timestamp });
      }
      positions[batch.partition] = Math.min(batch.nextOffset, end);
      bytes += batch.records.length;
      if (bytes < transactionBytesMax && records.length < transactionRecordsMax) continue;
      await this.#commit(records, { source: [...positions], misplacedCount }, isShared);
      records = [];
      bytes = 0;
    }
    if (to.some((offset, partition) => offset > this.progress.source[partition]!))
      await this.#commit(records, { source: to, misplacedCount }, isShared);
  }

  #misplaced(partition: number, offset: number): OperationFailure {
    const { entries, source } = this.context;
    const { partitioner } = entries.setup!.layout;
    return new OperationFailure(
      `the key at offset ${offset} of partition ${partition} of ${source.name} is not where ${partitioner} puts it`,
      `continue with --partitioner ${partitioner}; a key that is in several partitions keeps its order only within each of them`,
    );
  }

  async #commit(
    records: readonly ProducerRecord[],
    read: Pick<Progress, "source" | "misplacedCount">,
    isShared: boolean,
  ): Promise<void> {
    const { entries, onCommit, producer, target } = this.context;
    const before = this.progress;
    assert(read.source.length === before.source.length, "the progress has an offset for each source partition");
    assert(isAtOrAfter(read.source, before.source), "the copy never goes back in its source");
    entries.progress = await producer.transaction(async (transaction) => {
      const written = await transaction.send(records);
      const ends = isShared ? this.progress.target : await this.#endsAfter(written);
      assert(isAtOrAfter(ends, before.target), "the copy never goes back in its target");
      const progress = { ...read, target: ends, recordCount: this.progress.recordCount + records.length };
      await transaction.send(journalRecords(target.name, { progress }));
      return progress;
    });
    onCommit(this.progress);
  }

  /** Throws if the offsets show another producer's record, which a group that is moved would skip. */
  async #endsAfter(written: readonly RecordMetadata[]): Promise<Offsets> {
    const { client, target } = this.context;
    const before = this.progress.target;
    const ends = [...before];
    const gapEnds = [...before];
    for (const { offset, partition } of written) {
      const end = ends[partition]!;
      if (offset < 0)
        throw new OperationFailure(`a broker has not reported an offset in ${target.name}`, "run the command again");
      const isFirst = end === before[partition];
      if (!isFirst && offset !== end) this.refuseForeign(`offset ${end} of partition ${partition} of ${target.name}`);
      // One offset is the marker of the previous transaction. More may be the aborted records of a killed run.
      if (isFirst && offset > (end === 0 ? 0 : end + 1)) gapEnds[partition] = offset;
      ends[partition] = offset + 1;
    }
    this.refuseForeign(await recordIn(client, { topic: target.name, from: before, to: gapEnds }));
    return ends;
  }
}
