// What the parts of the exactly-once test share: the test itself, its broker and its copiers (clients that copy records in transactions). Processes get their
// plan as JSON on the command line.

export const topicIn = "copy-in";
export const topicOut = "copy-out";
export const groupId = "copiers";

/**
 * A client of this test prints a line with this beginning if the broker fenced it without a reason: no other producer took its transactional id, and its
 * transaction had not timed out. That is a bug in the broker.
 */
export const fencedAlone = "fenced, and nobody replaced it";

export interface CopierPlan {
  readonly bootstrapServers: string;
  /**
   * The number of this copier (a client that copies records in transactions). It stays the same when the copier's process is replaced, and is a part of the
   * transactional id.
   */
  readonly index: number;
  readonly seed: number;
  /** A member of the copying group whose process is paused for longer than this is removed from the group, and is a zombie when it continues. */
  readonly sessionTimeoutMs: number;
  readonly groupProtocol: "classic" | "consumer";
  /** The most messages in one transaction. */
  readonly messagesMax: number;
}

export interface BrokerPlan {
  readonly dataDirectory: string;
  readonly port: number;
}

/** The value of the record with the number `sequence` in its partition. */
export function makeValue(sequence: number): string {
  return `r${sequence}`;
}

/** Returns the value that a copier writes when it copies a record with this value. */
export function transformed(value: string): string {
  return `${value}/copied`;
}
