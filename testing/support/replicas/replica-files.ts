// Compares two replicas of a partition by their files, for the simulator and for chaos runs.
import type { Disk } from "@blumfeld/core/base";
import { iterateBatches, iterateRecords, parseControlKey, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";

export interface Replica {
  readonly disk: Pick<Disk, "listDirectory" | "readFile" | "status">;
  /** The partition's folder. */
  readonly path: string;
}

/** Describes how two replicas differ; null if they do not. */
export type Comparison = (one: Replica, other: Replica) => string | null;

export const compareLogs: Comparison = (one, other) => compareBytes(logBytes(one), logBytes(other));

/** For logs whose leader has deleted the records before `startOffset`. A replica may lack those, but no others. */
export function compareLogsFrom(startOffset: number): Comparison {
  const liveBytes = (replica: Replica): Buffer => {
    const bytes = logBytes(replica);
    let at = 0;
    while (wholeSizeAt(bytes, at) > 0 && storedNextOffset(bytes, at) <= startOffset) at += wholeSizeAt(bytes, at);
    return bytes.subarray(at);
  };
  return (one, other) => compareBytes(liveBytes(one), liveBytes(other)) ?? compareEnds(one, other);
}

function compareBytes(mine: Buffer, theirs: Buffer): string | null {
  if (mine.equals(theirs)) return null;
  let at = 0;
  while (at < theirs.length && theirs[at] === mine[at]) at++;
  return `part at byte ${at} of ${mine.length} and ${theirs.length} bytes`;
}

/** For topics whose records expire, which each replica does at its own times. */
export const compareEnds: Comparison = (one, other) => {
  const mine = logBytes(one);
  const theirs = logBytes(other);
  const length = Math.min(mine.length, theirs.length);
  return mine.subarray(mine.length - length).equals(theirs.subarray(theirs.length - length)) ? null : "end differently";
};

/** For compacted topics. */
export const compareTables: Comparison = (one, other) => {
  const mine = committedTable(one);
  const theirs = committedTable(other);
  const key = [...mine.keys(), ...theirs.keys()].find((each) => mine.get(each) !== theirs.get(each));
  return key === undefined ? null : `have ${mine.get(key) ?? "nothing"} and ${theirs.get(key) ?? "nothing"} for ${key}`;
};

/** The table of a `read_committed` consumer of this replica. */
function committedTable(replica: Replica): Map<string, string> {
  const batches = [...iterateBatches(logBytes(replica))];
  // Going backwards, a producer's marker is known before the records that it ends.
  const isCommitting = new Map<unknown, boolean>();
  const committed = batches.reverse().filter((batch) => {
    if (!batch.isControl) return !batch.isTransactional || isCommitting.get(batch.producerId) === true;
    for (const { key } of iterateRecords(batch))
      isCommitting.set(batch.producerId, parseControlKey(key!)!.type === "commit");
    return false;
  });
  const table = new Map<string, string>();
  for (const batch of committed.reverse())
    for (const { key, value } of iterateRecords(batch))
      if (value === null) table.delete(String(key));
      else table.set(String(key), String(value));
  return table;
}

/** The bytes of all segments, in order. */
function logBytes({ disk, path }: Replica): Buffer {
  if (disk.status(path) === null) return Buffer.alloc(0);
  const names = disk.listDirectory(path).map(({ name }) => name);
  const segments = names.filter((name) => /^\d+\.log(\.swap)?$/.test(name)).sort();
  return Buffer.concat(segments.map((name) => disk.readFile(`${path}/${name}`)));
}
