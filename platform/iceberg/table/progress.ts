// A writer's offsets in the table. They are committed with the rows, so the table alone says what it has.
//
// Each commit stores them twice: in its snapshot's summary, which a rollback takes back, and in the table's properties,
// which outlast the snapshot's expiry. Marks are further state of the writer that is stored in the same way, and starts
// are the offsets at which it first read each partition.
import {
  historyOf,
  marksPrefix,
  offsetsPrefix,
  type Properties,
  type Snapshot,
  sequenceOf,
  type TableMetadata,
  TableProblem,
} from "../format/index.ts";

/** The next offset of each input. An input's name ends with a slash and its number, such as `orders/TOPIC_ID/0`. */
export type Offsets = ReadonlyMap<string, number>;

export interface Progress {
  readonly offsets: Offsets;
  /** Where the writer began in each input. A rollback to before an input's first commit goes back to there. */
  readonly starts: Offsets;
  readonly marks: Marks;
}

/** What else the writer remembers of its records, as JSON by a name of its choice. A rollback takes it back too. */
export type Marks = Readonly<Record<string, unknown>>;

/**
 * Writes offsets as JSON. Every snapshot has this text, so to keep it short, the inputs of one topic are grouped under
 * their common name.
 */
function offsetsText(offsets: Offsets): string {
  const groups = new Map<string, Record<string, number>>();
  for (const [input, offset] of offsets) {
    const cut = input.lastIndexOf("/");
    const group = groups.get(input.slice(0, cut)) ?? {};
    group[input.slice(cut + 1)] = offset;
    groups.set(input.slice(0, cut), group);
  }
  return JSON.stringify(Object.fromEntries(groups));
}

/** The reverse of `offsetsText`. */
export function readOffsets(text = "{}"): [string, number][] {
  return Object.entries(JSON.parse(text) as Record<string, Record<string, number>>).flatMap(([name, group]) =>
    Object.entries(group).map(([number, offset]): [string, number] => [`${name}/${number}`, offset]),
  );
}

const commitsPrefix = "blumfeld.commits.";

/**
 * Whether a writer of ours has made the table's first snapshot. A writer's property `commits` is `FIRST-LAST`, the
 * sequence numbers of its first and last commit, and then begins with `1-`.
 */
export const beganWithWriter = (properties: Properties): boolean =>
  Object.entries(properties).some(([name, value]) => name.startsWith(commitsPrefix) && value.startsWith("1-"));

/** The names of the table properties that have a writer's progress on a branch. */
function propertyNames(branch: string, writer: string) {
  const name = branch === "main" ? writer : `${writer}@${branch}`;
  return {
    offsets: offsetsPrefix + name,
    marks: marksPrefix + name,
    starts: `blumfeld.starts.${name}`,
    undone: `blumfeld.undone.${name}`,
    commits: `${commitsPrefix}${name}`,
  };
}

/** The sequence numbers of the writer's first and last commit. Null if it has made none. */
function commitsOf({ properties }: TableMetadata, branch: string, writer: string): readonly number[] | null {
  return properties[propertyNames(branch, writer).commits]?.split("-").map(Number) ?? null;
}

/**
 * Whether the search for the writer's offsets, which walks back through a branch's history, can end at this snapshot:
 * it has the offsets, it has no parent, or it is not later than the writer's first commit.
 */
export function decidesProgress(snapshot: Snapshot, metadata: TableMetadata, branch: string, writer: string): boolean {
  return (
    snapshot.summary?.[offsetsPrefix + writer] !== undefined ||
    (snapshot["parent-snapshot-id"] ?? null) === null ||
    sequenceOf(snapshot) <= (commitsOf(metadata, branch, writer)?.[0] ?? Number.POSITIVE_INFINITY)
  );
}

/**
 * Tells what has become of a writer's commits if none of them is in a branch's history. `oldest` is the oldest known
 * snapshot of that history, and `commits` has the sequence numbers of the writer's first and last commit.
 */
