// Collects what all partitions of this broker write in one window, and ships it as one object.
import { assert, compareStrings, type TimerHandle } from "@blumfeld/core/base";
import { OfferedRanges, type Pointer } from "@blumfeld/core/replication";
import type { Partition } from "../partition/partition.ts";
import { Offer } from "./offer.ts";
import { type BucketParts, heldBytesMax } from "./parts.ts";
import { bytesOf, type Cargo, cargoOf, isGap, ship } from "./shipment.ts";
import { Uploads } from "./uploads.ts";

const uploadsMax = 4;
/** Followers that catch up leave the other uploads to new records. */
const catchUpsMax = 2;
/** Followers ask about every partition more often than this. If none has, nobody would read the object. */
const unaskedMsMax = 30_000;

interface Load {
  readonly offer: Offer;
  readonly ranges: OfferedRanges;
  readonly cargo: readonly Cargo[];
}

export class Shipper {
  readonly uploads: Uploads;
  private readonly parts: BucketParts;
  /** The partitions with records that no upload has taken, each with the time of the oldest. The oldest is first. */
  private readonly waiting = new Map<Offer, number>();
  private waitingBytes = 0;
  private uploadCount = 0;
  private timer: TimerHandle | null = null;

  constructor(parts: BucketParts) {
    this.parts = parts;
    this.uploads = new Uploads(parts);
  }

  /** What a follower at this offset gets: pointers, or the records up to an offset, which may be none yet. */
  planFor(partition: Partition, followerId: number, offset: number, bytesMax: number): readonly Pointer[] | number {
    partition.offer ??= new Offer(partition, (written, bytes) => this.onWritten(written, bytes));
    const offer = partition.offer as Offer;
    const { ranges } = offer;
    offer.askedMs = this.parts.clock.monotonicMs();
    if (offset >= ranges.offeredEnd || bytesMax <= 0) return offset;
    if (this.isBypassed) return ranges.offeredEnd;
    const { leaderReplicas } = partition;
    assert(leaderReplicas !== null, "only a leader offers pointers");
    ranges.forget(Math.min(...leaderReplicas.allFollowers().map(({ logEndOffset }) => logEndOffset)), offer.askedMs);
    const pointers = ranges.pointersFrom(offset, bytesMax);
    if (pointers.length > 0) return pointers;
    // Producers wait for a follower that is in sync, so it does not wait for a second upload.
    if (partition.isr.includes(followerId)) return ranges.directEnd(offset);
    const plan = this.catchUp(offer, followerId, offset, bytesMax);
    // Only a batch advances a follower, so it would never reach the end of offsets that were compacted away.
    const isStuck = typeof plan === "number" && plan > offset && isGap(partition.leaderLog, offset, plan);
    return isStuck ? ranges.offeredEnd : plan;
  }

  close(): void {
    this.timer?.cancel();
    this.waiting.clear();
  }

  private get isBypassed(): boolean {
    const { ownership, waitMs } = this.parts;
    return ownership.isReadOnly || (this.uploads.health.isFailing && Number.isFinite(waitMs));
  }

  /** Ships older records for a follower that lacks more than a window of them. */
  private catchUp(offer: Offer, followerId: number, offset: number, bytesMax: number): readonly Pointer[] | number {
    const known = offer.catchUps.get(followerId);
    if (known !== undefined && offset < known.takenEnd) {
      if (known.offeredEnd < known.takenEnd) return offset;
      known.forget(offset, offer.askedMs);
      const pointers = known.pointersFrom(offset, bytesMax);
      return pointers.length > 0 ? pointers : known.directEnd(offset);
    }
    const end = offer.ranges.directEnd(offset);
    const cargo = cargoOf(offer.partition.leaderLog, offset, end, this.parts.windowBytes);
    if (bytesOf(cargo) < this.parts.windowBytes) return end;
    if (this.uploadCount < catchUpsMax) {
      const ranges = new OfferedRanges(offset);
      offer.catchUps.set(followerId, ranges);
      void this.upload([{ offer, ranges, cargo }], offer.askedMs).then(() => offer.partition.wakePointerTakers());
    }
    // While new records need all uploads, waiting could take for ever.
    return this.uploadCount < uploadsMax ? offset : end;
  }

