// The open file descriptors of a FileDisk. Their number is limited: beyond the limit, descriptors that were not used recently are closed (the second-chance
// algorithm). A descriptor that the thread pool is using is never closed, because the system could give its number to another file while the thread pool still
// uses it.
import { close, closeSync } from "node:fs";
import { promisify } from "node:util";

export interface DescriptorHolder {
  readonly path: string;
  /** The file descriptor; -1 while it is closed. */
  descriptor: number;
  /** Whether the descriptor was used since `evict` last considered closing it. */
  wasUsed: boolean;
  /** The number of thread pool operations using the descriptor now. */
  operationCount: number;
  /** The holder's index in the list of `Descriptors`, which sets it. */
  slot: number;
}

/**
 * Connections that send from files may keep at most this share of all file descriptors open. Otherwise clients that never read their responses could use up all
 * of them.
 */
const lentShareMax = 0.5;

export class Descriptors {
  /** The number of descriptors from which connections are sending. */
  lentCount = 0;
  private readonly holders: DescriptorHolder[] = [];
  private hand = 0;
  private readonly countMax: () => number;

  constructor(countMax: () => number) {
    this.countMax = countMax;
  }

  get openCount(): number {
    return this.holders.length;
  }

  /**
   * Whether one more file descriptor may be lent to a connection, which sends the file's bytes from it. If not, the caller has to read the bytes and send a
   * copy.
   */
  get mayLend(): boolean {
    return this.lentCount < this.countMax() * lentShareMax;
  }

  /** Adds a newly opened descriptor, and closes others if there are too many. */
  add(holder: DescriptorHolder): void {
    holder.wasUsed = true;
    holder.slot = this.holders.push(holder) - 1;
    this.evict(holder);
  }

  /** Closes the file descriptor that `holder` has open. */
  close(holder: DescriptorHolder): void {
    if (this.holders[holder.slot] === holder) closeSync(this.takeAt(holder.slot));
  }

  /** Like `close`, but runs on the thread pool. */
  async closeAsync(holder: DescriptorHolder): Promise<void> {
    if (this.holders[holder.slot] === holder) await promisify(close)(this.takeAt(holder.slot));
  }

  /**
   * Closes descriptors until their number is within the limit. Descriptors that an operation is using stay open, even if there are more of them than the limit
   * allows.
   */
  evict(newest?: DescriptorHolder): void {
    const countMax = this.countMax();
    for (let step = 0; step < 2 * this.holders.length && this.holders.length > countMax; step++) {
      if (this.hand >= this.holders.length) this.hand = 0;
      const holder = this.holders[this.hand]!;
      if (holder === newest || holder.operationCount > 0) {
        this.hand++;
      } else if (holder.wasUsed) {
        holder.wasUsed = false;
        this.hand++;
      } else {
        closeSync(this.takeAt(this.hand));
      }
    }
  }

  /** Closes the descriptors of these files unless an operation is using them. The next use opens a file again. */
  closeIdle(isMeant: (path: string) => boolean): void {
    for (const holder of [...this.holders]) if (holder.operationCount === 0 && isMeant(holder.path)) this.close(holder);
  }

  /** Takes a descriptor from its holder. The caller closes it. */
  private takeAt(index: number): number {
    const holder = this.holders[index]!;
    const last = this.holders.pop()!;
    if (last !== holder) this.holders[index] = last;
    last.slot = index;
    const { descriptor } = holder;
    holder.descriptor = -1;
    return descriptor;
  }
}
