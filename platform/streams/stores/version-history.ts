// The versions of all keys as bytes. Each version is valid from its own time until the next one begins. The latest version of a key is stored under the key.
// The others are stored under the time at which they ended, so that those that are too old for the history are deleted together. A deletion is a version
// without a value. If the latest version of a key is a deletion, it is also removed when it is too old. The list of latest deletions, sorted by time, is there
// to find these.
//
// | what | key | value |
// | --- | --- | --- |
// | latest | 0 ‖ key | from (8) ‖ 1, or 0 for a deletion ‖ value |
// | history | 1 ‖ segment of the end (6) ‖ length of key (4) ‖ key ‖ end (8) | the same |
// | list of latest deletions | 2 ‖ segment of the deletion (6) ‖ key | |

import { int32Of, readTime, timeBytes, timeOf } from "../codecs/reading.ts";
import type { StoredBytes } from "./bytes-store.ts";

export interface Version {
  readonly value: Buffer | null;
  readonly from: number;
  /** When the next version begins. Null for the latest version. */
  readonly validTo: number | null;
}

const segmentBytes = 6;
const segmentMsMin = 60_000;
const latestMark = 0;
const historyMark = 1;
const deletionMark = 2;
const none = Buffer.alloc(0);
/** The name under which the byte store keeps the latest time of all versions. */
const latestTime = "latest time";

export class VersionHistory {
  readonly #bytes: StoredBytes;
  readonly #historyMs: number;
  readonly #segmentMs: number;
  #latest: number;
  #firstSegment = 0;

  constructor(bytes: StoredBytes, historyMs: number) {
    this.#bytes = bytes;
    this.#historyMs = historyMs;
    this.#segmentMs = Math.max(Math.floor(historyMs / 2), segmentMsMin);
    this.#latest = bytes.offsets().get(latestTime) ?? -1;
  }

  /**
   * Returns the latest time of all versions, together with the name under which the byte store saves it. The time is committed with the versions, so that they
   * expire in the same way after a restart.
   */
  numbers(): readonly (readonly [string, number])[] {
    return this.#latest < 0 ? [] : [[latestTime, this.#latest]];
  }

  latest(key: Buffer): Version | null {
    const stored = this.#bytes.get(marked(latestMark, key));
    return stored === null ? null : versionOf(stored, null);
  }

