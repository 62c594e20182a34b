// The Kafka records that a job passes over because it fails at them. A step may have taken a part of such a record
// before the error, so the job returns to its last checkpoint, and leaves the record out when it meets it again.
import {
  failedRecordOf,
  positionText,
  type RecordPosition,
  type RecordSkips,
} from "../connectors/kafka/failed-record.ts";
import type { Checkpoints } from "./checkpoints.ts";

export const skipSetting = "blumfeld.skip-failing-records";

/** If this many records in a row fail, the fault is more likely in the query or in a system that it calls. */
const inRowMax = 10;
/** The oldest skipped records are before the last checkpoint by then. */
const rememberedMax = 10_000;

/** The oldest of so many records that a user has had skipped is long before the last checkpoint. */
const storedMax = 100;

/** The records that a user has had skipped. */
export const storedSkips = ({ skips }: Checkpoints): RecordPosition[] => JSON.parse(skips ?? "[]");

export function storeSkip(checkpoints: Checkpoints, { offset, partition, topic }: RecordPosition): void {
  checkpoints.skips = JSON.stringify([...storedSkips(checkpoints).slice(-storedMax), { topic, partition, offset }]);
}

export class SkippedRecords implements RecordSkips {
  readonly records: RecordPosition[] = [];
  readonly onUnreadable: RecordSkips["onUnreadable"];
  readonly #isAutomatic: boolean;
  readonly #tell: (record: RecordPosition, error: Error) => Promise<void>;

  /** `tell` raises the notice about a skipped record. */
  constructor(isAutomatic: boolean, tell: (record: RecordPosition, error: Error) => Promise<void>) {
    this.#isAutomatic = isAutomatic;
    this.#tell = tell;
    this.onUnreadable = isAutomatic ? tell : undefined;
  }

  /** The record that the error is about, unless it is skipped already. */
  failedAt(error: unknown): ReturnType<typeof failedRecordOf> {
    const record = failedRecordOf(error);
    return record === null || this.#has(record) ? null : record;
  }

  /** Skips the error's record if the job's settings say so. Resolves with whether it has. */
  async onFailure(error: unknown): Promise<boolean> {
    const record = this.#isAutomatic ? this.failedAt(error) : null;
    if (record === null) return false;
    const before = Array.from({ length: inRowMax }, (_, count) => ({ ...record, offset: record.offset - 1 - count }));
    if (before.every((each) => this.#has(each))) return false;
    await this.add(record, error as Error);
    return true;
  }

  async add({ offset, partition, topic }: RecordPosition, error: Error): Promise<void> {
    await this.#tell({ topic, partition, offset }, error);
    if (this.records.push({ topic, partition, offset }) > rememberedMax) this.records.shift();
  }

  #has(record: RecordPosition): boolean {
    return this.records.some((each) => each.offset === record.offset && positionText(each) === positionText(record));
  }
}
