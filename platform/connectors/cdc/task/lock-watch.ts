// Makes a snapshot give up its locks for the application. A migration waits for these locks, and all other statements
// on its table wait behind it. The database cannot end that if the snapshot waits for Kafka or for another connection.
import { RetriableError } from "@blumfeld/connect";
import { type Logger, sleep, type Timers } from "@blumfeld/core/base";

export interface LockHolder {
  readonly timers: Pick<Timers, "after">;
  readonly logger: Pick<Logger, "warn">;
  /** Whether a statement waits for one of the snapshot's locks. This must not use the snapshot's connection. */
  isBlocking(): Promise<boolean>;
  /** Whether beginning again does no harm. Otherwise the snapshot gets half a second to finish. */
  isRepeatable(): boolean;
  /** Set if the user wants the snapshot to keep its locks for as long as it reads rows. */
  readonly keepsLocks?: boolean;
  rowCount(): number;
  /** Releases the locks by closing the snapshot's connections, which makes the snapshot fail. */
  giveWay(): void;
}

export class GaveWay extends RetriableError {}

export const lockCheckMs = 100;
/** How long a statement waits for a snapshot that is not repeatable. */
const graceMs = 500;
const failureBackoffMs = 2_000;
/** A snapshot that has read no row for this long gives way in any case. */
export const stalledMsMax = 10_000;

/** Runs `snapshot`, and watches its locks meanwhile. Rejects with a GaveWay if it has failed because it gave way. */
export async function watchingLocks<Result>(holder: LockHolder, snapshot: () => Promise<Result>): Promise<Result> {
  const ended = new AbortController();
  const message = "the snapshot begins again, because a statement such as ALTER TABLE was waiting for its locks";
  let hasGivenWay = false;
  void untilInTheWay(holder, ended.signal).then(() => {
    if (ended.signal.aborted) return;
    hasGivenWay = true;
    holder.logger.warn({}, message);
    holder.giveWay();
  });
  try {
    return await snapshot();
  } catch (cause) {
    throw hasGivenWay ? new GaveWay(message, { cause }) : cause;
  } finally {
    ended.abort();
  }
}

/** Resolves when the snapshot has to give way, or when the signal aborts. */
async function untilInTheWay(holder: LockHolder, signal: AbortSignal): Promise<void> {
  let stalledMs = 0;
  let rowCount = holder.rowCount();
  let blockedMs = 0;
  let pauseMs = lockCheckMs;
  const isBlocking = async (): Promise<boolean> => {
    try {
      const answer = await holder.isBlocking();
      pauseMs = lockCheckMs;
      return answer;
    } catch (error) {
      if (pauseMs === lockCheckMs && !signal.aborted)
        holder.logger.warn({ error: String(error) }, "the snapshot's locks cannot be watched");
      pauseMs = failureBackoffMs;
      // A snapshot that stands still must not keep its locks only because it cannot see who waits for them.
      return stalledMs >= stalledMsMax;
    }
  };
  for (;;) {
    await sleep(holder.timers, pauseMs, signal);
    if (signal.aborted) return;
    stalledMs = holder.rowCount() === rowCount ? stalledMs + pauseMs : 0;
    rowCount = holder.rowCount();
    const isStalled = stalledMs >= stalledMsMax;
    if (holder.keepsLocks === true && !isStalled) continue;
    if (!(await isBlocking())) continue;
    // The waits add up, or a migration that tries again and again with a short lock timeout would never get through.
    blockedMs += lockCheckMs;
    if (holder.isRepeatable() || isStalled || blockedMs >= graceMs) return;
  }
}
