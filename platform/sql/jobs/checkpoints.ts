// The checkpoints of a job in its state store. A checkpoint has what the operators have changed since the checkpoint
// before, the positions of the sources, and what the sinks need to finish their commits. It counts wholly or not at all.
//
// The changes come in small blocks, and the process does other work between two of them. So a checkpoint is first only
// held: its blocks are stored beside the state. Then one write decides that it counts, and the blocks are applied to the
// state. If the process ends in the middle of that, the next one applies them again.
//
// If the sinks write in a transaction of another system, that transaction is committed together with the checkpoint's
// number while the checkpoint is held. After a failure, the number in the other system decides whether it counts.

import { mebibyte } from "@blumfeld/core/base";
import { ChangeList, type StateChange, type StateChanges, type StateReader, type StateStore } from "@blumfeld/state";
import { joinedChanges } from "../operators/index.ts";
import type { StoredOwnership } from "./job-guard.ts";
import type { StoredParts } from "./state-parts.ts";

/** The first two bytes of all keys that this file uses in the store. Keys of an operator's state begin with the operator's number, which is always lower. */
export const ownPrefix = 0xffff;
const kinds = {
  number: 0,
  sink: 1,
  held: 2,
  heldPositions: 3,
  source: 4,
  script: 5,
  parts: 6,
  counts: 7,
  timeZone: 8,
  ownership: 9,
  notices: 10,
  skips: 11,
  limitsWatermarks: 12,
  receipt: 13,
  defaults: 14,
  transactionCheck: 15,
  committedNumber: 16,
} as const;

/** The releases that have changed the defaults of jobs. A job stores how many of them it follows. */
const defaultReleases = ["0.5", "0.6"] as const;

/** What the cluster has said about a job's default transaction. A savepoint may carry it to a job with another id. */
interface TransactionCheck {
  readonly jobId: string;
  /** The end of the transactional id. */
  readonly key: string;
  readonly obstacle: string | null;
}

/** After this many bytes, the writes of a checkpoint bypass the store's log, so that the disk gets them only once. */
const loggedBytesMax = 4 * mebibyte;
/** How many held blocks are deleted in one write. */
const deletedAtOnce = 500;

/** Blocks of a `ChangeList`. */
export type ChangeBlocks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** Is called between two blocks. Returns a promise if other work of the process should have its turn first. */
export type Pause = () => Promise<void> | null;

export interface Checkpoint {
  readonly number: number;
  /** What the operators have changed in their state since the checkpoint before. */
  readonly changes: ChangeBlocks;
  /** How far each source was read, for each of its splits (parts such as Kafka partitions). */
  readonly positions: ReadonlyMap<string, number>;
  /** What each source needs to continue after a restart, besides the positions of its splits. Its method `save` has returned it. */
  readonly saved: readonly (Uint8Array | null)[];
  /** What each sink needs to finish its commit after a restart, as its method `prepare` has returned it. */
  readonly prepared: readonly (Uint8Array | null)[];
}

function keyOf(kind: number, number = 0): Buffer {
  const key = Buffer.allocUnsafe(7);
  key.writeUInt16BE(ownPrefix, 0);
  key[2] = kind;
  key.writeUInt32BE(number, 3);
  return key;
}

/** Whether this is the key of a held block. Such an entry means nothing without the other entries of its checkpoint. */
export const isHeldBlock = (key: Buffer): boolean => isOfKind(key, kinds.held);

const isOfKind = (key: Uint8Array, kind: number): boolean => key[0] === 0xff && key[1] === 0xff && key[2] === kind;

/** Whether this write would change nothing but the checkpoint's number. The checkpoint before is then just as good. */
export function isIdleWrite(store: StateStore, changes: StateChanges, positions: ReadonlyMap<string, number>): boolean {
  const stored = store.offsets();
  for (const [split, position] of positions) if (stored.get(split) !== position) return false;
  for (const { key, value } of changes) {
    const old = store.get(key);
    const isSame = old === null || value === null ? old === value : isOfKind(key, kinds.number) || old.equals(value);
    if (!isSame) return false;
  }
  return true;
}

