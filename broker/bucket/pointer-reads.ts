// A follower's reads of the bucket to which its leader uploads new records. In place of records, the leader sends
// pointers, each of which names a range of bytes in an object. Whatever goes wrong, the follower asks its leader for
// the records instead, which is called fetching directly.
import { assert, backoffMs, mebibyte, rareBranch, sum, timedOut, within } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import { type ObjectRead, objectReads, type Pointer } from "@blumfeld/core/replication";
import { LimitedLog } from "../base/limited-log.ts";
import { type BucketParts, heldBytesMax } from "./parts.ts";

/** The most that a follower asks to be pointed to in one response. */
export const pointedBytesMax = 24 * mebibyte;
/** The most bytes of other followers' ranges that are read along, to save requests. */
const wastedBytesMax = 8 * mebibyte;
/** After a failed read, the follower fetches directly for a time that grows within these bounds. */
const directMsMin = 1000;
const directMsMax = 10_000;

interface Failures {
  readonly count: number;
  readonly untilMs: number;
  readonly reason: string;
}

export class PointerReads {
  private readonly parts: BucketParts;
  private readonly log: LimitedLog;
  /** By the id of the leader, because one broker may have another bucket by mistake. */
  private readonly failures = new Map<number, Failures>();
  private readonly waitingForRoom: (() => void)[] = [];
  private heldBytes = 0;

  constructor(parts: BucketParts) {
    this.parts = parts;
    this.log = new LimitedLog(parts.logger, parts.clock);
  }

  /** Why reads fail again and again. Null if they do not. */
  get problem(): string | null {
    // A leader counts if two reads in a row have failed, and the time of direct fetches after the last one is running
    // or has only just ended.
    const sinceMs = this.parts.clock.monotonicMs() - directMsMax;
    return [...this.failures.values()].find(({ count, untilMs }) => count > 1 && untilMs > sinceMs)?.reason ?? null;
  }

  /**
   * Whether to ask this leader for pointers. For a while after a failed read, the follower asks for records instead.
   */
  takesPointersOf(leaderId: number): boolean {
    return this.parts.clock.monotonicMs() >= (this.failures.get(leaderId)?.untilMs ?? 0);
  }

  /**
   * Reads the ranges that the pointers name, checks them, and calls `use` with their bytes. The buffers are reused when
   * `use` has resolved. If a read fails or is late, `use` is not called.
   */
  async read(
    leaderId: number,
    pointers: readonly Pointer[],
    use: (ranges: ReadonlyMap<Pointer, Buffer>) => Promise<void>,
  ): Promise<void> {
    const { buffers, clock, settings, timers, waitMs } = this.parts;
    // Ranges that lie near each other in one object are read in one request.
    const reads = objectReads(pointers, wastedBytesMax);
    const bytes = sum(reads, ({ sizeBytes }) => sizeBytes);
    const isValid = pointers.every(
      ({ object, position, sizeBytes }) => /^[\d-]+$/.test(object) && position >= 0 && sizeBytes > 0,
    );
    if (!isValid || bytes > heldBytesMax)
      return this.onFailure(leaderId, `its pointers are invalid, or name more than ${heldBytesMax} bytes`);
    // A follower must not leave the in-sync replicas while it waits.
    const waitMsMax = Math.min(waitMs, settings.get("replica.lag.time.max.ms") / 3);
    const deadlineMs = clock.monotonicMs() + waitMsMax;
    // All running reads share one memory limit, so this waits until others have released enough.
    while (this.heldBytes + bytes > heldBytesMax)
      await new Promise<void>((resolve) => this.waitingForRoom.push(resolve));
    this.heldBytes += bytes;
    const stop = new AbortController();
    const ranges = new Map<Pointer, Buffer>();
    const targets = reads.map(({ sizeBytes }) => buffers.take(sizeBytes));
    const objectsRead = reads.map((read, at) => this.readObject(leaderId, read, targets[at]!, ranges, stop.signal));
    try {
      const leftMs = Math.max(0, deadlineMs - clock.monotonicMs());
      // It resolves with null if all reads succeed, and otherwise with the first error as a string.
      const allRead = Promise.all(objectsRead).then(() => null, String);
      const failure = await within(timers, leftMs, allRead);
      if (failure !== null) {
        rareBranch("sim-bucket", "a follower cannot read an object, and fetches directly");
        return this.onFailure(leaderId, failure === timedOut ? `no response within ${waitMsMax} ms` : failure);
      }
      this.failures.delete(leaderId);
      await use(ranges);
    } finally {
      stop.abort();
      this.heldBytes -= bytes;
      assert(this.heldBytes >= 0, "reads have released more bytes than they held");
      for (const resolve of this.waitingForRoom.splice(0)) resolve();
      // A read that is late may still write into its buffer.
      void Promise.allSettled(objectsRead).then(() => targets.map((target) => buffers.give(target)));
    }
  }

  /**
   * Reads one part of an object into `target`, and adds the bytes of each of its pointers to `ranges`. Rejects if any
   * are missing or damaged.
   */
  private async readObject(
    leaderId: number,
    read: ObjectRead,
    target: Buffer,
    ranges: Map<Pointer, Buffer>,
    signal: AbortSignal,
  ): Promise<void> {
    const { counts, root, storage } = this.parts;
    const key = `${root}${leaderId}/${read.object}`;
    counts.gets.add(1);
    const count = await storage.read(key, target.subarray(0, read.sizeBytes), read.position, signal);
    counts.getBytes.add(count);
    if (count !== read.sizeBytes) throw new Error(`${key} gave ${count} of ${read.sizeBytes} bytes`);
    for (const pointer of read.pointers) {
      const range = target.subarray(pointer.position - read.position).subarray(0, pointer.sizeBytes);
      if (!this.isIntact(pointer, range)) {
        rareBranch("sim-bucket", "the bucket returns damaged bytes");
        throw new Error(`${key} has a wrong checksum at byte ${pointer.position}`);
      }
      ranges.set(pointer, range);
    }
  }

  private isIntact({ crc }: Pointer, range: Buffer): boolean {
    return crc32c(range) === crc;
  }

  /** Makes the follower fetch directly from this leader, for longer with each failure in a row. */
  private onFailure(leader: number, reason: string): void {
    const { clock, closing, counts } = this.parts;
    if (closing.signal.aborted) return;
    const count = this.failures.get(leader)?.count ?? 0;
    this.failures.set(leader, {
      count: count + 1,
      reason,
      untilMs: clock.monotonicMs() + backoffMs(directMsMin, directMsMax, count),
    });
    counts.getFailures.add(1);
    this.log.warn(
      `${leader}`,
      { leader, error: reason },
      "a read of the bucket failed, so the follower fetches directly, which costs money between zones",
    );
  }
}
