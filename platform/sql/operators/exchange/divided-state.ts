// Divides the stored state of a query among its subtasks, and collects their changes again. The state is stored alike for each parallelism: all subtasks write
// into the same tables, with different ids. So a job can be restored with any number of subtasks: each record goes to the one that gets the rows of its key.
import { asBuffer, ByteReader } from "@blumfeld/core/base";
import { ChangeList, type StateReader } from "@blumfeld/state";
import { finish } from "../base/backlog.ts";
import { restoreSteps, stateChangeBlocks } from "../state/operator-states.ts";
import { idOf, recordKey } from "../state/record-keys.ts";
import type { StateOwner } from "../state/state-table.ts";
import { type ObjectForms, readValue } from "../state/value-codec.ts";
import { type Subtask, subtaskOf } from "./subtask.ts";

/** The stored state that belongs to one subtask. */
export interface StateShare {
  /** The store's entries, as the blocks of a `ChangeList`. */
  readonly blocks: readonly Uint8Array[];
  /** No stored record has this id or a higher one. */
  readonly freeId: number;
}

/** Which operators run in all subtasks, by their indexes. The others run only in the first one. */
export interface OperatorPlaces {
  /** The operators whose rows and state are divided among the subtasks by their keys. */
  readonly keyed: readonly number[];
  /** The operators that have no state but a watermark. It is different in each subtask and would not fit after a rescaling, so it is not stored. */
  readonly stateless: readonly number[];
}

export interface DividedOperators extends OperatorPlaces {
  readonly subtask: Subtask;
  readonly operators: readonly StateOwner[];
  readonly forms: ObjectForms;
}

type StoredState = Pick<StateReader, "prefix">;

/** An operator's first table has only its watermark. That of a keyed operator is the same in all subtasks at a checkpoint: the first stores it, all load it. */
const watermarkTable = 0;

/**
 * Restores the operators of the first subtask, and returns the shares of all subtasks. `store`: null if the job begins without state. Yields as
 * `restoreSteps` does.
 */
export function* divideState(
  divided: DividedOperators,
  store: StoredState | null,
): Generator<void, readonly StateShare[]> {
  const { forms, keyed, operators, subtask } = divided;
  const lists = Array.from({ length: subtask.count }, () => new ChangeList());
  let freeId = 0;
  function* ownEntries(prefix: Uint8Array, all: StoredState): ReturnType<StoredState["prefix"]> {
    const operator = Buffer.from(prefix).readUInt16BE(0);
    const table = prefix[2]!;
    const records = keyed.includes(operator) ? operators[operator]!.tables[table] : undefined;
    if (records === undefined) return yield* all.prefix(prefix);
    for (const entry of all.prefix(prefix)) {
      const id = idOf(entry.key);
      const moved = { key: recordKey(operator, table, id), value: entry.value };
      freeId = Math.max(freeId, id + 1);
      if (table === watermarkTable) {
        for (const list of lists.slice(1)) list.push(moved);
        yield entry;
        continue;
      }
      const values = readValue(new ByteReader(entry.value), forms) as readonly unknown[];
      const owner = subtaskOf(records.keyOfStored(values), subtask.count);
      if (owner === 0) yield entry;
      else lists[owner]!.push(moved);
    }
  }
  if (store !== null) yield* restoreSteps(operators, { prefix: (prefix) => ownEntries(prefix, store) }, forms);
  useOwnIds(divided, freeId);
  return lists.map((list) => ({ blocks: list.blocks(), freeId }));
}

/** Restores the operators of a subtask that is not the first one. Yields as `restoreSteps` does. */
export function* shareRestoreSteps(divided: DividedOperators, { blocks, freeId }: StateShare): Generator<void, void> {
  // The entries are in the order in which the tables ask for them.
  const entries = joinedChanges(blocks)[Symbol.iterator]();
  let next = entries.next();
  function* prefix(bytes: Uint8Array): ReturnType<StoredState["prefix"]> {
    for (
      ;
      next.done !== true && asBuffer(bytes).equals(next.value.key.subarray(0, bytes.length));
      next = entries.next()
    )
      yield { key: asBuffer(next.value.key), value: asBuffer(next.value.value!) };
  }
  yield* restoreSteps(divided.operators, { prefix }, divided.forms);
  useOwnIds(divided, freeId);
}

/** Like `shareRestoreSteps`, without pauses. */
export const restoreShare = (divided: DividedOperators, share: StateShare): void =>
  finish(shareRestoreSteps(divided, share));

/** Like `stateChangeBlocks`, for what one subtask has to store. */
export function shareChangeBlocks(
  divided: DividedOperators,
  numberOf: (index: number) => number,
): Generator<Buffer, void> {
  const { forms, keyed, operators, stateless, subtask } = divided;
  const isFirst = subtask.index === 0;
  const stored = isFirst ? [...operators.keys()].filter((index) => !stateless.includes(index)) : keyed;
  const owners = stored.map((index) => operators[index]!);
  return stateChangeBlocks(owners, forms, (at) => numberOf(stored[at]!), isFirst ? watermarkTable : watermarkTable + 1);
}

/** Like `shareChangeBlocks`, but returns all changes at once. */
export const takeShareChanges = (divided: DividedOperators, numberOf: (index: number) => number): ChangeList =>
  new ChangeList([...shareChangeBlocks(divided, numberOf)]);

/** Makes one list of blocks, which may come from other threads. */
export const joinedChanges = (blocks: readonly Uint8Array[]): ChangeList => new ChangeList(blocks.map(asBuffer));

function useOwnIds({ keyed, operators, subtask }: DividedOperators, freeId: number): void {
  for (const index of keyed)
    for (const table of operators[index]!.tables.slice(watermarkTable + 1))
      table.useIds(freeId + subtask.index, subtask.count);
}
