// The content of a simulated file: as processes see it (the page cache), as the device has it, and the changes since the last sync in their order. A crash
// keeps a random selection of those changes, sector by sector.
import type { Random } from "@blumfeld/core/base";

/** The size of a disk sector in bytes. A crash keeps a sector, loses it, or leaves it partly written. */
const sectorBytes = 512;

type Change =
  | { readonly kind: "write"; readonly position: number; readonly bytes: Buffer }
  | { readonly kind: "truncate"; readonly sizeBytes: number };

export type LostWrites =
  /** A crash loses all writes that were not synced. */
  | "all"
  /** A crash keeps the earlier ones of the unsynced writes, up to a random point. The sector at that point may be torn: partly new, partly old. */
  | "tail"
  /**
   * A crash keeps or loses each unsynced sector independently of the others, because devices reorder writes. A lost sector before a surviving one reads as
   * zeros or as the old content.
   */
  | "any"
  /**
   * A crash keeps or loses each unsynced sector independently of the others. In addition, the device may have written one sector's content to the place of
   * another.
   */
  | "misplaced"
  /** A crash loses no write, synced or not: only the process has ended, and the machine continues. */
  | "none";

class Image {
  sizeBytes = 0;
  private bytes = Buffer.alloc(256);

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    if (bytes.length === 0) return;
    this.reserve(end);
    this.bytes.set(bytes, position);
    this.sizeBytes = Math.max(this.sizeBytes, end);
  }

  truncate(sizeBytes: number): void {
    if (sizeBytes > this.sizeBytes) this.reserve(sizeBytes);
    else this.bytes.fill(0, sizeBytes, this.sizeBytes);
    this.sizeBytes = sizeBytes;
  }

  view(): Buffer {
    return this.bytes.subarray(0, this.sizeBytes);
  }

  private reserve(sizeBytes: number): void {
    if (sizeBytes <= this.bytes.length) return;
    const larger = Buffer.alloc(Math.max(sizeBytes, this.bytes.length * 2));
    this.bytes.copy(larger, 0, 0, this.sizeBytes);
    this.bytes = larger;
  }
}

export class FaultyContent {
  modifiedMs = 0;
  private cached = new Image();
  private readonly device = new Image();
  private changes: Change[] = [];

  get sizeBytes(): number {
    return this.cached.sizeBytes;
  }

  read(target: Uint8Array, position: number): number {
    const from = Math.min(position, this.sizeBytes);
    const count = Math.min(target.length, this.sizeBytes - from);
    target.set(this.cached.view().subarray(from, from + count));
    return count;
  }

  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    const copy = Buffer.from(bytes);
    this.cached.write(copy, position);
    this.changes.push({ kind: "write", position, bytes: copy });
  }

  truncate(sizeBytes: number): void {
    this.cached.truncate(sizeBytes);
    this.changes.push({ kind: "truncate", sizeBytes });
  }

  sync(): void {
    for (const change of this.changes) apply(this.device, change);
    this.changes = [];
  }

  /**
   * Simulates what happens after a failed sync: the system forgets that the pages are dirty, so the next sync succeeds without writing them. Reads still see
   * these pages until the cache drops them.
   */
  loseDirtyPages(): void {
    this.changes = [];
  }

  /** Flips one bit in the page cache and on the device, like a faulty device. No later read and no restart brings the right value back. */
  flipBit(position: number, bit: number): void {
    for (const image of [this.cached, this.device]) if (position < image.sizeBytes) image.view()[position]! ^= 1 << bit;
  }

  crash(lost: LostWrites, random: Random): void {
    // "none": only the process has ended, and the machine goes on. So the page cache stays as it is, and the system still writes the unsynced changes to the
    // device, as `sync` does.
    if (lost === "none") return this.sync();
    if (lost === "tail") this.keepPrefix(random);
    else if (lost === "any") this.keepAny(random);
    else if (lost === "misplaced") this.keepAny(random, this.misplaceOne(random));
    this.changes = [];
    this.cached = new Image();
    this.cached.write(this.device.view(), 0);
    this.cached.truncate(this.device.sizeBytes);
  }

  private keepPrefix(random: Random): void {
    const kept = random.uint32() % (this.changes.length + 1);
    for (const change of this.changes.slice(0, kept)) apply(this.device, change);
    const torn = this.changes[kept];
    if (torn?.kind !== "write") return;
    const bytes = random.uint32() % (torn.bytes.length + 1);
    this.device.write(torn.bytes.subarray(0, bytes), torn.position);
  }

  /**
   * Simulates a device that writes a sector to the wrong place, where it overwrites another unsynced sector. A later write to that place repairs this. Returns
   * the position of the overwritten sector; -1 if there is none.
   *
   * A sector whose bytes are already on the device is never overwritten, even if its last write was not synced: an earlier write of the same bytes may have
   * been synced. This happens when a log is loaded and writes synced bytes a second time (`writeAgain` in core/log). No quorum can tolerate the loss of synced
   * bytes.
   */
  private misplaceOne(random: Random): number {
    const device = this.device.view();
    const sectors = this.changes.flatMap((change) => {
      if (change.kind === "truncate") return [];
      return Array.from(sectorsOf(change), ({ at, end }) => ({
        position: change.position + at,
        bytes: change.bytes.subarray(at, end),
      })).filter(({ bytes, position }) => !device.subarray(position, position + bytes.length).equals(bytes));
    });
    if (sectors.length < 2) return -1;
    const from = sectors[random.uint32() % sectors.length]!;
    const to = sectors[random.uint32() % sectors.length]!;
    this.device.write(from.bytes.subarray(0, to.bytes.length), to.position);
    return to.position;
  }

  /**
   * Keeps a random selection of the unsynced changes, and writes some sectors only in part.
   *
   * The sector at `misplacedAt` already has the bytes of another sector, so it is never written in part. Otherwise it would begin with its own bytes and go on
   * with those of the other sector, for example with the header of one batch and the records of another. Such a mixture could pass as valid, because the
   * checksum does not cover the beginning of a header.
   */
  private keepAny(random: Random, misplacedAt = -1): void {
    for (const change of this.changes) {
      if (change.kind === "truncate") {
        if (random.uint32() % 2 === 0) apply(this.device, change);
        continue;
      }
      for (const { at, end } of sectorsOf(change)) {
        const dice = random.uint32() % 8;
        if (dice < 4) this.device.write(change.bytes.subarray(at, end), change.position + at);
        // Simulates a device that has stored the file's new size but not the bytes.
        else if (dice < 6 && change.position + end > this.device.sizeBytes) this.device.truncate(change.position + end);
        else if (dice === 6 && change.position + at !== misplacedAt) {
          const half = at + (random.uint32() % (end - at));
          this.device.write(change.bytes.subarray(at, half), change.position + at);
        }
      }
    }
  }
}

function apply(image: Image, change: Change): void {
  if (change.kind === "write") image.write(change.bytes, change.position);
  else image.truncate(change.sizeBytes);
}

/** Splits a write at the file's sector boundaries. */
function* sectorsOf({ bytes, position }: Change & { kind: "write" }): Generator<{ at: number; end: number }> {
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + sectorBytes - ((position + at) % sectorBytes));
    yield { at, end };
    at = end;
  }
}
