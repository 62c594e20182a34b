// Keeps jobs from overflowing the heap that they share, which would end the whole process. The heap is measured, so what
// the rest of the process needs counts too. The growth of the jobs' estimates decides whether one must stop, and which.
import { sum } from "@blumfeld/core/base";
import { type Heap, systemHeap } from "@blumfeld/host/process";
import { causeAmong, type HeapShare, suspectAmong } from "./heap-blame.ts";

export const recordsLimitSetting = "blumfeld.state.records.max";
export const bytesLimitSetting = "blumfeld.state.bytes.max";

/** A running job, as the heap sees it. */
export interface HeapUser extends Partial<Pick<HeapShare, "isPassing" | "owner">> {
  /** The bytes that the state will soon ask for at once. */
  readonly dueBytes: number;
  /** Estimates the bytes that the job's state and its waiting results take in the heap. */
  measureHeap(): number;
  /** Fails the job. */
  onHeapFull(): void;
}

/** The growth of the jobs counts from the moment at which the heap passes this share. */
const watchedShare = 0.6;
/**
 * If this share of the heap is used, its garbage is collected to see what is left. V8 gives up if several of its own
 * collections in a row leave more than this, and take most of the time.
 */
const collectedShare = 0.8;
/** The heap is full if this share is left. */
const fullShare = 0.74;
/** At this share, a job cannot wait for the memory of another one that is ending. */
const lastShare = 0.9;
/** Jobs that have together grown by this share have filled the heap. */
const causeShareMin = 0.05;
/** A smaller state has not filled the heap, however wrong its estimate is. */
const suspectShareMin = 0.005;
/** A suspect is stopped if it still grows while a full heap gains this share, and at most half of that is garbage. */
const proofShare = 0.02;
/** While a stopped job still has its memory, another one may grow by this share before it has to wait. */
const unpausedShareMax = 0.01;
/** The heap should gain at most this share between two checks, because a suspect is stopped only after several checks. */
const uncheckedShareMax = 0.01;
/** After a collection has found room, young objects cause another one only if the jobs have grown by this share. */
const recollectedShareMin = 0.005;
/** The share of the heap for the records that could be on disk as well, of all jobs together. */
const cacheShare = 0.35;
/** What one job may cache while the heap is above `watchedShare`: others need the room, or the estimates are too low. */
const tightCacheShare = 0.02;

const bytesOf = (shares: readonly HeapShare[]): number => sum(shares, ({ bytes }) => bytes);

export class SharedHeap {
  readonly heap: Heap;
  /** Whether the heap had gained so much before the last check that the next one must come sooner. */
  isFillingFast = false;
  #checkedBytes = 0;
  /** The running users, each with the size from which its growth counts. */
  readonly #users = new Map<HeapUser, number>();
  /** The users that were stopped, but still have their memory. */
  readonly #ending = new Set<HeapUser>();
  readonly #onEnded: (() => void)[] = [];
  /** The bytes of each user's cache, and their sum. */
  readonly #caches = new Map<HeapUser, number>();
  #cachedBytes = 0;
  #wasBelowWatched = false;
  /** What a collection has left in the full heap; null if the heap has had room since. */
  #fullBytes: number | null = null;
  /** The least size of all jobs since a collection has found room in the heap; null if the last one has found none. */
  #fittingBytes: number | null = null;

  constructor(heap: Heap) {
    this.heap = heap;
  }

  enter(user: HeapUser): void {
    this.#users.set(user, 0);
  }