  private onWritten(offer: Offer, bytes: number): void {
    const { bytesPerSecondMin, clock, closing, windowBytes } = this.parts;
    const { health } = this.uploads;
    const nowMs = clock.monotonicMs();
    if (this.isBypassed) this.probeIfDue(nowMs);
    const isQuiet = health.isQuietWith(bytes, bytesPerSecondMin, nowMs);
    // A transaction's marker alone would make each commit wait for a second window.
    const isMarkerAlone = bytes === 0 && !this.waiting.has(offer);
    if (isMarkerAlone || isQuiet || this.isBypassed || closing.signal.aborted || nowMs - offer.askedMs > unaskedMsMax) {
      this.waiting.delete(offer);
      return offer.sendDirectly();
    }
    if (!this.waiting.has(offer)) this.waiting.set(offer, nowMs);
    this.waitingBytes += bytes;
    if (this.timer === null || (this.waitingBytes >= windowBytes && this.uploadCount < uploadsMax)) this.look();
  }

  private probeIfDue(nowMs: number): void {
    const isDue = this.uploads.health.takesProbe(nowMs);
    if (isDue) void this.uploads.put(Buffer.from("probe"), nowMs + this.parts.waitMs);
  }

  /** Closes the window if it is due, and sends directly what has waited too long for a free upload. */
  private look(): void {
    const { clock, timers, waitMs, windowBytes, windowMs } = this.parts;
    const nowMs = clock.monotonicMs();
    this.timer?.cancel();
    this.timer = null;
    while (this.waiting.size > 0) {
      const [oldest] = this.waiting;
      assert(oldest !== undefined, "a partition waits");
      const [offer, sinceMs] = oldest;
      const isFree = this.uploadCount < uploadsMax;
      if (nowMs >= sinceMs + waitMs || this.isBypassed) {
        this.waiting.delete(offer);
        offer.sendDirectly();
      } else if (isFree && (nowMs >= sinceMs + windowMs || this.waitingBytes >= windowBytes)) this.closeWindow(sinceMs);
      else {
        const leftMs = sinceMs + (isFree ? windowMs : waitMs) - nowMs;
        if (Number.isFinite(leftMs)) this.timer = timers.after(Math.ceil(leftMs), () => this.look());
        return;
      }
    }
    this.waitingBytes = 0;
  }

  private closeWindow(sinceMs: number): void {
    const loads: (Load & { readonly replicas: string })[] = [];
    let room = heldBytesMax / uploadsMax;
    for (const offer of this.waiting.keys()) {
      const { partition, ranges } = offer;
      const end = partition.log?.writtenEndOffset ?? 0;
      const cargo = offer.isCurrent ? cargoOf(partition.log!, ranges.takenEnd, end, room) : [];
      if (cargo.length === 0) offer.sendDirectly();
      else loads.push({ offer, ranges, cargo, replicas: String(partition.replicas.toSorted()) });
      if ((cargo.at(-1)?.nextOffset ?? end) >= end) this.waiting.delete(offer);
      room -= bytesOf(cargo);
      this.waitingBytes -= bytesOf(cargo);
      if (room <= 0) break;
    }
    // Ranges with the same followers are neighbours, so that a follower reads little that is not for it.
    if (loads.length > 0)
      void this.upload(
        loads.sort((one, other) => compareStrings(one.replicas, other.replicas)),
        sinceMs,
      );
  }

  private async upload(loads: readonly Load[], sinceMs: number): Promise<void> {
    const { clock, keepMs, waitMs } = this.parts;
    const taken = loads.flatMap(({ cargo, offer: { leaderEpoch }, ranges }) =>
      cargo.map(({ nextOffset }) => ({ leaderEpoch, range: ranges.take(nextOffset, null) })),
    );
    this.uploadCount++;
    assert(this.uploadCount <= uploadsMax, "too many uploads run");
    const places = await ship(
      this.parts,
      this.uploads,
      loads.flatMap(({ cargo }) => cargo),
      sinceMs + waitMs,
    );
    this.uploadCount--;
    assert(places === null || places.length === taken.length, "each range has one place in the object");
    for (const [at, { leaderEpoch, range }] of taken.entries())
      range.outcome = places === null ? "direct" : { ...places[at]!, leaderEpoch };
    const untilMs = clock.monotonicMs() + keepMs / 2;
    for (const { offer, ranges } of loads) (ranges === offer.ranges ? offer : ranges).publish(untilMs);
    this.look();
  }
}
