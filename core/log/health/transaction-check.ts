// Follows the transactions of a segment, to check its transaction index or to build it again.
import { batchBaseOffset, batchIsControl, batchIsTransactional, batchProducerId } from "../../model/index.ts";
import { readIfThere } from "../files/sealed-file.ts";
import type { LogState } from "../log-state.ts";
import type { ProducerEntry } from "../producers/producer-row.ts";
import { decodeSnapshot } from "../producers/producer-snapshot.ts";
import { ProducerState } from "../producers/producer-state.ts";
import type { AbortedEntry } from "../segment/aborted-entries.ts";

/** The producers at `offset`; null if there is no sound snapshot. */
export function snapshotEntries(state: LogState, offset: number): readonly ProducerEntry[] | null {
  if (offset === 0) return [];
  if (!state.snapshots.includes(offset)) return null;
  return decodeSnapshot(readIfThere(state.environment.disk, state.snapshotPath(offset)));
}

/** The state of producers apart from the log's own. */
export class ProducerReplay {
  readonly producers = new ProducerState();

  constructor(entries: readonly ProducerEntry[]) {
    this.producers.load(entries, 0);
  }

  /** Returns the entry of the transaction that the batch aborts, if it does. */
  visit(head: Buffer): AbortedEntry | null {
    const { producers } = this;
    if (batchProducerId(head, 0) < 0) return null;
    const verdict = producers.check(head, 0, { origin: "replication" });
    if (verdict.kind !== "new" || verdict.epoch < 0) return null;
    const aborted = producers.commit(verdict);
    producers.settle(producers.changeCount);
    producers.onHighWatermark(Number.POSITIVE_INFINITY);
    return aborted;
  }

  get open(): ProducerEntry[] {
    return [...this.producers.entries()].filter((entry) => entry.transactionFirstOffset >= 0);
  }
}

export class TransactionCheck {
  /** The entries that follow from the batches. */
  readonly derived: AbortedEntry[] = [];
  private readonly replay: ProducerReplay;
  private readonly unconfirmed: Map<number, AbortedEntry>;
  private readonly lastMarkers = new Map<number, number>();
  private readonly baseOffset: number;
  private isContradicted = false;

  constructor(stored: readonly AbortedEntry[], producers: readonly ProducerEntry[], baseOffset: number) {
    this.replay = new ProducerReplay(producers);
    this.unconfirmed = new Map(stored.map((entry) => [entry.lastOffset, entry]));
    this.baseOffset = baseOffset;
  }

  visit(head: Buffer): void {
    if (!batchIsTransactional(head, 0)) return;
    const derived = this.replay.visit(head);
    if (derived !== null) this.derived.push(derived);
    if (!batchIsControl(head, 0)) return;
    const offset = batchBaseOffset(head, 0);
    const producerId = batchProducerId(head, 0);
    const stored = this.unconfirmed.get(offset);
    const hasData = derived !== null && derived.firstOffset >= this.baseOffset;
    const fits =
      stored?.producerId === producerId &&
      stored.firstOffset > (this.lastMarkers.get(producerId) ?? -1) &&
      stored.firstOffset <= (hasData ? derived.firstOffset : offset) &&
      stored.lastStableOffset <= offset + 1;
    if (fits) this.unconfirmed.delete(offset);
    else if (hasData) this.isContradicted = true;
    this.lastMarkers.set(producerId, offset);
  }

  /** Whether the stored entries fit the batches. They may differ from the derived ones, since compaction and retention remove batches. */
  get isPlausible(): boolean {
    return !this.isContradicted && this.unconfirmed.size === 0;
  }
}

/** Adds entries to those of a transaction index. Of two for one marker, the one that covers more offsets wins. */
export function mergeAborted(stored: readonly AbortedEntry[], added: readonly AbortedEntry[]): AbortedEntry[] {
  const byMarker = new Map(stored.map((entry) => [entry.lastOffset, entry]));
  for (const entry of added) {
    const known = byMarker.get(entry.lastOffset);
    if (known === undefined || known.firstOffset > entry.firstOffset) byMarker.set(entry.lastOffset, entry);
    else
      byMarker.set(entry.lastOffset, {
        ...known,
        lastStableOffset: Math.min(known.lastStableOffset, entry.lastStableOffset),
      });
  }
  return [...byMarker.values()].sort((one, other) => one.lastOffset - other.lastOffset);
}
