// The invariants of a quorum, checked after every event. Each epoch has one leader. Epochs and high watermarks never go back. Batches with the same offset and
// epoch are equal on all nodes. A record that one node has seen committed is committed at that offset on every node, and every later leader has it.
// Acknowledged records are never lost.
import type { MetadataRecord } from "@blumfeld/core/protocol";
import type { CommittedBatch, SnapshotId } from "@blumfeld/core/quorum";
import { InvariantBroken } from "../world.ts";

function broken(what: string): never {
  throw new InvariantBroken(what);
}

interface CommittedRecord {
  readonly epoch: number;
  readonly text: string;
}

/**
 * The checker compares each node's state at an offset with the expected state: the one that results from all committed records before that offset. It stores
 * the expected state only at about one in this many offsets. For the offsets between, it replays the records since the last stored state.
 */
const statesEvery = 64;

export class QuorumChecker {
  readonly leaders = new Map<number, number>();
  /** The committed records by offset. `text` is `name=value` for a ConfigRecord, and the record's type for any other record. */
  private readonly committed = new Map<number, CommittedRecord>();
  private readonly batches = new Map<number, Map<number, number>>();
  private readonly states: { readonly offset: number; readonly state: ReadonlyMap<string, string> }[] = [
    { offset: 0, state: new Map() },
  ];
  /** The offset after the last record that any node has reported as committed. */
  committedEnd = 0;
  acknowledgedEnd = 0;
  acknowledgedCount = 0;

  onRole(nodeId: number, epoch: number, isLeader: boolean): void {
    if (!isLeader) return;
    const known = this.leaders.get(epoch);
    if (known !== undefined && known !== nodeId) broken(`nodes ${known} and ${nodeId} both lead epoch ${epoch}`);
    this.leaders.set(epoch, nodeId);
  }

  /** Call this when a node has appended a batch, as leader or as follower. */
  onAppend(nodeId: number, baseOffset: number, epoch: number, crc: number): void {
    let byEpoch = this.batches.get(baseOffset);
    if (byEpoch === undefined) {
      byEpoch = new Map();
      this.batches.set(baseOffset, byEpoch);
    }
    const known = byEpoch.get(epoch);
    if (known !== undefined && known !== crc) {
      broken(`node ${nodeId} has another batch at offset ${baseOffset} of epoch ${epoch} than a node before it`);
    }
    byEpoch.set(epoch, crc);
  }

  onCommit(nodeId: number, batches: readonly CommittedBatch[]): void {
    for (const { baseOffset, epoch, lastOffset, records } of batches) {
      records.forEach((record, index) => {
        this.onRecord(nodeId, baseOffset + index, { epoch, text: formatRecord(record) });
      });
      this.committedEnd = Math.max(this.committedEnd, lastOffset + 1);
    }
  }

  private onRecord(nodeId: number, offset: number, record: CommittedRecord): void {
    const known = this.committed.get(offset);
    if (known === undefined) this.committed.set(offset, record);
    else if (known.epoch !== record.epoch || known.text !== record.text) {
      broken(
        `node ${nodeId} has committed ${record.text} (epoch ${record.epoch}) at offset ${offset}, where ${known.text} (epoch ${known.epoch}) was committed`,
      );
    }
  }

  /** Call this with the high watermark of any node: the records below the highest one are committed. */
  onHighWatermark(highWatermark: number): void {
    this.committedEnd = Math.max(this.committedEnd, highWatermark);
  }

  onAcknowledged(firstOffset: number, texts: readonly string[]): void {
    texts.forEach((text, index) => {
      const known = this.committed.get(firstOffset + index);
      if (known === undefined) broken(`offset ${firstOffset + index} was acknowledged, and no node has it committed`);
      if (known.text !== text)
        broken(`offset ${firstOffset + index} was acknowledged as ${text}, and ${known.text} is committed there`);
    });
    this.acknowledgedEnd = Math.max(this.acknowledgedEnd, firstOffset + texts.length);
    this.acknowledgedCount += texts.length;
  }

  /** The state of a node that has applied all committed records before `offset`. */
  stateAt(offset: number): ReadonlyMap<string, string> {
    const base = this.states.findLast((each) => each.offset <= offset)!;
    const state = new Map(base.state);
    for (let at = base.offset; at < offset; at++) {
      const record = this.committed.get(at);
      if (record !== undefined) apply(state, record.text);
    }
    if (offset - base.offset >= statesEvery && base === this.states.at(-1) && offset <= this.committedEnd) {
      this.states.push({ offset, state });
    }
    return state;
  }

  onSnapshot(nodeId: number, id: SnapshotId, texts: readonly string[]): Map<string, string> {
    const state = new Map<string, string>();
    for (const text of texts) apply(state, text);
    if (id.endOffset > this.committedEnd) broken(`node ${nodeId} has a snapshot of more than is committed`);
    if (id.endOffset > 0) this.sameState(nodeId, id.endOffset, state);
    return state;
  }

  sameState(nodeId: number, offset: number, state: ReadonlyMap<string, string>): void {
    const expected = this.stateAt(offset);
    const isSame = expected.size === state.size && [...expected].every(([key, value]) => state.get(key) === value);
    if (!isSame) broken(`node ${nodeId} has another state at offset ${offset} than the log makes`);
  }

  /** Checks leader completeness: a new leader has all records that were committed before its epoch, with the epochs in which they were committed. */
  onNewLeader(
    nodeId: number,
    epoch: number,
    logEnd: number,
    epochAt: (offset: number) => number,
    logStart: number,
  ): void {
    // A node may learn of its election so late that a later epoch already has a leader. That leader may have committed records that this node's log lacks. So
    // this node's log is not checked.
    for (const other of this.leaders.keys()) if (other > epoch) return;
    if (logEnd < this.committedEnd) {
      broken(`node ${nodeId} leads with a log up to ${logEnd}; all before ${this.committedEnd} is committed`);
    }
    for (let offset = this.committedEnd - 1; offset >= Math.max(logStart, this.committedEnd - statesEvery); offset--) {
      const known = this.committed.get(offset);
      if (known !== undefined && epochAt(offset) !== known.epoch) {
        broken(
          `node ${nodeId} leads with epoch ${epochAt(offset)} at offset ${offset}, which epoch ${known.epoch} committed`,
        );
      }
    }
  }
}

export function formatRecord(record: MetadataRecord): string {
  return record.type === "ConfigRecord" ? `${record.value.name}=${record.value.value}` : record.type;
}

export function apply(state: Map<string, string>, text: string): void {
  const at = text.indexOf("=");
  if (at > 0) state.set(text.slice(0, at), text.slice(at + 1));
}
