// Saves the state of a query's operators in a state store, and restores it from there. Each record of an operator is an entry of its own, so a snapshot writes
// only the records that have changed since the last one.
import { ByteReader, ByteWriter, MalformedMessage } from "@blumfeld/core/base";
import { ChangeList, type StateChange, type StateReader } from "@blumfeld/state";
import { groupIndexPrefix, idOf, recordKey, recordKeyBytes, tablePrefix } from "./record-keys.ts";
import type { StateOwner } from "./state-table.ts";
import { type ObjectForms, readValue, writeValue } from "./value-codec.ts";

/** The values of records are encoded into buffers of this size. Each new buffer costs more time than encoding a record. */
const writerBytes = 64 * 1024;

/** A block of changes ends when it has this size. A store writes one in a few milliseconds. */
const blockBytes = 32 * 1024;

/** Collects changes until they fill a block. */
class OpenBlock {
  #changes = new ChangeList();
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  /** Returns whether the block is full now. */
  add(change: StateChange): boolean {
    this.#changes.push(change);
    this.#bytes += change.key.length + (change.value?.length ?? 0);
    return this.#bytes >= blockBytes;
  }

  take(): readonly Buffer[] {
    const blocks = this.#changes.blocks();
    this.#changes = new ChangeList();
    this.#bytes = 0;
    return blocks;
  }
}

/**
 * Returns what has changed in the states of the operators since the last call; the first time, everything.
 * The changes come as small blocks of a `ChangeList`, and each is encoded only when it is asked for. The operators must
 * not work until the last one is taken.
 *
 * The key of each change begins with the number of its operator, which `numberOf` returns for the operator's index.
 * Of each operator, the tables before `firstTable` are left out.
 */
export function* stateChangeBlocks(
  operators: readonly StateOwner[],
  forms: ObjectForms,
  numberOf: (index: number) => number = (index) => index,
  firstTable = 0,
): Generator<Buffer, void> {
  const writer = new ByteWriter(writerBytes);
  const block = new OpenBlock();
  for (const [index, { tables }] of operators.entries()) {
    const number = numberOf(index);
    for (const [table, records] of tables.entries()) {
      if (table < firstTable) continue;
      const pauses = records.takeChanges((id, values) => {
        const key = recordKey(number, table, id);
        if (values === null || Buffer.isBuffer(values)) return block.add({ key, value: values });
        writeValue(writer, values, forms);
        return block.add({ key, value: writer.finishContiguous() });
      });
      for (const _pause of pauses) yield* block.take();
      for (const key of records.takeOutdatedKeys()) if (block.add({ key, value: null })) yield* block.take();
    }
  }
  if (!block.isEmpty) yield* block.take();
}

/** Like `stateChangeBlocks`, but returns all changes at once. */
export const takeStateChanges = (...given: Parameters<typeof stateChangeBlocks>): ChangeList =>
  new ChangeList([...stateChangeBlocks(...given)]);

/**
 * Makes the operators send the results that they have held back. Call this before `takeStateChanges`, and before the sinks prepare for the checkpoint. One
 * operator may hold back what another one has sent, so all of them are asked again until none has sent anything.
 */
export function sendHeldBack(operators: readonly { sendHeldBack(): boolean }[]): boolean {
  let hasSent = false;
  for (let isSending = true; isSending; hasSent ||= isSending) {
    isSending = false;
    for (const operator of operators) if (operator.sendHeldBack()) isSending = true;
  }
  return hasSent;
}

/** `restoreSteps` yields after records with this many bytes. */
const restoredBytesPerStep = 32 * 1024;

/**
 * Loads the saved state into operators that were just created. The number of an operator in the keys of the store must be its index in `operators`.
 *
 * Yields now and then, so that the caller can evict tables. It must then evict these once more at the end, because a group must not be divided between the
 * memory and the disk.
 */
export function* restoreSteps(
  operators: readonly StateOwner[],
  store: Pick<StateReader, "prefix">,
  forms: ObjectForms,
): Generator<void, void> {
  let bytes = 0;
  for (const [operator, { tables }] of operators.entries())
    for (const [table, records] of tables.entries()) {
      // The index would be wrong after the next checkpoint, and an earlier release would trust it.
      records.onKeysOutdated(keysOf(store, groupIndexPrefix(operator, table)));
      for (const { key, value } of store.prefix(tablePrefix(operator, table))) {
        if (key.length !== recordKeyBytes)
          throw new MalformedMessage(`a key of ${key.length} bytes in the state of a query`);
        const values = readValue(new ByteReader(value), forms) as readonly unknown[];
        records.restore({ id: idOf(key), values });
        bytes += value.length;
        if (bytes < restoredBytesPerStep) continue;
        bytes = 0;
        yield;
      }
    }
}

/** Like `restoreSteps`, without pauses. */
export function restoreStates(...given: Parameters<typeof restoreSteps>): void {
  for (const _step of restoreSteps(...given));
}

function* keysOf(store: Pick<StateReader, "prefix">, prefix: Buffer): Generator<Buffer, void> {
  for (const { key } of store.prefix(prefix)) yield key;
}
