// What MATCH_RECOGNIZE keeps for one partition, and how it is stored.
import type { Row } from "../base/row.ts";
import { StateRecord } from "../state/state-table.ts";
import { Detached } from "../state/value-codec.ts";
import type { TakenRow } from "./matched-rows.ts";

/** A match that has begun and is not complete yet, or that could still become longer. */
export interface Attempt {
  readonly step: number;
  readonly taken: TakenRow;
  readonly startNumber: number;
  readonly startTime: number;
}

export class Partition extends StateRecord {
  readonly groupBy: Row;
  /** The oldest of the rows that wait until the watermark has passed their time. The keys of the map are these times. */
  waiting = new Map<number, Row[]>();
  /** How many rows `waiting` has. */
  waitingCount = 0;
  /** How many further rows wait as records of their own. */
  laterCount = 0;
  attempts: Attempt[] = [];
  /** Complete matches that are not sent yet, because a match that began earlier may still become complete, and comes first. */
  complete: Attempt[] = [];
  rowCount = 0;
  /** How many rows the open and the complete attempts had taken when they were last counted. */
  takenCount = 0;

  constructor(groupBy: Row) {
    super();
    this.groupBy = groupBy;
  }
}

/**
 * Returns the partition's state for a snapshot. Several attempts to match the pattern may have rows in common. So each row is written once, and the attempts
 * refer to it by its number.
 */
export function savePartition({
  attempts,
  complete,
  groupBy,
  laterCount,
  rowCount,
  waiting,
}: Partition): readonly unknown[] {
  const places = new Map<TakenRow, number>();
  const rows: unknown[] = [];
  const place = (taken: TakenRow | null): number => {
    if (taken === null) return -1;
    const chain: TakenRow[] = [];
    for (let each: TakenRow | null = taken; each !== null && !places.has(each); each = each.before) chain.push(each);
    for (const each of chain.reverse()) {
      places.set(each, rows.length);
      rows.push([each.variable, each.row, each.number, each.before === null ? -1 : places.get(each.before)!]);
    }
    return places.get(taken)!;
  };
  const save = (each: Attempt): unknown[] => [each.step, place(each.taken), each.startNumber, each.startTime];
  const saved = [groupBy, rowCount, waiting, attempts.map(save), complete.map(save), rows];
  return laterCount === 0 ? saved : [...saved, new Detached(laterCount)];
}

export function loadPartition([
  groupBy,
  rowCount,
  waiting,
  attempts,
  complete,
  rows,
  later,
]: readonly unknown[]): Partition {
  const taken: TakenRow[] = [];
  for (const [variable, row, number, before] of rows as [number, Row, number, number][])
    taken.push({ variable, row, number, before: taken[before] ?? null });
  const load = ([step, place, startNumber, startTime]: readonly number[]): Attempt => ({
    step: step!,
    taken: taken[place!]!,
    startNumber: startNumber!,
    startTime: startTime!,
  });
  const partition = new Partition(groupBy as Row);
  partition.rowCount = rowCount as number;
  partition.waiting = waiting as Map<number, Row[]>;
  for (const same of partition.waiting.values()) partition.waitingCount += same.length;
  partition.laterCount = (later as Detached | undefined)?.number ?? 0;
  partition.attempts = (attempts as number[][]).map(load);
  partition.complete = (complete as number[][]).map(load);
  return partition;
}
