// Names the history of the server to which a position belongs. After a failover or a restore, the same LSN can stand
// for other commits. Does no I/O.
import type { Position } from "@blumfeld/connect";
import { lsnText, parseLsn } from "./lsn.ts";
import { readPosition, type StoredPosition } from "./position.ts";

const offsetField = "blumfeld.history";

export interface ServerIdentity {
  readonly systemId: string;
  readonly timeline: number;
  /** A standby can change its timeline without ending our connection. */
  readonly isStandby: boolean;
}

export interface ServerHistory extends ServerIdentity {
  readonly endLsn: bigint;
  /** Where the server has left each of its former timelines. */
  readonly switchLsns: ReadonlyMap<number, bigint>;
}

/** The last commit that the slot has sent. Without a time, it only says that none has come from `lsn` on. */
export interface LastCommit {
  readonly lsn: bigint;
  readonly timeUs: bigint | null;
}

export interface History extends ServerIdentity {
  /** See `nextEpoch`. */
  readonly epoch: number;
  /** A checksum of the stream's options. With other options, a slot sends other commits. */
  readonly optionsHash: string;
  readonly lastCommit: LastCommit;
}

/** Null for an offset of Debezium or of an earlier release. */
export function readHistory(offset: Position | null): History | null {
  const text = offset?.[offsetField];
  if (text === undefined) return null;
  const parts = /^(\d+) (\d+) (primary|standby) (\d+) (\w+) (\d+) (-?\d+|null)$/.exec(String(text));
  if (parts === null) throw new TypeError(`the offset's ${offsetField} is ${text}; leave the field out`);
  const [, systemId = "", timeline, role, epoch, optionsHash = "", lsn = "", timeUs = ""] = parts;
  return {
    systemId,
    timeline: Number(timeline),
    isStandby: role === "standby",
    epoch: Number(epoch),
    optionsHash,
    lastCommit: { lsn: BigInt(lsn), timeUs: timeUs === "null" ? null : BigInt(timeUs) },
  };
}

/** The history that a run follows, as a part of its offsets. */
export class FollowedHistory {
  readonly #epoch: number;
  readonly #prefix: string;
  readonly #slotStartLsn: bigint;
  #position: Position = {};

  /** `slotStartLsn`: where the slot begins if this run has created it, and otherwise 0. */
  constructor({ epoch, isStandby, lastCommit, optionsHash, systemId, timeline }: History, slotStartLsn: bigint) {
    this.#epoch = epoch;
    this.#prefix = `${systemId} ${timeline} ${isStandby ? "standby" : "primary"} ${epoch} ${optionsHash}`;
    this.#slotStartLsn = slotStartLsn;
    this.onCommit(lastCommit.lsn, lastCommit.timeUs);
  }

  /** Call this before the first change of each transaction. */
  onCommit(lsn: bigint, timeUs: bigint | null): void {
    this.#position = { [offsetField]: `${this.#prefix} ${lsn} ${timeUs}` };
  }

  position(): Position {
    return this.#position;
  }

  /** The LSN to confirm for a stored offset. Null if there is none, or it belongs to a former log or slot. */
  confirmableLsn(offset: Position): bigint | null {
    const lsn = offset.lsn_commit;
    if (typeof lsn !== "bigint" && typeof lsn !== "number") return null;
    const epoch = readHistory(offset)?.epoch ?? 0;
    return epoch === this.#epoch && lsn >= this.#slotStartLsn ? BigInt(lsn) : null;
  }
}

/** Reads a timeline's history file, whose lines have a former timeline, the LSN of its end, and a reason. */
export function parseSwitchLsns(content: string): Map<number, bigint> {
  const lines = [...content.matchAll(/^\s*(\d+)\s+([\dA-F]+\/[\dA-F]+)/gim)];
  return new Map(lines.map(([, timeline, lsn]) => [Number(timeline), parseLsn(lsn!)]));
}

/** The LSN up to which a server must have the log, if it has all that the connector has sent. */
export function reachedLsn({ commitLsn, lsn }: StoredPosition, history: History | null = null): bigint {
  const afterCommit = history === null || history.lastCommit.timeUs === null ? 0n : history.lastCommit.lsn + 1n;
  return [commitLsn ?? 0n, afterCommit].reduce((max, each) => (each > max ? each : max), lsn);
}

/** Whether `offset` needs less of the same log than `sent` does. */
export function isBefore(offset: Position, sent: Position): boolean {
  const history = readHistory(offset);
  const sentHistory = readHistory(sent);
  if (sentHistory === null || (history?.epoch ?? 0) !== sentHistory.epoch) return false;
  const position = readPosition(offset);
  return position !== null && reachedLsn(position, history) < reachedLsn(readPosition(sent)!, sentHistory);
}

/** Whether the server is a standby that may yet receive the log up to `lsn`. */
export function isCatchingUp(lsn: bigint, history: History | null, server: ServerHistory): boolean {
  const { systemId, timeline } = history ?? server;
  return server.isStandby && systemId === server.systemId && timeline >= server.timeline && server.endLsn < lsn;
}

/** Why `lsn` is not in the server's history. Null if the server's identity does not show that. */
export function forkOf(lsn: bigint, history: History | null, server: ServerHistory): string | null {
  const { isStandby, systemId, timeline } = history ?? server;
  const read = `the connector has read up to ${lsnText(lsn)}`;
  if (systemId !== server.systemId)
    return `the server's system identifier is ${server.systemId}, and was ${systemId}, as after pg_upgrade or a restore from a dump`;
  if (timeline !== server.timeline) {
    const switchLsn = server.switchLsns.get(timeline);
    if (switchLsn === undefined)
      return `${read} on the timeline ${timeline}, which is not in the history of the server's timeline ${server.timeline}`;
    if (switchLsn < lsn && !isStandby)
      return `${read} on the timeline ${timeline}, which the server has left at ${lsnText(switchLsn)}, as after a point-in-time recovery or a failover to a standby that lagged (see synchronized_standby_slots)`;
  }
  if (server.endLsn >= lsn) return null;
  return `${read}, and the server's log ends at ${lsnText(server.endLsn)}, as after a restore or a failover`;
}
