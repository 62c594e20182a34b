// The one rule for a database that does not answer. A timeout would break off a statement that rightly waits for a
// lock, and TCP's keep-alive does not run while sent bytes are unacknowledged. So the database is asked on another connection.
import type { Timers } from "./ports.ts";
import { sleep } from "./waiting.ts";

/** After this long without a sign of life, the database is asked. That question may take as long. */
export const silenceMs = 10_000;

/** The other direction: a database ends a writer's transaction after this long without a statement, to release its locks. */
export const idleTransactionMsMax = 60_000;

/** One denial may cross the answer on its way. */
const denialsMin = 2;

export interface SilentSession {
  /** Whether nothing has arrived since the silence began. */
  isSilent(): boolean;
  /** Asks whether the database is still working on the statement. Null: that cannot be known at present. */
  isAtWork(): Promise<boolean | null>;
}

/** Call this after `silenceMs`. Resolves with true if the answer will never come, and with false when the silence ends. */
export async function isSessionLost(
  timers: Pick<Timers, "after">,
  session: SilentSession,
  signal: AbortSignal,
): Promise<boolean> {
  const isOver = (): boolean => signal.aborted || !session.isSilent();
  for (let denials = 0; !isOver(); await sleep(timers, silenceMs, signal)) {
    const isAtWork = await session.isAtWork();
    if (isAtWork !== null) denials = isAtWork ? 0 : denials + 1;
    if (denials === denialsMin) return !isOver();
  }
  return false;
}
