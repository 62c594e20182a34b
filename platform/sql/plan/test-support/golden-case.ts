// The test cases in `tables.jsonl`, `nexmark.jsonl` and `steps.jsonl`, with the answers that were recorded from Flink.
import type { StateStore } from "@blumfeld/state";
import type { PlainJson } from "../../values/plain-json.ts";

/**
 * An item of a case's input: a row with its kind, a watermark, the news that the source is idle or active again, or a time by which the wall clock advances.
 */
export type InputItem = readonly [kind: string, ...values: PlainJson[]];

/**
 * A change of the result: the index of the input item that has caused it, the kind of the change, and the values of the row. The index is null for changes at
 * the end of the input.
 */
export type ChangeItem = readonly [item: number | null, kind: string, ...values: PlainJson[]];

export interface GoldenError {
  readonly stage: string;
  readonly message: string;
  readonly at?: unknown;
}

export interface GoldenRows {
  readonly changelog?: readonly ChangeItem[];
  readonly table?: readonly PlainJson[];
}

export interface GoldenAnswer extends GoldenRows {
  readonly schema?: readonly (readonly [name: string, type: string])[];
  readonly plan?: string;
  readonly sinks?: Readonly<Record<string, GoldenRows>>;
}

export interface GoldenCase extends GoldenAnswer {
  readonly id: string;
  readonly note?: string;
  readonly mode?: "batch" | "streaming";
  readonly config?: Readonly<Record<string, string>>;
  readonly setup: readonly string[];
  /** The input of each table: its rows, watermarks and other events, or the name of a file that contains them. */
  readonly sources: Readonly<Record<string, readonly InputItem[] | string>>;
  /** The order in which the tables are read: for each item, the table from which it comes. */
  readonly order?: readonly string[];
  readonly query?: string;
  readonly statements?: readonly string[];
  readonly results?: readonly GoldenAnswer[];
  readonly error?: GoldenError;
  /** Before the input item with this index, the job is stopped with a savepoint, and a new one is started from it. */
  readonly restoreAt?: number;
  /**
   * What happens before each input item. `restarts`: a new job continues from a checkpoint. `isOnDisk`: all records that
   * can leave the memory do so, and operators pause after each row. `newStore`: makes an empty store in files, and returns a function that opens it. At
   * each restart it is opened again without having been closed, as after a kill. Default: a store in memory.
   */
  readonly checkpoints?: {
    readonly restarts: boolean;
    readonly isOnDisk: boolean;
    readonly newStore?: (() => () => StateStore) | undefined;
  };
  /** What is wrong in Flink's answer. Missing: the answer is right. */
  readonly fault?: string;
  readonly varies?: true;
  readonly brief?: true;
  readonly ordered?: true;
  /** The id of another case, whose recorded answer is also the answer to this one. */
  readonly sameAs?: string;
}
