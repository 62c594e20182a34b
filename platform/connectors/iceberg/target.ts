// One table of a task, with its offsets: which records it has, and what its next commit covers.
import { assert } from "@blumfeld/core/base";
import { dayMs, hourMs } from "@blumfeld/core/java";
import type { Batch, Offsets } from "@blumfeld/iceberg";
import type { TableSink } from "./table-sink.ts";

/** A partition that the task reads. */
export interface Input {
  readonly topic: string;
  readonly partition: number;
  /** Its name among a table's offsets. */
  readonly name: string;
  /** All tables have their records before this offset. Null: unknown until a record arrives. */
  stored: number | null;
  /** The offset after the last record that the task has taken. */
  position: number | null;
}

export class Target {
  readonly sink: TableSink;
  /** The offsets that this task has last read or written in the table. */
  offsets = new Map<string, number>();
  starts: Offsets = new Map();
  newestRecordMs = 0;
  /** Whether a record came since the last commit, also a refused one. */
  isTouched = false;
  /** A batch whose commit has not succeeded yet. */
  batch: Batch | null = null;
  /** No uncommitted file is older. */
  #beganMs = 0;
  #committedMs = 0;

  constructor(sink: TableSink) {
    this.sink = sink;
  }

  async drop(): Promise<void> {
    const { batch } = this;
    this.batch = null;
    this.isTouched = false;
    await this.sink.writer?.abort(batch);
  }

  /** Drops what is not committed, and reads the table's offsets. */
  async reset(nowMs: number): Promise<void> {
    await this.drop();
    await this.sink.load();
    this.#beganMs = nowMs;
    this.#committedMs = nowMs;
    if (this.sink.writer === null) return;
    const { offsets, starts } = this.#progress();
    this.offsets = new Map(offsets);
    this.starts = starts;
  }

  /** Prepares a commit, unless the table got nothing and its offsets are less than an hour old. */
  async seal(inputs: readonly Input[], nowMs: number, isOnlyTable: boolean): Promise<void> {
    const stretches = this.#stretches(inputs).filter(({ end, expected, start }) => expected !== null || end > start);
    const isAhead = stretches.some(({ end, expected }) => end !== expected);
    if (this.sink.writer !== null && isAhead && (this.isTouched || isOnlyTable || nowMs - this.#committedMs >= hourMs))
      this.batch = await this.sink.writer.seal(stretches, this.newestRecordMs);
    this.isTouched = false;
  }

  /** Commits the sealed batch, or only compares the offsets. False: the task has to begin again at the table's. */
  async commit(inputs: readonly Input[], nowMs: number): Promise<boolean> {
    const { batch, sink } = this;
    if (batch === null) {
      await sink.load();
      if (sink.writer?.continues(this.#progress().offsets, this.#stretches(inputs)) === false) return false;
    } else {
      // After three days, uncommitted files count as orphans.
      if (nowMs - this.#beganMs > dayMs) return false;
      assert(sink.writer !== null, "only a table that exists has a batch");
      const isCommitted = await sink.writer.commit(batch);
      if (!isCommitted) return false;
      for (const { end, input } of batch.stretches) this.offsets.set(input, end);
      this.batch = null;
      this.#committedMs = nowMs;
    }
    this.#beganMs = nowMs;
    return true;
  }

  /** Whether this task has the first partition that feeds the table, of any topic. */
  isMaintainedBy(inputs: readonly Input[]): boolean {
    if (this.sink.writer === null) return false;
    const { offsets } = this.#progress();
    const isFirst = ({ name, partition }: Input): boolean => {
      for (let lower = 0; lower < partition; lower++)
        if (offsets.has(name.replace(/\d+$/, String(lower)))) return false;
      return offsets.has(name);
    };
    return inputs.some(isFirst);
  }

  #stretches(inputs: readonly Input[]) {
    return inputs.map(({ name: input, position, stored }) => {
      const expected = this.offsets.get(input) ?? null;
      return { input, expected, start: stored ?? 0, end: Math.max(expected ?? 0, position ?? 0) };
    });
  }

  #progress() {
    assert(this.sink.writer !== null, "only a table that exists has offsets");
    return this.sink.writer.table.view.progress;
  }
}
