// The check's ways of waiting in real time.
import { letTimePass } from "../../support/real-time.ts";

/** Longer than a group's session timeout of 45 seconds, for which the successor of a killed process may wait. */
const patienceMs = 75_000;
const pollMs = 500;

/** Returns the first value that is final, or the last one when the patience is over. */
export async function poll<Value>(
  look: () => Value | Promise<Value>,
  isFinal: (value: Value) => boolean,
): Promise<Value> {
  const endMs = performance.now() + patienceMs;
  for (;;) {
    const value = await look();
    if (isFinal(value) || performance.now() > endMs) return value;
    await letTimePass(pollMs, "the next look");
  }
}

export async function until(what: string, look: () => boolean | Promise<boolean>): Promise<void> {
  if (!(await poll(look, Boolean))) throw new Error(`waited ${patienceMs / 1000} s in vain until ${what}`);
}

export const housekeeping = (): Promise<void> => letTimePass(2500, "every periodic check and commit runs twice");
