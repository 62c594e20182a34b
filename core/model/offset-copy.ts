// Decides where lasting work continues if its group has no offset. Brokers delete the offsets of a group that has been
// empty for `offsets.retention.minutes`, so the work keeps a copy of each beside its state.

/** The copy of a committed offset. */
export interface OffsetCopy {
  readonly topicId: string;
  readonly offset: number;
  /** A time at which the group had the offset, in milliseconds since 1970. Missing if that is unknown. */
  readonly committedMs?: number;
}

/** Running work writes an unchanged copy again after this time, so that its age tells how long the work has rested. */
export const offsetCopyAgeMsMax = 6 * 3_600_000;

/** Whether running work has to date its copy anew. A date from a clock that was ahead would hide a later rest. */
export function needsNewDate({ committedMs }: { readonly committedMs?: number | undefined }, nowMs: number): boolean {
  return committedMs === undefined || Math.abs(nowMs - committedMs) >= offsetCopyAgeMsMax;
}

/** The topic of a group's copies. It is named as a changelog, so that Streams' permissions and tools cover it. */
export const offsetCopiesTopic = (applicationId: string): string => `${applicationId}-blumfeld-offsets-changelog`;

/**
 * Stands for a retention that the cluster does not tell. It is short, so that an expiry is not taken for a deletion. Half
 * of it is still more than the age of a copy whose work has just stopped.
 */
const assumedRetentionMs = 4 * offsetCopyAgeMsMax;

/**
 * Whether the brokers may have let the copy's offset expire. If they cannot have, a user has deleted it in order to
 * begin again. Half the retention counts as enough, because the brokers have clocks of their own.
 */
function mayHaveExpired({ committedMs }: OffsetCopy, nowMs: number, retentionMs: number | null): boolean {
  if (committedMs === undefined) return true;
  // Work that ended while its clock was ahead could not correct the date, so its rest may have any length.
  if (committedMs - nowMs >= offsetCopyAgeMsMax) return true;
  return Math.abs(nowMs - committedMs) >= (retentionMs ?? assumedRetentionMs) / 2;
}

export interface PositionFacts {
  readonly copy: OffsetCopy;
  /** Null if the group has none. */
  readonly groupOffset: number | null;
  /** Whether the copy was written in another cluster, before a switch or a restore. */
  readonly isInherited?: boolean;
  readonly nowMs: number;
  /** How long the cluster keeps offsets. Null if it does not tell. */
  readonly retentionMs: number | null;
}

/**
 * Says where work continues.
 *
 * | the group's offset | the copy | result |
 * | --- | --- | --- |
 * | missing, or below the copy | inherited | `copy`, because a standby and a backup have older offsets than the work had reached |
 * | present | any other | `group`, because a user may have set it |
 * | missing | old enough for an expiry, or undated | `copy` |
 * | missing | younger | `anew`, because a user has deleted the offset |
 */
export function continuationOf(facts: PositionFacts): "group" | "copy" | "anew" {
  const { copy, groupOffset, isInherited = false, nowMs, retentionMs } = facts;
  if (isInherited && (groupOffset ?? -1) < copy.offset) return "copy";
  if (groupOffset !== null) return "group";
  return mayHaveExpired(copy, nowMs, retentionMs) ? "copy" : "anew";
}

/** The calls of the client's `Admin` that `offsetsRetentionMs` needs. */
export interface RetentionAdmin {
  describeCluster(): Promise<{ readonly nodes: readonly { readonly nodeId: number }[] }>;
  describeConfigs(
    resources: { type: "broker"; name: string }[],
    options: { keys: string[] },
  ): Promise<readonly { readonly entries: readonly { readonly name: string; readonly value: string | null }[] }[]>;
}

/** How long the cluster keeps the offsets of an empty group. Null if it does not tell this user. */
export async function offsetsRetentionMs(admin: RetentionAdmin): Promise<number | null> {
  const setting = "offsets.retention.minutes";
  const { nodes } = await admin.describeCluster();
  const brokers = nodes.slice(0, 1).map(({ nodeId }) => ({ type: "broker" as const, name: String(nodeId) }));
  const [described] = await admin.describeConfigs(brokers, { keys: [setting] });
  const minutes = described?.entries.find(({ name }) => name === setting)?.value;
  return minutes == null ? null : Number(minutes) * 60_000;
}