function fateOfCommits(
  oldest: Snapshot | undefined,
  commits: readonly number[] | null,
): "expired" | "undone" | "unknown" {
  const [firstCommit = 0, lastCommit = 0] = commits ?? [];
  // The known history begins at or after the last commit, so that commit has merely expired.
  if (sequenceOf(oldest) >= lastCommit) return "expired";
  // Otherwise a rollback has undone the last commit. If the history reaches back to the first commit, or to the table's
  // beginning, any commit that was not undone would be in it.
  const isHistoryComplete = (oldest?.["parent-snapshot-id"] ?? null) === null;
  if (sequenceOf(oldest) <= firstCommit || isHistoryComplete) return "undone";
  // The expired part of the history may have had commits that still count.
  return "unknown";
}

/**
 * Finds the writer's offsets in the newest snapshot of the branch that has them or, if that has expired, in the table's
 * properties. `expired` is an ancestor that the current metadata no longer lists, and that `expiredAncestor` has read
 * from an earlier metadata file. Throws a TableProblem if the table was rolled back to a point whose offsets can no
 * longer be found.
 */
export function progressOf(metadata: TableMetadata, branch: string, writer: string, expired?: Snapshot): Progress {
  const { properties } = metadata;
  const names = propertyNames(branch, writer);
  const hasOffsets = ({ summary }: Snapshot): boolean => summary?.[offsetsPrefix + writer] !== undefined;
  const history = [...historyOf(metadata, branch, hasOffsets), ...(expired ? [expired] : [])];
  const { summary } = history.find(hasOffsets) ?? {};
  let text = summary?.[offsetsPrefix + writer];
  let marks = summary?.[marksPrefix + writer];
  if (text === undefined) {
    const fate = fateOfCommits(history.at(-1), commitsOf(metadata, branch, writer));
    if (fate === "unknown")
      throw new TableProblem(
        `the table was rolled back to a snapshot whose offsets of ${writer} have expired; roll it forward, or correct the table property ${names.offsets} and remove ${names.commits}`,
      );
    // The properties have the offsets of the last commit, so they count only if no rollback has undone it.
    if (fate === "expired") {
      text = properties[names.offsets];
      marks = properties[names.marks];
    }
  }
  const starts = new Map(readOffsets(properties[names.starts]));
  return { starts, offsets: new Map([...starts, ...readOffsets(text)]), marks: JSON.parse(marks ?? "{}") };
}

/** The offsets that the writer had reached before a rollback, for the inputs in which `offsets` are still behind them. */
export function undoneOffsets(
  { properties }: TableMetadata,
  branch: string,
  writer: string,
  offsets: Offsets,
): Offsets {
  const names = propertyNames(branch, writer);
  const reached = [...readOffsets(properties[names.offsets]), ...readOffsets(properties[names.undone])];
  return new Map(reached.filter(([input, offset]) => (offsets.get(input) ?? offset) < offset));
}

/**
 * What the next commit has to store of the progress: in its snapshot's summary, and in the table's properties, which
 * outlast the snapshot. The property `commits` has the sequence numbers of the writer's first and last commit, which
 * later tell an expiry from a rollback.
 */
export function progressEntries(
  metadata: TableMetadata,
  branch: string,
  writer: string,
  { marks, offsets, starts }: Progress,
): { summary: Properties; properties: Properties } {
  const names = propertyNames(branch, writer);
  const sequence = metadata["last-sequence-number"] + 1;
  const text = offsetsText(offsets);
  const marksText = JSON.stringify(marks);
  const firstSequence = metadata.properties[names.commits]?.split("-")[0] ?? sequence;
  // Empty marks are stored only to replace earlier ones.
  const hasMarks = marksText !== "{}" || names.marks in metadata.properties;
  // A writer that stops while it catches up must still find the rollback when it starts again.
  const undone = undoneOffsets(metadata, branch, writer, offsets);
  const hasUndone = undone.size > 0 || names.undone in metadata.properties;
  return {
    summary: { [offsetsPrefix + writer]: text, ...(hasMarks && { [marksPrefix + writer]: marksText }) },
    properties: {
      ...(hasMarks && { [names.marks]: marksText }),
      ...(hasUndone && { [names.undone]: offsetsText(undone) }),
      [names.offsets]: text,
      [names.starts]: offsetsText(starts),
      [names.commits]: `${firstSequence}-${sequence}`,
    },
  };
}
