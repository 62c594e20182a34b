// Keeps each key's order in a topic that has got more partitions: the records of an added partition are delivered only
// after what the earlier partitions, its parents, had before them. docs/internals/design/partitions.md has the reasons.
import type { Admin, Consumer, TopicPartitionInput } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { type GrowthMark, growthOf, growthSetting, parseGrowths, producerSwitchMsMax } from "@blumfeld/core/model";
import type { ConnectorHost, SourceOutput } from "../connector.ts";
import { splitName } from "./split-places.ts";

export type Growths = ReadonlyMap<string, readonly GrowthMark[]>;

/** The recorded growths of the topics of these partitions. A cluster without the setting has none. */
export async function growthsOf(admin: Admin, partitions: readonly TopicPartitionInput[]): Promise<Growths> {
  const topics = [...new Set(partitions.flatMap(({ partition, topic }) => (partition > 0 ? topic : [])))];
  if (topics.length === 0) return new Map();
  const resources = topics.map((name) => ({ type: "topic" as const, name }));
  const described = await admin.describeConfigs(resources, { keys: [growthSetting] });
  const textOf = (at: number) => described[at]!.entries.find(({ name }) => name === growthSetting)?.value ?? "";
  return new Map(topics.map((topic, at) => [topic, parseGrowths(textOf(at)) ?? []]));
}

export interface GrowthOrderOptions {
  readonly consumer: Pick<Consumer, "assignment" | "endOffsets" | "positions">;
  readonly host: Pick<ConnectorHost, "now" | "timers">;
  readonly notes: SourceOutput["notes"];
  readonly signal: AbortSignal;
  /** Where a table with an end stops in a split. Undefined if the table has no end. */
  readonly endOf: (split: string) => number | undefined;
  /** The batch that is on its way to the job. The consumer's position is past it already. */
  readonly delivering: () => (TopicPartitionInput & { readonly firstOffset: number }) | null;
  readonly isStopped: (place: TopicPartitionInput) => boolean;
  /** Is called when a partition begins or ceases to wait. */
  readonly onChange: () => void;
  readonly onError: (error: unknown) => void;
}

const checkMs = 50;

export class GrowthOrder {
  readonly #options: GrowthOrderOptions;
  readonly #growths = new Map<string, readonly GrowthMark[]>();
  /** For each added split, the offset up to which its parents are done. */
  readonly #limits = new Map<string, number>();
  /** The splits that wait, each with those of its parents. */
  readonly #waiting = new Map<string, ReadonlySet<string>>();

  constructor(options: GrowthOrderOptions) {
    this.#options = options;
  }

  /** Of two growths from the same number of partitions, the one that was learnt first counts. */
  learn(growths: Growths): void {
    for (const [topic, marks] of growths) {
      const known = this.#growths.get(topic) ?? [];
      const added = marks.filter((mark) => !known.some(({ parentCount }) => parentCount === mark.parentCount));
      const all = [...known, ...added].sort((one, other) => one.parentCount - other.parentCount);
      if (all.length > 0) this.#growths.set(topic, all);
    }
  }

  /**
   * Call this for each partition that a run opens. `parentCount` is set for one that has appeared since the job began,
   * whichever tool has added it. The checkpoints remember that.
   */
  onOpened(place: TopicPartitionInput, parentCount: number | null): void {
    const { host, notes } = this.#options;
    const countNote = `parents/${splitName(place)}`;
    const timeNote = `added/${splitName(place)}`;
    const mark = { parentCount: notes?.get(countNote) ?? parentCount ?? 0, timeMs: notes?.get(timeNote) ?? host.now() };
    if (mark.parentCount === 0) return;
    notes?.set(countNote, mark.parentCount);
    notes?.set(timeNote, mark.timeMs);
    this.learn(new Map([[place.topic, [mark]]]));
  }

  /** The offset from which the partition's records have to wait. */
  limitOf(place: TopicPartitionInput): number {
    if (this.#growthOf(place) === undefined) return Number.POSITIVE_INFINITY;
    const split = splitName(place);
    return this.#limits.get(split) ?? (this.#options.notes?.get(noteOf(split)) ? Number.POSITIVE_INFINITY : 0);
  }

  isWaiting(split: string): boolean {
    return this.#waiting.has(split);
  }

  /** Whether another split waits for this one, which therefore must not be held back. */
  isAwaited(split: string): boolean {
    return [...this.#waiting.values()].some((parents) => parents.has(split));
  }

  /** Raises the partition's limit when its parents allow that. Call this when it has records at its limit. */
  wait({ partition, topic }: TopicPartitionInput): void {
    const { consumer, onChange, onError, signal } = this.#options;
    const child = { topic, partition };
    const split = splitName(child);
    if (this.#waiting.has(split)) return;
    const growth = this.#growthOf(child)!;
    const parents = consumer.assignment().filter((each) => each.topic === topic && each.partition < growth.parentCount);
    this.#waiting.set(split, new Set(parents.map(splitName)));
    onChange();
    this.#raiseLimit(child, parents, growth)
      .then(() => {
        this.#waiting.delete(split);
        if (!signal.aborted) onChange();
      })
      .catch((error: unknown) => void (signal.aborted || onError(error)));
  }

  #growthOf({ partition, topic }: TopicPartitionInput): GrowthMark | undefined {
    return this.#growths.size === 0 ? undefined : growthOf(this.#growths.get(topic) ?? [], partition);
  }

  async #raiseLimit(child: TopicPartitionInput, parents: readonly TopicPartitionInput[], growth: GrowthMark) {
    const { consumer, endOf, host, delivering, isStopped, notes, signal } = this.#options;
    const split = splitName(child);
    const isLast = endOf(split) !== undefined || host.now() >= growth.timeMs + producerSwitchMsMax;
    const endsOf = (places: readonly TopicPartitionInput[]) =>
      consumer.endOffsets(places, { isReadCommitted: false, signal });
    const limit = isLast ? Number.POSITIVE_INFINITY : (await endsOf([child]))[0]!.offset;
    // These are looked up second, so that they include the predecessors of every record below the limit.
    let ends = parents.length === 0 ? [] : await endsOf(parents);
    while (ends.length > 0) {
      // After a timer, a batch that the consumer has handed out is known to `delivering`.
      await sleep(host.timers, checkMs, signal);
      signal.throwIfAborted();
      const positions = new Map(consumer.positions().map((each) => [splitName(each), each.offset]));
      const batch = delivering();
      if (batch !== null) positions.set(splitName(batch), batch.firstOffset);
      ends = ends.filter((end) => {
        const parent = splitName(end);
        const isBehind = (positions.get(parent) ?? -1) < Math.min(end.offset, endOf(parent) ?? end.offset);
        return isBehind && !isStopped(end);
      });
    }
    this.#limits.set(split, limit);
    if (isLast) notes?.set(noteOf(split), 1);
  }
}

/** A checkpoint notes the splits that will never have to wait again. */
const noteOf = (split: string): string => `ordered/${split}`;
