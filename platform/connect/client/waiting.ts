// Kafka Connect has no state for a task that waits for an unavailable system. Such a task is RUNNING, and says so in its trace.

/** Begins the trace of a task whose other system is unavailable. */
export const waitingText = "Waits for the other system";
/** Ends the trace of a source that was restarted after a failure, until a poll has succeeded. */
export const unpolledText = "It has not reached the other system since.";

/** What the first task that waits says about it. Null if none waits. */
export function waitReasonOf(tasks: readonly { readonly trace?: string | null }[]): string | null {
  const waiting = tasks.find(({ trace }) => trace?.startsWith(waitingText) || trace?.endsWith(unpolledText));
  return waiting?.trace?.split("\n")[0] ?? null;
}
