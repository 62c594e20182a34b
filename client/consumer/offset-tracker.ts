// Decides for one partition which messages are done, and so which offset may be committed. Every way of reading, every
// commit, seek and rebalance goes through it. It does no IO. docs/internals/design/client.md has a picture.
//
// The partition:  assigning → owned → revoking → revoked.  Messages are handed out only while it is owned.
//
// A message:      fetched   → lent        a loop or `poll` has handed it out
//                 lent      → done        the loop that has it asks for more, or the program commits it
//                 lent      → abandoned   its loop has ended, perhaps by an error
//                 abandoned → done        the program commits it
//                 abandoned → fetched     the program reads on: the position moves back
//                 lent      → tracked     `run` has taken it as a Delivery
//                 tracked   → done        its handler has succeeded, `onError` has skipped it, or a transaction has committed it
//                 tracked   → fetched     `run` ends: the position moves back
//                 any       → void        a seek passes over it or goes back to it, or the partition is removed
//
// The offset to commit is that of the first message that is lent, abandoned or tracked. If there is none, it is the
// position, which includes transaction markers and aborted records that the program never sees.

export type Ownership = "assigning" | "owned" | "revoking" | "revoked";

/** A message or batch whose end `run` reports by itself. */
export interface Delivery {
  readonly offset: number;
  /** Whether its handler has been called. */
  readonly hasBegun: boolean;
  isDone: boolean;
  /** Is called when the position has moved. What becomes of the delivery then says nothing about the partition. */
  onVoid(): void;
}

/** What `onCommitStored` needs to know about the moment at which a commit began. */
export interface CommitTicket {
  readonly moveCount: number;
  readonly offset: number;
  readonly committable: number;
}

const none = -1;

export class OffsetTracker<Tracked extends Delivery = Delivery> {
  ownership: Ownership = "owned";
  /** The next offset to hand out, or -1 while it is not known. Whoever takes records moves it forward. */
  position = none;
  /** Where this consumer began to read the partition, or -1. A group without a committed offset has to go back there. */
  startOffset = none;
  /** The deliveries in the order of their offsets. The first one is never done. */
  #deliveries: Tracked[] = [];
  #lentFrom = none;
  #isAbandoned = false;
  #moveCount = 0;
  /** The value of `committable` that the coordinator's offset stands for. */
  #stored = none;

  /** Every message below this offset is done. It is -1 while the position is not known. */
  get committable(): number {
    return this.#deliveries[0]?.offset ?? (this.#lentFrom === none ? this.position : this.#lentFrom);
  }

  /** Whether the coordinator is known to have an offset for this partition. */
  get isStored(): boolean {
    return this.#stored !== none;
  }

  /** Whether an automatic commit has something new to store. */
  get hasUncommitted(): boolean {
    return this.committable !== none && this.committable !== this.#stored;
  }

  get deliveries(): readonly Tracked[] {
    return this.#deliveries;
  }

  get isLent(): boolean {
    return this.#lentFrom !== none;
  }

  get isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  /** The program has got messages. `offset` is the position before them. */
  lend(offset: number): void {
    if (this.#lentFrom === none) this.#lentFrom = offset;
  }

  finishLent(): void {
    this.#lentFrom = none;
    this.#isAbandoned = false;
  }

  finishLentBelow(offset: number): void {
    if (offset >= this.position) this.finishLent();
    else if (this.isLent) this.#lentFrom = Math.max(this.#lentFrom, offset);
  }

  abandonLent(): void {
    this.#isAbandoned = this.isLent;
  }

  /** Turns what is lent into a delivery. Returns false if a seek or a rebalance has made it void since it was taken. */
  track(delivery: Tracked): boolean {
    if (!this.isLent) return false;
    this.finishLent();
    this.#deliveries.push(delivery);
    return true;
  }

  finish(delivery: Tracked): void {
    delivery.isDone = true;
    while (this.#deliveries[0]?.isDone === true) this.#deliveries.shift();
  }

  /** A transaction has committed this offset. The messages below it must not come again, whatever their handlers do next. */
  onTransactionCommitted(offset: number): void {
    for (const delivery of this.#deliveries.filter((each) => each.hasBegun && each.offset < offset))
      this.finish(delivery);
    this.onCommitStored(this.beginCommit(offset));
  }

  /** What `committable` will be when this delivery is done. */
  committableAfter(delivery: Tracked): number {
    const next = this.#deliveries.find((each) => each !== delivery && !each.isDone);
    return next?.offset ?? (this.#lentFrom === none ? this.position : this.#lentFrom);
  }

  /**
   * Sets the position, or makes it unknown with -1. What was handed out becomes void. The exception is a move back to a
   * message whose handler has begun: it asks for a repetition, and does not give up the unfinished messages before it.
   */
  moveTo(offset: number): void {
    const isBack = this.#deliveries.some((each) => each.hasBegun && each.offset >= offset);
    const voided = this.#deliveries.splice(isBack ? this.#deliveries.findIndex((each) => each.offset >= offset) : 0);
    this.finishLent();
    this.#moveCount++;
    this.position = offset;
    if (this.startOffset === none) this.startOffset = offset;
    // The last comes first, so that no delivery begins because the one before it has gone.
    for (const delivery of voided.reverse()) delivery.onVoid();
  }

  /** The coordinator has this offset, as it has said when the partition was assigned. */
  onCommittedFetched(offset: number): void {
    this.#stored = offset;
  }

  /** A commit of this offset begins. By that, the program declares the lent messages below the offset as done. */
  beginCommit(offset: number): CommitTicket {
    this.finishLentBelow(offset);
    return { moveCount: this.#moveCount, offset, committable: this.committable };
  }

  /**
   * The coordinator has stored the offset. If the program has chosen another offset than `committable`, its choice stands
   * until more is done. What has happened since the commit began is still uncommitted.
   */
  onCommitStored({ committable, moveCount, offset }: CommitTicket): void {
    this.#stored = moveCount === this.#moveCount ? committable : offset;
  }
}
