// Reads and writes quorum-state, which holds the epoch, its leader and this node's vote as Kafka's JSON. The whole file is written and synced before
// another node hears of a vote or a new leader.

import { type Disk, type Uuid, uuidZero } from "../../base/index.ts";
import { crc32c } from "../../model/index.ts";

export const quorumStateName = "quorum-state";
/** The maximum size of a quorum-state file that is read. The file usually has some hundred bytes, and more with a list of voters. */
const quorumStateBytesMax = 64 * 1024;

export interface QuorumState {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly votedId: number;
  /** The directory id of the voter that got this node's vote. Only with kraft.version 1. */
  readonly votedDirectoryId: Uuid | null;
  /** The node ids of the voters. Only with kraft.version 0, which stores them in this file. */
  readonly voterIds: readonly number[] | null;
}

export type QuorumStateOutcome =
  | { readonly kind: "read"; readonly state: QuorumState }
  | { readonly kind: "missing" }
  | { readonly kind: "damaged"; readonly problem: string };

export function readQuorumState(disk: Disk, metadataPath: string): QuorumStateOutcome {
  const path = `${metadataPath}/${quorumStateName}`;
  if (disk.status(path) === null) return { kind: "missing" };
  return parseQuorumState(disk.readFile(path, quorumStateBytesMax));
}

export function parseQuorumState(bytes: Buffer): QuorumStateOutcome {
  let json: unknown;
  try {
    json = JSON.parse(bytes.toString("utf8"));
  } catch {
    return { kind: "damaged", problem: "it is not JSON" };
  }
  if (typeof json !== "object" || json === null) return { kind: "damaged", problem: "it is not a JSON object" };
  const fields = json as Record<string, unknown>;
  const version = fields.data_version;
  if (version !== 0 && version !== 1) return { kind: "damaged", problem: `data_version ${version} is not 0 or 1` };
  for (const name of ["leaderId", "leaderEpoch", "votedId"]) {
    if (!Number.isInteger(fields[name])) return { kind: "damaged", problem: `${name} is ${fields[name]}` };
  }
  const { crc, ...checked } = fields;
  if (crc !== undefined && crc !== crc32c(Buffer.from(JSON.stringify(checked))))
    return { kind: "damaged", problem: "its checksum is wrong" };
  const voters = Array.isArray(fields.currentVoters) ? (fields.currentVoters as { voterId: number }[]) : null;
  return {
    kind: "read",
    state: {
      leaderId: fields.leaderId as number,
      leaderEpoch: fields.leaderEpoch as number,
      votedId: fields.votedId as number,
      votedDirectoryId: typeof fields.votedDirectoryId === "string" ? (fields.votedDirectoryId as Uuid) : null,
      voterIds: voters?.map((voter) => voter.voterId) ?? null,
    },
  };
}

/**
 * Formats the file's content. With kraft.version 0 it has the format of Kafka before 3.9. With kraft.version 1 it also has the directory id of the voter that
 * got this node's vote.
 */
export function formatQuorumState(state: QuorumState, kraftVersion: number): string {
  const { leaderId, leaderEpoch, votedId } = state;
  if (kraftVersion === 0) {
    const currentVoters = (state.voterIds ?? []).map((voterId) => ({ voterId }));
    return JSON.stringify({
      clusterId: "",
      leaderId,
      leaderEpoch,
      votedId,
      appliedOffset: 0,
      currentVoters,
      data_version: 0,
    });
  }
  const votedDirectoryId = state.votedDirectoryId ?? uuidZero;
  return JSON.stringify({ leaderId, leaderEpoch, votedId, votedDirectoryId, data_version: 1 });
}

/** Adds a field with the checksum of the others. Apache Kafka and earlier releases ignore it, and drop it when they write. */
export function withChecksum(content: string): string {
  return `${content.slice(0, -1)},"crc":${crc32c(Buffer.from(content))}}`;
}

export function writeQuorumState(disk: Disk, metadataPath: string, state: QuorumState, kraftVersion: number): void {
  disk.writeFileAtomic(`${metadataPath}/${quorumStateName}`, Buffer.from(formatQuorumState(state, kraftVersion)));
}