/** Whether the entry with this key has options of the job's tables, and so perhaps passwords. */
export const isDefinition = (key: Uint8Array): boolean => isOfKind(key, kinds.script) || isOfKind(key, kinds.parts);

/** The keys of the state of all operators. */
export const operatorKeys = { to: Buffer.from([ownPrefix >> 8, ownPrefix & 0xff]) };

const countsMark: StateChange = { key: keyOf(kinds.counts), value: Buffer.alloc(1) };

export class Checkpoints {
  readonly #store: StateStore;
  readonly #pause: Pause;
  #parts: StoredParts | null = null;
  /** The bytes of the blocks that were written for the present checkpoint. */
  #writtenBytes = 0;

  constructor(store: StateStore, pause: Pause = () => null) {
    this.#store = store;
    this.#pause = pause;
  }

  /** Which stored state belongs to which operator, source and sink of the job. Null: the state of each is stored under its place in the plan. */
  get parts(): StoredParts | null {
    this.#parts ??= readParts(this.#store);
    return this.#parts;
  }

  set parts(parts: StoredParts | null) {
    this.#store.write([partsChange(parts)]);
    this.#parts = parts;
  }

  /** The number under which the state of an operator is stored. `place` is its place in the plan. */
  readonly operatorNumber = (place: number): number => this.parts?.operators[place]?.number ?? place;

  /** The number under which the state and the positions of a source are stored. `place` is its place in the plan. */
  sourceNumber(place: number): number {
    return this.parts?.sources[place]?.number ?? place;
  }

