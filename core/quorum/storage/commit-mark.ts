// Reads and writes quorum-committed, in which a node remembers what it knew to be committed. Apache Kafka and earlier
// releases ignore the file. What it says stays true while they use the folder.
import { type Disk, mebibyte } from "../../base/index.ts";
import { crc32c } from "../../model/index.ts";
import { Lineage } from "../base/lineage.ts";

export const commitMarkName = "quorum-committed";

export interface CommitMark {
  readonly lineage: Lineage;
  /** The committed records before this offset were on this disk, so no crash explains their absence. */
  readonly storedEnd: number;
  /** quorum-state had at least this epoch. */
  readonly epoch: number;
  /** The other voters; null if this node was the only one. */
  readonly peerIds: readonly number[] | null;
  /** Whether this node has lost records or a vote, and has not caught up with a leader since. */
  readonly isIncomplete: boolean;
}

/** A line of JSON, and a line with its checksum. */
export function formatCommitMark(mark: CommitMark): Buffer {
  const json = JSON.stringify({ ...mark, lineage: mark.lineage.encode().toString("base64") });
  return Buffer.from(`${json}\n${crc32c(Buffer.from(json))}\n`);
}

export function readCommitMark(disk: Disk, folder: string): CommitMark | "missing" | "damaged" {
  const path = `${folder}/${commitMarkName}`;
  if (disk.status(path) === null) return "missing";
  const [json = "", crc] = disk.readFile(path, mebibyte).toString().split("\n");
  if (crc !== String(crc32c(Buffer.from(json)))) return "damaged";
  const fields = JSON.parse(json) as Omit<CommitMark, "lineage"> & { readonly lineage: string };
  return { ...fields, lineage: Lineage.decode(Buffer.from(fields.lineage, "base64")) };
}

export function writeCommitMark(disk: Disk, folder: string, mark: CommitMark): void {
  disk.writeFileAtomic(`${folder}/${commitMarkName}`, formatCommitMark(mark));
}
