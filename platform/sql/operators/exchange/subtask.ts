// A job with a parallelism above 1 has several subtasks, each with its own copy of the operators. This file decides which subtask gets the rows of a key.
// Nothing that is stored depends on this decision, because a restored job divides its state again.

export interface Subtask {
  /** The subtask's number, from 0. The first subtask also does all work that cannot be divided. */
  readonly index: number;
  /** How many subtasks the job has. */
  readonly count: number;
}

/** Returns the number of the subtask that gets the rows with this key. Keys that are equal in a Map get the same one. */
export function subtaskOf(key: unknown, count: number): number {
  // Multiplying by this odd number and taking the high bits spreads keys that have a pattern, such as the multiples of 10.
  return ((Math.imul(hashOf(key), 0x9e3779b1) >>> 16) * count) >>> 16;
}

function hashOf(key: unknown): number {
  if (typeof key === "number" && Number.isSafeInteger(key)) return key | 0;
  // An operator uses undefined or an object as the key of a row that can match no other. All such rows go to one subtask.
  if (key === undefined || typeof key === "object") return 0;
  const text = String(key);
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return hash;
}