  #sinkNumber(place: number): number {
    return this.parts?.sinks[place]?.number ?? place;
  }

  /** The stored state of the operators. In its keys, each operator is identified by its place in the plan of this job. */
  get state(): Pick<StateReader, "prefix"> {
    const store = this.#store;
    return {
      prefix: (prefix) => {
        const stored = Buffer.from(prefix);
        stored.writeUInt16BE(this.operatorNumber(stored.readUInt16BE(0)), 0);
        return store.prefix(stored);
      },
    };
  }

  /** The SQL script from which the next process can plan the job again; null if the job has none. */
  get script(): string | null {
    return this.#store.get(keyOf(kinds.script))?.toString() ?? null;
  }

  /** The time zone that the job runs with. A state without one was stored when the default was UTC. */
  get timeZone(): string {
    return this.#store.get(keyOf(kinds.timeZone))?.toString() ?? "UTC";
  }

  /** Who has started the job. Null if it was started without a login. */
  get ownership(): StoredOwnership | null {
    const text = this.#store.get(keyOf(kinds.ownership));
    return text === null ? null : (JSON.parse(text.toString()) as StoredOwnership);
  }

  set ownership(ownership: StoredOwnership | null) {
    this.#store.write([ownershipChange(ownership)]);
  }

  /** The job's notices. They are stored at once, and not with the next checkpoint. */
  get notices(): string | null {
    return this.#store.get(keyOf(kinds.notices))?.toString() ?? null;
  }

  set notices(text: string) {
    this.#store.write([{ key: keyOf(kinds.notices), value: Buffer.from(text) }]);
  }

  /** The records that a user has had skipped, as JSON. They do not wait for a checkpoint either. */
  get skips(): string | null {
    return this.#store.get(keyOf(kinds.skips))?.toString() ?? null;
  }

  set skips(text: string) {
    this.#store.write([{ key: keyOf(kinds.skips), value: Buffer.from(text) }]);
  }

  /** False for a job that was started when rows from the future still moved the watermark. It keeps that meaning. */
  get limitsWatermarks(): boolean {
    return this.#store.get(keyOf(kinds.limitsWatermarks)) !== null;
  }

  limitWatermarks(): void {
    this.#store.write([{ key: keyOf(kinds.limitsWatermarks), value: Buffer.of(1) }]);
  }

  /** True for a job of release 0.4 or earlier. `ConnectorHost.hasOldDefaults` says what it keeps. */
  get hasOldDefaults(): boolean {
    return !this.hasDefaultsOf("0.5");
  }

  /** Whether the job was first started by this release or a later one. */
  hasDefaultsOf(release: (typeof defaultReleases)[number]): boolean {
    return (this.#store.get(keyOf(kinds.defaults))?.[0] ?? 0) > defaultReleases.indexOf(release);
  }

  /** Gives the job today's defaults, or those of the savepoint from which it begins. */
  useNewDefaults(savepoint?: Checkpoints): void {
    const count = defaultReleases.filter((release) => savepoint?.hasDefaultsOf(release) ?? true).length;
    if (count > 0) this.#store.write([{ key: keyOf(kinds.defaults), value: Buffer.of(count) }]);
  }

  get transactionCheck(): TransactionCheck | null {
    return JSON.parse(this.#store.get(keyOf(kinds.transactionCheck))?.toString() ?? "null");
  }

  set transactionCheck(check: TransactionCheck) {
    this.#store.write([{ key: keyOf(kinds.transactionCheck), value: Buffer.from(JSON.stringify(check)) }]);
  }

  /** The last checkpoint that was committed in a transaction. Later ones had no rows, and needed none. */
  get committedNumber(): number {
    return this.#store.get(keyOf(kinds.committedNumber))?.readUIntBE(0, 6) ?? this.last;
  }

  set committedNumber(number: number) {
    const value = Buffer.alloc(6);
    value.writeUIntBE(number, 0, 6);
    this.#store.write([{ key: keyOf(kinds.committedNumber), value }]);
  }

  /** What the sinks' transaction has said about the rows of the held checkpoint. */
  get receipt(): string | null {
    return this.#store.get(keyOf(kinds.receipt))?.toString() ?? null;
  }

  set receipt(text: string) {
    this.#store.write([{ key: keyOf(kinds.receipt), value: Buffer.from(text) }]);
  }

  /** Stores what the next process needs to plan the job again. */
  describe(script: string | null, timeZone: string): void {
    this.#store.write([scriptChange(script), timeZoneChange(timeZone)]);
  }

  /** The number of the last checkpoint; 0 if there is none. */
  get last(): number {
    return this.#store.get(keyOf(kinds.number))?.readUIntBE(0, 6) ?? 0;
  }

  /** Whether any checkpoint is stored, even if `settle` has not decided yet whether it counts. */
  get hasAny(): boolean {
    return this.last > 0 || this.heldNumber() !== null;
  }

  /** How far each source was read at the last checkpoint, for each of its splits (parts such as Kafka partitions). */
  positions(): Map<string, number> {
    return this.#store.offsets();
  }

  /** Resolves when everything stored so far would survive a power failure. */
  flush(): Promise<void> {
    return this.#store.flush();
  }

  /** What the source at this place in the plan has returned from `save` for the last checkpoint. */
  saved(source: number): Uint8Array | null {
    return this.#store.get(keyOf(kinds.source, this.sourceNumber(source)));
  }

  /** What the sink at this place in the plan has returned from `prepare` for the last checkpoint. */
  prepared(sink: number): Uint8Array | null {
    return this.#store.get(keyOf(kinds.sink, this.#sinkNumber(sink)));
  }

  /** Whether there is stored state of the source or sink with this number. */
  hasStateOf(kind: "sources" | "sinks", number: number): boolean {
    return this.#store.get(keyOf(kind === "sources" ? kinds.source : kinds.sink, number)) !== null;
  }

  /** Stores a checkpoint as the last one. With `skipsIdle`, it omits one that differs from the last only in its number. */
  async save(checkpoint: Checkpoint, { skipsIdle = false } = {}): Promise<void> {
    const { heldCount, rest } = await this.#stream(checkpoint);
    const maySkip = skipsIdle && heldCount === 0 && this.#store.uncommittedBytes === 0;
    if (maySkip && isIdleWrite(this.#store, rest, checkpoint.positions)) return;
    if (heldCount === 0) return this.#store.write(rest, checkpoint.positions);
    this.#store.write([...heldEntries(checkpoint, heldCount, rest), countsMark]);
    await this.settle(true);
  }

  /** Stores a checkpoint that does not take effect yet. `settle` makes it the last checkpoint or deletes it. */
  async hold(checkpoint: Checkpoint): Promise<void> {
    const { heldCount, rest } = await this.#stream(checkpoint);
    // A copy of the store omits the checkpoints that change only the number, but `heldNumber` has to be right there too.
    const number = { key: keyOf(kinds.number), value: this.#store.get(keyOf(kinds.number)) };
    this.#store.write([...heldEntries(checkpoint, heldCount, rest), number]);
  }

  /**
   * Adds changes to the stored checkpoint with this number, whether it is the last one or the held one. Does nothing if
   * it was never stored. This is not atomic, so it is only for a store that ends with the process.
   */
  async amend(number: number, changes: ChangeBlocks): Promise<void> {
    const isHeld = this.heldNumber() === number;
    if (!isHeld && this.last !== number) return;
    let heldCount = await this.#countHeld();
    for await (const block of changes) await (isHeld ? this.#holdBlock(heldCount++, block) : this.#applyBlock(block));
  }

  /** The number of the checkpoint that `hold` has stored, until `settle` makes it the last checkpoint or deletes it; null if there is none. */
  heldNumber(): number | null {
    return this.#store.get(keyOf(kinds.heldPositions)) === null ? null : this.last + 1;
  }

  /**
   * Decides about the checkpoint that `hold` has stored. `isCommitted`: whether the sinks' transaction for it was
   * committed in the other system. If so, or if it was decided earlier that the checkpoint counts, it becomes the last
   * one. Otherwise it is deleted.
   */
  async settle(isCommitted: boolean): Promise<void> {
    const store = this.#store;
    const positions = store.get(keyOf(kinds.heldPositions));
    if (positions === null) return;
    const marks = [kinds.heldPositions, kinds.counts].map((kind) => ({ key: keyOf(kind), value: null }));
    if (!isCommitted && store.get(countsMark.key) === null) return store.write(marks);
    let block = store.get(keyOf(kinds.held, 0))!;
    let count = 1;
    for (let next = store.get(keyOf(kinds.held, 1)); next !== null; next = store.get(keyOf(kinds.held, ++count))) {
      if (count === 1) store.write([countsMark]);
      await this.#applyBlock(block);
      block = next;
    }
    const rest = new ChangeList([block]);
    for (const mark of marks) rest.push(mark);
    store.write(rest, new Map(JSON.parse(positions.toString()) as [string, number][]));
    await this.#deleteHeld(count);
    // What has bypassed the log would otherwise be lost when the store is closed.
    if (this.#writtenBytes > loggedBytesMax) await this.flush();
  }

  /**
   * Call this before a run reads its state. Finishes or deletes the checkpoint that a failure has interrupted.
   * `committed`: the number of the checkpoint that the sinks' transaction was last committed with, if there is one.
   */
  async recover(committed: number | null): Promise<void> {
    await this.settle(committed === this.heldNumber());
    await this.#deleteHeld(await this.#countHeld());
    if (this.last > 0) return;
    const [leftOver] = this.#store.range(operatorKeys);
    if (leftOver === undefined) return;
    this.#store.deleteRange(operatorKeys);
    this.#store.commit();
  }

  /**
   * Writes all blocks of a checkpoint but the last. Returns how many are held, and the changes that are still to be
   * written. The blocks of the first checkpoint go straight into the state, because `recover` can simply delete it all.
   */
  async #stream(checkpoint: Checkpoint): Promise<{ readonly heldCount: number; readonly rest: ChangeList }> {
    const isFirst = checkpoint.number === 1;
    this.#writtenBytes = 0;
    let heldCount = 0;
    let last: Uint8Array | null = null;
    for await (const block of checkpoint.changes) {
      if (last !== null) await (isFirst ? this.#applyBlock(last) : this.#holdBlock(heldCount++, last));
      last = block;
    }
    return { heldCount, rest: this.#withOwnEntries(joinedChanges(last === null ? [] : [last]), checkpoint) };
  }

  #holdBlock(number: number, block: Uint8Array): Promise<void> | null {
    return this.#write([{ key: keyOf(kinds.held, number), value: block }], block.length);
  }

  #applyBlock(block: Uint8Array): Promise<void> | null {
    return this.#write([...joinedChanges([block])], block.length);
  }

  #write(changes: readonly StateChange[], bytes: number): Promise<void> | null {
    this.#writtenBytes += bytes;
    if (this.#writtenBytes > loggedBytesMax) this.#store.restore(changes, new Map());
    else this.#store.write(changes);
    return this.#pause();
  }

  async #countHeld(): Promise<number> {
    let count = 0;
    for (; this.#store.get(keyOf(kinds.held, count)) !== null; count++) await this.#pause();
    return count;
  }

  /** Deletes the held blocks from the last to the first, so that those that a failure leaves have no gap. */
  async #deleteHeld(count: number): Promise<void> {
    for (let end = count; end > 0; end -= deletedAtOnce) {
      const length = Math.min(end, deletedAtOnce);
      this.#store.write(Array.from({ length }, (_, at) => ({ key: keyOf(kinds.held, end - 1 - at), value: null })));
      await this.#pause();
    }
  }

  #withOwnEntries(all: ChangeList, { number, prepared, saved }: Checkpoint): ChangeList {
    const own = Buffer.allocUnsafe(6);
    own.writeUIntBE(number, 0, 6);
    all.push({ key: keyOf(kinds.number), value: own });
    for (const [source, value] of saved.entries())
      all.push({ key: keyOf(kinds.source, this.sourceNumber(source)), value });
    for (const [sink, value] of prepared.entries()) all.push({ key: keyOf(kinds.sink, this.#sinkNumber(sink)), value });
    return all;
  }
}

/** The entries with which a checkpoint is completely held: the block after those that are held, and the positions. */
const heldEntries = ({ positions }: Checkpoint, heldCount: number, rest: ChangeList): readonly StateChange[] => [
  { key: keyOf(kinds.held, heldCount), value: Buffer.concat(rest.blocks()) },
  { key: keyOf(kinds.heldPositions), value: Buffer.from(JSON.stringify([...positions])) },
];

/** Reads from a job's state or savepoint which stored state belongs to which operator, source and sink of the job. Null if this was not stored. */
export function readParts(state: Pick<StateReader, "get">): StoredParts | null {
  const text = state.get(keyOf(kinds.parts));
  return text === null ? null : (JSON.parse(text.toString()) as StoredParts);
}

/** The change that stores the job's script. */
export const scriptChange = (text: string | null): StateChange => ({
  key: keyOf(kinds.script),
  value: text === null ? null : Buffer.from(text),
});

export const ownershipChange = (ownership: StoredOwnership | null): StateChange => ({
  key: keyOf(kinds.ownership),
  value: ownership === null ? null : Buffer.from(JSON.stringify(ownership)),
});

export const timeZoneChange = (name: string): StateChange => ({ key: keyOf(kinds.timeZone), value: Buffer.from(name) });

/** The change that stores which state belongs to which operator, source and sink of the job. */
export const partsChange = (parts: StoredParts | null): StateChange => ({
  key: keyOf(kinds.parts),
  value: parts === null ? null : Buffer.from(JSON.stringify(parts)),
});
