// Recognises a server that was restored from a copy of its disk, and whose log has grown past our position since. It
// has the same system identifier and timeline. But its slot was restored too, and so can send the log before our
// position again. That must have our last commit, and no other after it. Does no I/O.
import type { LastCommit } from "./history.ts";

export class ReplayCheck {
  /** Where the slot has to begin sending. */
  readonly startLsn: bigint;
  /** Null until enough of the log was seen. */
  verdict: "same" | "forked" | null = null;
  readonly #resumeLsn: bigint;
  #awaited: LastCommit | null;

  /** `resumeLsn`: the connector will skip the commits before it. `confirmedLsn`: the slot's. */
  constructor(lastCommit: LastCommit, resumeLsn: bigint, confirmedLsn: bigint) {
    const isInSlot = lastCommit.lsn >= confirmedLsn;
    this.startLsn = isInSlot ? lastCommit.lsn : confirmedLsn;
    this.#resumeLsn = resumeLsn;
    this.#awaited = isInSlot && lastCommit.timeUs !== null ? lastCommit : null;
    this.onReached(this.startLsn);
  }

  onCommit(lsn: bigint, timeUs: bigint): void {
    this.onReached(lsn);
    if (this.#awaited?.lsn !== lsn || this.#awaited.timeUs !== timeUs) this.verdict ??= "forked";
    this.#awaited = null;
    this.onReached(lsn);
  }

  /** Call this when the slot has sent all commits before `lsn`. */
  onReached(lsn: bigint): void {
    if (this.#awaited === null) {
      if (lsn >= this.#resumeLsn) this.verdict ??= "same";
    } else if (lsn > this.#awaited.lsn) this.verdict ??= "forked";
  }
}
