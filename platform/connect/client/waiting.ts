// Kafka Connect has no state for a task that waits for an unavailable system. Such a task is RUNNING, and says so in its trace.

export const waitingText = "Waits for the other system";

/** What the first task that waits says about it. Null if none waits. */
export function waitReasonOf(tasks: readonly { readonly trace?: string | null }[]): string | null {
  return tasks.find(({ trace }) => trace?.startsWith(waitingText))?.trace?.split("\n")[0] ?? null;
}
