// Exponential backoff: the delay before the next attempt. The caller counts the attempts and does the waiting.
import type { Random } from "./ports.ts";

/** More doublings than this change nothing: a delay of 1 ms has grown to twelve days by then. */
const doublingsMax = 30;

/** `initialMs` before the first retry (`attempt` 0), twice as long before each further one, and at most `maxMs`. */
export function backoffMs(initialMs: number, maxMs: number, attempt: number): number {
  return Math.min(initialMs * 2 ** Math.min(attempt, doublingsMax), maxMs);
}

/** Changes a delay at random by up to `share` of it either way, so that peers that failed together do not retry together. */
export function withJitter(delayMs: number, random: Random, share = 0.2): number {
  return delayMs * (1 - share + (random.uint32() / 0x1_0000_0000) * 2 * share);
}

/** The backoff of Kafka's clients (KIP-580), with 20 % jitter. A `maxMs` below `initialMs` makes the delay constant. */
export function clientBackoffMs(
  { initialMs, maxMs }: { readonly initialMs: number; readonly maxMs: number },
  attempt: number,
  random: Random,
): number {
  return withJitter(backoffMs(initialMs, Math.max(initialMs, maxMs), attempt), random);
}
