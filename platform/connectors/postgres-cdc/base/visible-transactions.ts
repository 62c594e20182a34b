// Knows which transactions a snapshot has seen. A replication slot that was created for the snapshot begins exactly
// where the snapshot ends. A slot that existed before also delivers changes that the snapshot has read already: they
// are recognised by their transactions, and most are left out.

export class VisibleTransactions {
  /**
   * The text that offsets contain. It begins with PostgreSQL's text for a snapshot, `xmin:xmax:xip,xip`. After a slash comes a position in the write-ahead log
   * (LSN). The snapshot has seen no transaction that was committed after this position.
   */
  readonly text: string;
  readonly #min: number;
  readonly #max: number;
  readonly #open: ReadonlySet<number>;
  readonly #untilLsn: bigint;

  private constructor(text: string, min: number, max: number, open: ReadonlySet<number>, untilLsn: bigint) {
    this.text = text;
    this.#min = min;
    this.#max = max;
    this.#open = open;
    this.#untilLsn = untilLsn;
  }

  static parse(text: string): VisibleTransactions | null {
    const match = /^(\d+):(\d+):([\d,]*)\/(\d+)$/.exec(text);
    if (match === null) return null;
    const [, min, max, open = "", untilLsn] = match;
    const ids = open.split(",").filter((id) => id !== "");
    return new VisibleTransactions(text, xid(min!), xid(max!), new Set(ids.map(xid)), BigInt(untilLsn!));
  }

  /** Whether the snapshot has seen this transaction. `commitLsn`: the place in the write-ahead log at which it was committed. */
  has(transaction: number, commitLsn: bigint): boolean {
    return !this.isOver(commitLsn) && this.sees(transaction);
  }

  /**
   * Whether the snapshot has seen this transaction, which must be older than the snapshot or only a little younger: numbers of transactions begin again after
   * 2^32.
   */
  sees(transaction: number): boolean {
    if (isBefore(transaction, this.#min)) return true;
    return isBefore(transaction, this.#max) && !this.#open.has(transaction);
  }

  /**
   * Whether the transaction was committed too late for the snapshot to see it. Then the snapshot has not seen any later commit either. `commitLsn`: the place
   * in the write-ahead log at which the transaction was committed.
   */
  isOver(commitLsn: bigint): boolean {
    return commitLsn > this.#untilLsn;
  }
}

/** The lower 32 bits of a transaction's number. The write-ahead log contains only these. */
const xid = (text: string): number => Number(BigInt(text) & 0xffffffffn);

/**
 * Whether the transaction `one` is older than `other`. Transaction numbers start again after 2^32, so the older transaction may have the higher number. But two
 * transactions are always less than 2^31 numbers apart, so their difference shows which one is older.
 */
export function isBefore(one: number, other: number): boolean {
  return ((one - other) | 0) < 0;
}
