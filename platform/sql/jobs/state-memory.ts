// Watches how many records of their state the operators of a job have in memory, and frees memory if the state is on disk.
import { Match, type RowOperator } from "@blumfeld/flow/rows";
import { SqlError } from "../errors.ts";
import { stateLimitSetting } from "./state-limit.ts";

/**
 * A job whose state is on disk keeps some of the state's records in memory too. If there are more than this, a checkpoint is taken early. After it, records
 * that are not in use can be removed from memory.
 */
const recordsInUseMax = 200_000;

export class StateMemory {
  /** Whether records that were not used lately leave the memory, and are read from the store when they are needed. */
  readonly isOnDisk: boolean;
  readonly #operators: readonly RowOperator[];
  readonly #recordsMax: number;
  readonly #inUseMax: number;
  /** When the operators have more records than this in memory, the job takes a checkpoint at once. */
  #checkpointAt: number;

  /** `recordsMax`: how many records the operators may have in memory at all. */
  constructor(operators: readonly RowOperator[], isOnDisk: boolean, recordsMax = Number.POSITIVE_INFINITY) {
    this.isOnDisk = isOnDisk;
    this.#operators = operators;
    this.#recordsMax = recordsMax;
    this.#inUseMax = Math.min(recordsInUseMax, recordsMax / 2);
    this.#checkpointAt = isOnDisk ? this.#inUseMax : Number.POSITIVE_INFINITY;
  }

  /** Makes the operators of MATCH_RECOGNIZE call `onExcess` as soon as one of them alone has too many records, even in the middle of its work. */
  watchPatterns(onExcess: () => void): void {
    for (const pattern of this.#patterns) pattern.limitHeldRows(this.#recordsMax, onExcess);
  }

  /** Whether the job should take a checkpoint before its time, so that records can leave the memory. */
  get needsCheckpoint(): boolean {
    return this.#records > this.#checkpointAt;
  }

  /**
   * Frees memory after a checkpoint of a state on disk. First removes the records from memory that were not used since the last call. If that is not enough,
   * removes all others too.
   */
  dropUnused(): void {
    const inUseMax = this.#inUseMax;
    for (let round = 0; round < 2 && this.#records > inUseMax / 2; round++)
      for (const { tables } of this.#operators) for (const table of tables) table.dropUnused();
    // If the operators still need many records in memory, raise the limit. Otherwise the next checkpoint would begin at once.
    this.#checkpointAt = Math.max(inUseMax, this.#records + inUseMax / 2);
  }

  /** Returns the error with which the job must fail if its operators have too many records in memory. Otherwise returns null. */
  excess(): SqlError | null {
    const records = this.#records;
    if (records <= this.#recordsMax) return null;
    const kept = `The query has ${records} records of its state in memory, and ${stateLimitSetting} allows ${this.#recordsMax}`;
    // The error has the stage "plan", so the job is not restarted. After a restart, its state would soon have too many records again.
    return new SqlError("plan", `${kept}. ${this.#advice(records)}, or allow more.`);
  }

  #advice(records: number): string {
    // The rows of a pattern have no time to live, and are never on disk.
    if (this.#patterns.reduce((sum, { heldRowCount }) => sum + heldRowCount, 0) > records / 2)
      return "Most are rows that MATCH_RECOGNIZE holds. Let its matches end sooner with WITHIN, make sure that the watermark advances";
    const forget = "Let it forget old ones with 'table.exec.state.ttl' = '1 d'";
    return this.isOnDisk ? forget : `${forget}, keep them on disk with 'state.backend.type' = 'rocksdb'`;
  }

  get #patterns(): readonly Match[] {
    return this.#operators.filter((operator) => operator instanceof Match);
  }

  get #records(): number {
    let records = 0;
    for (const { tables } of this.#operators) for (const table of tables) records += table.countInMemory;
    return records;
  }
}