  /**
   * Returns the version that was valid at this time, or null if none is found. Older versions are kept only for `historyMs`. So for a time before that, only
   * the latest version can be found, and only if it was already valid at that time.
   */
  at(key: Buffer, time: number): Version | null {
    const latest = this.latest(key);
    if (latest !== null && latest.from <= time) return latest;
    if (latest === null || time < this.#latest - this.#historyMs) return null;
    return this.#inHistory(key, time, latest.from);
  }

  /** The versions that were valid at some time from `timeFrom` to `timeTo`, newest first. */
  *between(key: Buffer, timeFrom: number, timeTo: number): Generator<Version> {
    for (let version = this.at(key, timeTo); version !== null; version = this.at(key, version.from - 1)) {
      yield version;
      if (version.from <= timeFrom) return;
    }
  }

  /** The values of all versions of all keys. */
  *values(): Generator<Buffer> {
    for (const entry of this.#bytes.range({ to: Buffer.of(deletionMark) })) {
      const { value } = versionOf(entry.value, null);
      if (value !== null) yield value;
    }
  }

  /** Writes a version. Returns the time at which it ends, null if it is the latest, and "expired" if it is older than the history. */
  put(key: Buffer, value: Buffer | null, from: number): number | null | "expired" {
    if (from < this.#latest - this.#historyMs) return "expired";
    this.#observe(from);
    const latest = this.latest(key);
    if (latest === null || from >= latest.from) {
      if (latest !== null && from > latest.from) this.#putHistory(key, latest, from);
      this.#putLatest(key, value, from);
      return null;
    }
    const before = this.#inHistory(key, from, latest.from);
    // The key had no version yet at the time `from`. So the new version ends where the key's next later version begins.
    const validTo = before?.validTo ?? this.#firstAfter(key, from, latest.from);
    if (before !== null && before.from < from) this.#putHistory(key, before, from);
    this.#putHistory(key, { value, from, validTo }, validTo);
    return validTo;
  }

  /** Called with the time of each version that is written. If it is the latest so far, the versions that are now too old for the history are deleted. */
  #observe(time: number): void {
    this.#latest = Math.max(this.#latest, time);
    const oldest = Math.floor((this.#latest - this.#historyMs) / this.#segmentMs);
    if (oldest <= this.#firstSegment) return;
    const [before, deletionsBefore] = [historyMark, deletionMark].map((mark) =>
      inSegment(mark, this.#firstSegment, none),
    );
    this.#firstSegment = oldest;
    this.#bytes.deleteRange({
      from: Buffer.of(historyMark),
      to: inSegment(historyMark, oldest, none),
      deletedBefore: before!,
    });
    const old = { from: deletionsBefore!, to: inSegment(deletionMark, oldest, none) };
    for (const { key: stored } of this.#bytes.range(old)) {
      const key = stored.subarray(1 + segmentBytes);
      const latest = this.latest(key);
      if (latest?.value === null && this.#segmentOf(latest.from) < oldest) this.#bytes.delete(marked(latestMark, key));
    }
    this.#bytes.deleteRange({ from: Buffer.of(deletionMark), to: old.to, deletedBefore: old.from });
  }

  #putLatest(key: Buffer, value: Buffer | null, from: number): void {
    this.#bytes.put(marked(latestMark, key), storedVersion(value, from));
    if (value === null) this.#bytes.put(inSegment(deletionMark, this.#segmentOf(from), key), none);
  }

  #putHistory(key: Buffer, { from, value }: Version, validTo: number): void {
    this.#bytes.put(this.#historyKey(key, validTo), storedVersion(value, from));
  }

  /** The version that was valid at `time`, which is before the latest version. Null if the key had none then. */
  #inHistory(key: Buffer, time: number, latestFrom: number): Version | null {
    const next = this.#endingAfter(key, time, latestFrom);
    return next !== null && next.from <= time ? next : null;
  }

  /** Returns the time at which the key's first version after `time` begins. */
  #firstAfter(key: Buffer, time: number, latestFrom: number): number {
    return this.#endingAfter(key, time, latestFrom)?.from ?? latestFrom;
  }

  /** The first version in the history that ended after `time`. */
  #endingAfter(key: Buffer, time: number, latestFrom: number): Version | null {
    for (let segment = this.#segmentOf(time + 1); segment <= this.#segmentOf(latestFrom); segment++) {
      const owner = inSegment(historyMark, segment, Buffer.concat([int32Of(key.length), key]));
      const range = {
        from: Buffer.concat([owner, timeOf(time + 1)]),
        to: Buffer.concat([owner, timeOf(latestFrom + 1)]),
      };
      for (const { key: stored, value } of this.#bytes.range(range)) {
        return versionOf(value, readTime(stored, stored.length - timeBytes));
      }
    }
    return null;
  }

  #segmentOf(time: number): number {
    return Math.floor(time / this.#segmentMs);
  }

  #historyKey(key: Buffer, validTo: number): Buffer {
    return inSegment(historyMark, this.#segmentOf(validTo), Buffer.concat([int32Of(key.length), key, timeOf(validTo)]));
  }
}

const marked = (mark: number, key: Buffer): Buffer => Buffer.concat([Buffer.of(mark), key]);

function inSegment(mark: number, segment: number, rest: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(1 + segmentBytes + rest.length);
  bytes[0] = mark;
  bytes.writeUIntBE(segment, 1, segmentBytes);
  bytes.set(rest, 1 + segmentBytes);
  return bytes;
}

const storedVersion = (value: Buffer | null, from: number): Buffer =>
  Buffer.concat([timeOf(from), Buffer.of(value === null ? 0 : 1), value ?? none]);

const versionOf = (stored: Buffer, validTo: number | null): Version => ({
  value: stored[timeBytes] === 0 ? null : stored.subarray(timeBytes + 1),
  from: readTime(stored, 0),
  validTo,
});