  /** Call this when nothing needs the user's state any more. */
  leave(user: HeapUser): void {
    this.#users.delete(user);
    this.#ending.delete(user);
    this.#fittingBytes = null;
    this.#cachedBytes -= this.#caches.get(user) ?? 0;
    this.#caches.delete(user);
    if (this.#ending.size === 0) for (const wake of this.#onEnded.splice(0)) wake();
  }

  /**
   * Returns a promise if the user must wait for the memory of a stopped job before it reads more rows. Otherwise its
   * survival would depend on how fast that job closes its connections.
   */
  room(user: HeapUser): Promise<void> | null {
    const bytesBefore = this.#ending.size === 0 ? undefined : this.#users.get(user);
    if (bytesBefore === undefined) return null;
    if (user.measureHeap() - bytesBefore <= unpausedShareMax * this.heap.bytesMax) return null;
    return new Promise((resolve) => this.#onEnded.push(resolve));
  }

  /** Notes the bytes of a user's cache, and returns how many it may have: what the others leave, or else an equal part. */
  cacheBytesMax(user: HeapUser, bytes: number): number {
    const budget = cacheShare * this.heap.bytesMax;
    if (!this.#users.has(user)) return budget;
    const othersBytes = this.#cachedBytes - (this.#caches.get(user) ?? 0);
    this.#caches.set(user, bytes);
    this.#cachedBytes = othersBytes + bytes;
    const share = Math.max(budget - othersBytes, budget / this.#caches.size);
    const tightBytes = tightCacheShare * this.heap.bytesMax;
    return bytes > tightBytes && this.#isAbove(watchedShare) ? Math.min(share, tightBytes) : share;
  }

  /** If jobs have filled the heap, stops one of them. `growing` has just added to what it holds. */
  check(growing: HeapUser): void {
    if (!this.#users.has(growing)) return;
    this.#observe();
    const { heap } = this;
    // What is due comes on top of a heap that may be almost full for a moment.
    const dueShare = Math.max(0, growing.dueBytes / heap.bytesMax - (1 - lastShare));
    const isWaiting = this.#ending.size > 0;
    // Young objects count too. They can be a third of a small heap, and may all survive the next collection.
    if (heap.usedBytes() <= ((isWaiting ? lastShare : collectedShare) - dueShare) * heap.bytesMax) return;
    const shares = (isWaiting ? [growing] : [...this.#users.keys()]).map((user) =>
      this.#shareOf(user, user === growing && dueShare > 0 ? user.dueBytes : 0),
    );
    if (!isWaiting && dueShare === 0 && this.#isKnownToFit(shares)) return;
    const cause = causeAmong(shares, causeShareMin * heap.bytesMax);
    if (cause !== undefined) {
      this.#collect(shares);
      if (this.#isAbove((isWaiting ? collectedShare : fullShare) - dueShare)) this.#stop(cause.user);
    } else {
      const suspect = suspectAmong(shares, suspectShareMin * heap.bytesMax, this.#isAbove(lastShare));
      if (suspect !== undefined) this.#examine(suspect.user, shares);
    }
  }

  /** Without this exception, a steady job would cause a full collection whenever the young objects are many. */
  #isKnownToFit(shares: readonly HeapShare[]): boolean {
    if (this.#fittingBytes === null || this.#isAbove(fullShare)) return false;
    const bytes = bytesOf(shares);
    this.#fittingBytes = Math.min(this.#fittingBytes, bytes);
    return bytes - this.#fittingBytes < recollectedShareMin * this.heap.bytesMax;
  }

  #collect(shares: readonly HeapShare[]): void {
    this.heap.collect();
    this.#fittingBytes = this.#isAbove(fullShare) ? null : bytesOf(shares);
  }

  /** Something that is no job may have filled the heap, so a suspect is stopped only if the two go on growing together. */
  #examine(suspect: HeapUser, shares: readonly HeapShare[]): void {
    const { heap } = this;
    const share = this.#fullBytes === null ? fullShare : this.#fullBytes / heap.bytesMax + proofShare;
    // A full heap has no room for its young objects, so these count before they have grown old.
    if (heap.usedBytes() <= share * heap.bytesMax) return;
    this.#collect(shares);
    if (!this.#isAbove(fullShare)) return;
    // A part of the gain is always garbage. Each collection that decides nothing brings V8 closer to giving up.
    if (this.#fullBytes !== null && this.#isAbove(share - proofShare / 2)) return this.#stop(suspect);
    // Only the suspect's growth is explained now. A job that grows slowly must keep what it has added.
    if (this.#fullBytes !== null) return void this.#users.set(suspect, suspect.measureHeap());
    this.#fullBytes = heap.oldBytes();
    this.#noteSizes();
  }

  #stop(user: HeapUser): void {
    this.#users.delete(user);
    this.#ending.add(user);
    // V8 may keep the job's objects for a while even after it has left. The others only answer for what they add now.
    this.#fullBytes = this.heap.oldBytes();
    this.#noteSizes();
    user.onHeapFull();
  }

  #observe(): void {
    const usedBytes = this.heap.usedBytes();
    this.isFillingFast = usedBytes - this.#checkedBytes > uncheckedShareMax * this.heap.bytesMax;
    this.#checkedBytes = usedBytes;
    const isBelowWatched = !this.#isAbove(watchedShare);
    if (this.#wasBelowWatched && !isBelowWatched) this.#noteSizes();
    this.#wasBelowWatched = isBelowWatched;
    if (this.#fullBytes !== null && !this.#isAbove(fullShare)) this.#fullBytes = null;
  }

  #noteSizes(): void {
    for (const user of this.#users.keys()) this.#users.set(user, user.measureHeap());
  }

  #shareOf(user: HeapUser, dueBytes: number): HeapShare & { readonly user: HeapUser } {
    const { isPassing = false, owner = null } = user;
    const bytes = user.measureHeap();
    const bytesBefore = Math.min(bytes, this.#users.get(user) ?? 0);
    return { user, owner, isPassing, bytes, grownBytes: bytes - bytesBefore + dueBytes };
  }

  #isAbove(share: number): boolean {
    const bytesMax = share * this.heap.bytesMax;
    return this.heap.usedBytes() > bytesMax && this.heap.oldBytes() > bytesMax;
  }
}

/** All jobs of a thread share its heap, also those of different engines. */
export const threadHeap = new SharedHeap(systemHeap);
