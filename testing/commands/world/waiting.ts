// The check's ways of waiting in real time.
import { letTimePass } from "../../support/real-time.ts";
import { poll as pollWith, until as waitUntil } from "../../support/waiting.ts";

/** Longer than a group's session timeout of 45 seconds, for which the successor of a killed process may wait. */
const patiently = { timeout: 75_000, interval: 500 };

/** Returns the first value that is final, or the last one when the patience is over. */
export async function poll<Value>(
  look: () => Value | Promise<Value>,
  isFinal: (value: Value) => boolean,
): Promise<Value> {
  return pollWith(look, isFinal, patiently);
}

export async function until(what: string, look: () => boolean | Promise<boolean>): Promise<void> {
  await waitUntil(look, { what, ...patiently });
}

export const housekeeping = (): Promise<void> => letTimePass(2500, "every periodic check and commit runs twice");
