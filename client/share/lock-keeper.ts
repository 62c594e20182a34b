// Keeps the locks of a share consumer from expiring while its program works through a fetch. Otherwise, if a fetch takes
// longer than a lock, the brokers refuse its acknowledgements and deliver all its messages again.
import { groupBy, type TimerHandle } from "@blumfeld/core/base";
import { thrownText } from "../base/thrown.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { ShareMessage } from "./share-message.ts";
import type { ShareNode, SharePartition } from "./share-node.ts";

/** The messages that one fetch has acquired from one partition share this, as long as they are renewed together. */
export interface Acquisition {
  readonly where: SharePartition;
  readonly node: ShareNode;
  /** When the locks were taken, on the monotonic clock. */
  readonly acquiredMs: number;
  /** One of `suspicions`: whether the broker thinks that this message has crashed workers. */
  readonly suspicion: number;
  /** When they were taken or last renewed. */
  lockedMs: number;
  /** Whether these locks may end before those of other messages, because a renewal has omitted them or has failed. */
  isLeftBehind: boolean;
}

export interface KeptLocks {
  readonly nodes: ReadonlyMap<number, ShareNode>;
  readonly held: Map<ShareMessage, Acquisition>;
  /** The messages whose locks should be renewed, if they are still held. */
  wanted(): readonly ShareMessage[];
}

/** Kafka's default of group.share.record.lock.duration.ms. */
const lockMsDefault = 30_000;
/** The fraction of a lock's duration after which the lock is renewed. */
const renewAfter = 0.5;
/** A message that is accepted just before its renewal waits for the next round, which must come before its lock ends. */
const roundsPerLock = 6;

export class LockKeeper {
  /** How long a record stays acquired, as the brokers report it. */
  lockMs = lockMsDefault;
  readonly #context: ClusterClient["context"];
  readonly #locks: KeptLocks;
  /** The program got these messages when a part of their lock was used up, so they get one more renewal. */
  readonly #late = new Set<ShareMessage>();
  #timer: TimerHandle | null = null;
  #isClosed = false;

  constructor(context: ClusterClient["context"], locks: KeptLocks) {
    this.#context = context;
    this.#locks = locks;
  }

  /** Call this when records are acquired. The rounds continue until no message is held. */
  start(): void {
    if (this.#isClosed) return;
    this.#timer ??= this.#context.deadlines.after(this.lockMs / roundsPerLock, () => this.#round());
  }

  onHandedOut(messages: readonly ShareMessage[], nowMs: number): void {
    const freshMs = nowMs - this.lockMs / roundsPerLock;
    for (const message of messages) if (this.#locks.held.get(message)!.acquiredMs < freshMs) this.#late.add(message);
  }

  /** Whether the locks may have ended by the next round, so that an acknowledgement cannot wait for it. */
  isAtRisk({ isLeftBehind, lockedMs }: Acquisition): boolean {
    return (
      isLeftBehind || this.#context.clock.monotonicMs() - lockedMs > this.lockMs * (renewAfter + 1 / roundsPerLock)
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #round(): void {
    const { held, nodes } = this.#locks;
    this.#timer = null;
    for (const node of nodes.values()) node.flush();
    for (const message of this.#late) if (!held.has(message)) this.#late.delete(message);
    const wanted = [...this.#late, ...this.#locks.wanted()];
    const dueMs = this.#context.clock.monotonicMs() - this.lockMs * renewAfter;
    // A broker refuses a partition's whole request for one lost lock, so each acquisition has a request of its own.
    for (const [acquisition, messages] of groupBy(wanted, (message) => held.get(message)))
      if (acquisition !== undefined && acquisition.lockedMs <= dueMs) void this.#renew(acquisition, messages);
    if (held.size > 0) this.start();
  }

  async #renew(acquisition: Acquisition, messages: readonly ShareMessage[]): Promise<void> {
    const startedMs = this.#context.clock.monotonicMs();
    const offsets = () => messages.filter((message) => this.#locks.held.has(message)).map(({ offset }) => offset);
    // No further renewal is due while this one is in flight, or after it was refused.
    const renewed = { ...acquisition, lockedMs: Number.POSITIVE_INFINITY };
    acquisition.isLeftBehind = true;
    for (const message of messages) {
      this.#late.delete(message);
      this.#locks.held.set(message, renewed);
    }
    try {
      await acquisition.node.renewUnreported(acquisition.where, offsets);
      renewed.lockedMs = startedMs;
    } catch (error) {
      renewed.isLeftBehind = true;
      const text = "locks were not renewed, so messages may be delivered again";
      this.#context.programLogger.warn({ error: thrownText(error) }, text);
    }
  }
}
