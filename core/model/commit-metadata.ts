// All the formats in which Blumfeld's own programs write the metadata of a committed offset. Whoever may describe a
// group can read its metadata, on any Kafka. A tool that moves, copies or judges offsets has to consider each kind.

/** No broker knows which topics a group's members write, so a worker, which is a consumer in `run`, names them. */
export interface WorkerTopics {
  readonly outputs: readonly string[];
  readonly deadLetter: string | null;
}

/** Says that a partition was added to a topic that the group was reading. */
export interface GrowthMark {
  /** How many partitions the topic had before. */
  readonly parentCount: number;
  /** When the partition was added, in milliseconds since 1970. */
  readonly timeMs: number;
}

/** What a replay of dead letters knows about the letters after its offset. */
export interface ReplayNote {
  /** The letters that were sent, as the replay has packed their offsets. */
  readonly sent?: string | undefined;
  /** The letters before `end` were being sent, all with this timestamp, and may or may not have arrived. */
  readonly sending?: { readonly end: number; readonly timestamp: number } | undefined;
  /** Only in the common position: some failed group has a position of its own. */
  readonly hasGroups?: boolean | undefined;
}

export type CommitMetadata =
  | { readonly kind: "none" }
  /**
   * An exactly-once sink of SQL commits the number of each checkpoint, because an offset can be a part of its
   * transaction. This is the only kind whose offset is no position in the topic, so it has no lag.
   */
  | { readonly kind: "checkpoint" }
  /** A SQL job with state has read up to here. `hash` stands for the tables that it writes. */
  | { readonly kind: "sqlState"; readonly hash: string }
  /** The position of a sink, in the topic with this id. */
  | { readonly kind: "topicId"; readonly topicId: string }
  | ({ readonly kind: "worker" } & WorkerTopics)
  | ({ readonly kind: "added" } & GrowthMark)
  | ({ readonly kind: "replay" } & ReplayNote)
  /** The metadata of a user's program, or of Kafka Streams. */
  | { readonly kind: "other"; readonly text: string };

type Text = string | null | undefined;

export const checkpointCommitMetadata = "blumfeld-sql-checkpoint";

export function commitMetadataText(metadata: CommitMetadata): string {
  switch (metadata.kind) {
    case "none":
      return "";
    case "checkpoint":
      return checkpointCommitMetadata;
    case "sqlState":
      return `blumfeld-sql-state:${metadata.hash}`;
    case "topicId":
      return `topic-id=${metadata.topicId}`;
    case "worker":
      // The separators cannot occur in a topic's name.
      return `blumfeld-worker:${metadata.deadLetter ?? ""}:${metadata.outputs.join(",")}`;
    case "added":
      return `blumfeld.added:${metadata.parentCount}:${Math.floor(metadata.timeMs)}`;
    case "replay": {
      const { hasGroups, sending, sent } = metadata;
      const words = [
        sent && `sent:${sent}`,
        sending && `sending:${sending.end}:${sending.timestamp}`,
        hasGroups && "groups",
      ];
      return words.filter(Boolean).join(" ");
    }
    case "other":
      return metadata.text;
  }
}

/** Ignores the count note, which may follow any kind. */
export function parseCommitMetadata(metadata: Text): CommitMetadata {
  const text = splitCountNote(metadata).rest;
  if (text === "") return { kind: "none" };
  if (text === checkpointCommitMetadata) return { kind: "checkpoint" };
  const state = /^blumfeld-sql-state:(.*)$/.exec(text);
  if (state !== null) return { kind: "sqlState", hash: state[1]! };
  const log = /^topic-id=(.*)$/.exec(text);
  if (log !== null) return { kind: "topicId", topicId: log[1]! };
  const added = /^blumfeld\.added:(\d+):(\d+)$/.exec(text);
  if (added !== null) return { kind: "added", parentCount: Number(added[1]), timeMs: Number(added[2]) };
  if (text.startsWith("blumfeld-worker:")) {
    const [, deadLetter, outputs] = text.split(":");
    return { kind: "worker", deadLetter: deadLetter || null, outputs: outputs ? outputs.split(",") : [] };
  }
  const replay = /^(?:sent:(\S+) ?)?(?:sending:(\d+):(\d+) ?)?(groups)?$/.exec(text);
  if (replay === null) return { kind: "other", text };
  const [, sent, end, timestamp, groups] = replay;
  const sending = end === undefined ? undefined : { end: Number(end), timestamp: Number(timestamp) };
  return { kind: "replay", sent, sending, hasGroups: groups !== undefined };
}

/** Earlier releases ignore a further field of a worker's metadata. The next ordinary commit removes it. */
const waitNote = ":awaits-database";

/** Adds the note that a worker waits for its database. Any other metadata stays as it is. */
export function withWaitNote(metadata: Text): string {
  const { count, rest } = splitCountNote(metadata);
  return withCountNote(parseCommitMetadata(rest).kind === "worker" ? rest + waitNote : rest, count)!;
}

export const hasWaitNote = (metadata: Text): boolean => splitCountNote(metadata).rest.endsWith(waitNote);

export function isCheckpointCommit({ metadata }: { readonly metadata?: string | null }): boolean {
  return parseCommitMetadata(metadata).kind === "checkpoint";
}

/**
 * Adds the count note, which says how many partitions the topic had when the group began to read it. A higher partition
 * without an offset was added later, which a missing offset alone does not prove.
 */
export function withCountNote(metadata: string | null, count: number | null): string | null {
  if (count === null) return metadata;
  const note = `blumfeld.partitions:${count}`;
  return metadata === null ? note : `${metadata} ${note}`;
}

/** `rest` is the metadata without the note. */
export function splitCountNote(metadata: Text): { count: number | null; rest: string } {
  const text = metadata ?? "";
  const match = /(?:^| )blumfeld\.partitions:(\d+)$/.exec(text);
  return match === null ? { count: null, rest: text } : { count: Number(match[1]), rest: text.slice(0, match.index) };
}

/**
 * Whether a sink or a replay of dead letters has made this commit. Their results survive a power cut, so they would be
 * repeated if the commit did not.
 */
export function mustSurvivePowerCut(groupId: string, metadata: Text): boolean {
  return replayedTopicOf(groupId) !== null || /^(topicId|replay)$/.test(parseCommitMetadata(metadata).kind);
}

/** The dead-letter topic whose replay keeps its position in this group, judged by the name. Null for other groups. */
export function replayedTopicOf(groupId: string): string | null {
  return /^(.+?)\.replay(\.[0-9a-f]{12})?(\.of\..+)?$/.exec(groupId)?.[1] ?? null;
}

/** The committed offsets that are positions in their topics, and so have a lag. */
export function positionsAmong<Commit extends { readonly metadata?: string | null }>(
  commits: readonly Commit[],
): Commit[] {
  return commits.filter((commit) => !isCheckpointCommit(commit));
}
