// Holds the commits of transactions for a moment, so that a standby or a backup can read offsets and the ends of logs
// while no transaction is half committed. Records and aborts are not held. docs/internals/design/standby.md describes the whole.
import { type Clock, sleep, type TimerHandle, type Timers } from "@blumfeld/core/base";

/** What a hold needs to know about one partition of `__transaction_state` that this broker leads. */
export interface HeldShard {
  readonly currentState: string;
  readonly shard: { readonly transactions: Iterable<{ readonly state: string }> };
}

/** Holds that overlap share this time, so no commit waits longer, whatever becomes of the holders. */
export const holdMsMax = 2_000;
/** Markers that take longer than this are waiting for a leader. */
export const settlingMsMax = 500;
const settlingPauseMs = 2;

const isSettled = ({ currentState, shard }: HeldShard): boolean =>
  currentState === "active" && ![...shard.transactions].some(({ state }) => state === "PrepareCommit");

export class CommitHolds {
  private readonly ports: { readonly clock: Clock; readonly timers: Timers };
  private readonly shards: () => HeldShard[];
  /** By id, the shards that were led when the hold began. Each new leader epoch has a new shard. */
  private readonly holds = new Map<string, readonly HeldShard[]>();
  private readonly waiting: { readonly sinceMs: number; readonly resume: () => void }[] = [];
  /** The longest wait of a commit at the last release. A holder whose time was up learns it afterwards. */
  delayMs = 0;
  private timer: TimerHandle | null = null;

  constructor(ports: { readonly clock: Clock; readonly timers: Timers }, shards: () => HeldShard[]) {
    this.ports = ports;
    this.shards = shards;
  }

  get isHeld(): boolean {
    return this.holds.size > 0;
  }

  released(): Promise<void> {
    return new Promise((resume) => void this.waiting.push({ sinceMs: this.ports.clock.monotonicMs(), resume }));
  }

  /** Holds new commits, and resolves with whether the earlier ones have got all their markers in time. */
  async begin(id: string): Promise<boolean> {
    const { clock, timers } = this.ports;
    const shards = this.shards();
    this.holds.set(id, shards);
    this.timer ??= timers.after(holdMsMax, () => this.releaseAll());
    const untilMs = clock.monotonicMs() + settlingMsMax;
    while (!shards.every(isSettled)) {
      if (clock.monotonicMs() >= untilMs) return false;
      await sleep(timers, settlingPauseMs);
    }
    return true;
  }

  /** Ends a hold. Returns whether it has lasted until now, with the same coordinators. */
  end(id: string): boolean {
    const before = this.holds.get(id);
    if (before === undefined) return false;
    this.holds.delete(id);
    if (!this.isHeld) this.releaseAll();
    const shards = this.shards();
    return before.length === shards.length && shards.every((shard) => before.includes(shard));
  }

  private releaseAll(): void {
    const nowMs = this.ports.clock.monotonicMs();
    this.delayMs = Math.ceil(nowMs - (this.waiting[0]?.sinceMs ?? nowMs));
    this.holds.clear();
    this.timer?.cancel();
    this.timer = null;
    for (const { resume } of this.waiting.splice(0)) resume();
  }
}
