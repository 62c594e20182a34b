// Which partitions the planner has to leave alone: those that move, that have just moved, or that an operator has placed.
import { addedBy, type ClusterPicture, isSameList, type PartitionPicture, partitionName } from "@blumfeld/core/balance";
import { groupByTopic } from "@blumfeld/core/base";
import { type StateRecord, stateRecord } from "../state/index.ts";
import type { Mover } from "./mover.ts";
import type { TermParts } from "./parts.ts";

export class Rests {
  readonly #parts: TermParts;
  readonly #mover: Mover;
  #last: ClusterPicture | null = null;
  /** When the last two pictures were taken. Only a move that has ended since explains a change. */
  #takenAtMs: readonly [earlier: number, last: number] = [0, 0];

  constructor(parts: TermParts, mover: Mover) {
    this.#parts = parts;
    this.#mover = mover;
  }

  /** Stores what has changed since the last picture, and returns this one with each partition's freedom. */
  async mark(picture: ClusterPicture, restMs: number): Promise<ClusterPicture> {
    const { clock, state, write } = this.#parts;
    const last = this.#last ?? picture;
    const sinceMs = clock.wallMs();
    // A new broker needs its share of the partitions that have just moved, too.
    const hasJoined = takersOf(picture).some((id) => !takersOf(last).includes(id));
    const records: StateRecord[] = [];
    for (const [name, rest] of state.rest)
      if (sinceMs - rest.sinceMs >= restMs || (hasJoined && !rest.isOperators))
        records.push(stateRecord("rest", name, null));
    const earlier = groupByTopic(last.partitions);
    for (const one of picture.partitions) {
      const was = earlier.get(one.topic)?.[one.partition] ?? one;
      const hasChanged =
        !isSameList(was.replicas, one.replicas) || (was.freedom === "moving" && one.freedom !== "moving");
      if (hasChanged && !this.#isOwn(one))
        records.push(stateRecord("rest", partitionName(one), { sinceMs, isOperators: true }));
    }
    await write(records);
    this.#last = picture;
    this.#takenAtMs = [this.#takenAtMs[1], clock.monotonicMs()];
    if (state.rest.size + state.move.size + this.#mover.recent.size === 0) return picture;
    return { brokers: picture.brokers, partitions: picture.partitions.map((one) => this.#marked(one)) };
  }

  #isOwn(one: PartitionPicture): boolean {
    const name = partitionName(one);
    if (this.#parts.state.move.has(name)) return true;
    const recent = this.#mover.recent.get(name);
    if (recent === undefined || recent.atMs < this.#takenAtMs[0]) return false;
    const { from, replicas } = recent.move;
    // A broker whose metadata is behind still lists the old and the new replicas together.
    const during = [...new Set([...replicas, ...from])];
    const undone = recent.verdict.kind === "done" ? [] : [from, during.filter((id) => from.includes(id))];
    return [replicas, during, ...undone].some((list) => isSameList(one.replicas, list));
  }

  #marked(one: PartitionPicture): PartitionPicture {
    const name = partitionName(one);
    const { move, rest } = this.#parts.state;
    const intention = move.get(name);
    if (intention !== undefined)
      return one.freedom === "moving" ? one : { ...one, replicas: intention.replicas, paths: [], freedom: "moving" };
    const recent = this.#mover.recent.get(name);
    const avoided = recent?.verdict.kind === "failed" ? addedBy(recent.move) : one.avoided;
    const resting = one.freedom === "free" ? rest.get(name) : undefined;
    if (resting === undefined) return avoided === one.avoided ? one : { ...one, avoided };
    return { ...one, avoided, freedom: resting.isOperators ? "excluded" : "resting" };
  }
}

function takersOf({ brokers }: ClusterPicture): number[] {
  return brokers.filter(({ isDraining }) => !isDraining).map(({ nodeId }) => nodeId);
}
