// Keeps the record of a group small. When an accumulator has collected many values, they move into records of their own.
import { mebibyte, sum } from "@blumfeld/core/base";
import { finish, type Work } from "../base/backlog.ts";
import type { RowKey } from "../base/keys.ts";
import type { RowOperator } from "../base/row-operator.ts";
import { type ListKind, type ListName, RankedLists } from "../state/ranked-lists.ts";
import type { StateRecord, StateTable } from "../state/state-table.ts";
import { Detached } from "../state/value-codec.ts";
import type { Accumulators, Aggregates } from "./aggregates.ts";
import { CountedSet, CountedSets } from "./counted-sets.ts";
import type { LargePart, LargeValues } from "./large-part.ts";

class LongList extends Detached implements LargePart {
  readonly #lists: RankedLists;
  readonly #name: ListName;

  constructor(lists: RankedLists, name: number, call: number, rowKey: RowKey) {
    super(name);
    this.#lists = lists;
    this.#name = { name, kind: call, rowKey };
  }

  get size(): number {
    return this.#lists.sizeOf(this.number);
  }

  get first(): unknown {
    return this.#lists.first(this.number)?.[0] ?? null;
  }

  change(value: unknown, by: number): number {
    if (by > 0) this.#lists.add(this.#name, value);
    else this.#lists.remove(this.number, value);
    return 0;
  }

  counts(): Iterable<never> {
    return [];
  }

  *remove(): Work {
    while (this.size > 0) yield this.#lists.takeFirst(this.number);
  }
}

const listKindOf = (values: LargeValues | undefined): ListKind => ({
  keyOf: (value) => values!.keyOf(value),
  isBefore: values?.kind === "list" ? (one, other) => one[1] < other[1] : (one, other) => one[1] > other[1],
});

/**
 * Records of their own make values half as fast, and save nothing until their group is encoded. So before the first
 * checkpoint or eviction, which most batch queries never reach, groups stay whole while they take only so many bytes
 * together. After that, only those are divided that are `unencodedFactor` times as large as usual.
 */
const undividedBytesMax = 8 * mebibyte;
const unencodedFactor = 64;

function partOf(accumulator: unknown): Detached | null {
  const part = Array.isArray(accumulator) ? accumulator[1] : null;
  return part instanceof Detached ? part : null;
}

/** Make this after the operator's other tables, because it adds its own. `rowKey` is always the key of the group's rows. */
export class LargeParts {
  readonly #owner: RowOperator;
  readonly #groups: Pick<StateTable<StateRecord>, "gauge" | "wasEncoded">;
  readonly #aggregates: Aggregates;
  readonly #values: readonly (LargeValues | undefined)[];
  /** The indexes of the calls that can have a large part. */
  readonly #calls: readonly number[];
  readonly #sets: CountedSets | undefined;
  readonly #lists: RankedLists | undefined;
  #hasDivided = false;
  /** Whether any part was made or decoded. */
  #hasOpened = false;

  /** `merges`: whether the operator merges accumulators, which is not possible with a large part if the order of the values matters. */
  constructor(owner: RowOperator, aggregates: Aggregates, { merges }: { readonly merges: boolean }) {
    this.#owner = owner;
    // The first table has the watermark.
    this.#groups = owner.tables[1]!;
    this.#aggregates = aggregates;
    this.#values = aggregates.calls.map(({ aggregation: { large } }) =>
      merges && large?.merge === undefined ? undefined : large,
    );
    this.#calls = this.#values.flatMap((values, call) => (values === undefined ? [] : [call]));
    if (this.#calls.length === 0) return;
    this.#sets = new CountedSets(owner, this.#values);
    this.#lists = new RankedLists(owner, this.#values.map(listKindOf));
  }

  /** Whether any accumulator has a large set. */
  get hasSets(): boolean {
    return this.#sets?.isEmpty === false;
  }

  /** How many values the large parts of a group have. */
  sizeOf(accumulators: Accumulators): number {
    return sum(this.#calls, (call) => (partOf(accumulators[call]) as LargePart | null)?.size ?? 0);
  }

  /** Call this for accumulators that were decoded. */
  attach(accumulators: Accumulators, rowKey: () => RowKey): void {
    for (const call of this.#calls) {
      const part = partOf(accumulators[call]);
      if (part !== null) (accumulators[call] as unknown[])[1] = this.#open(part.number, call, rowKey());
    }
  }

  /**
   * Call this after each change of a group. If it returns work, the group must not change again before that is done.
   * With `rowCount`, the number of the group's rows, most calls skip the measuring, which costs a tenth of a row's time.
   */
  adjust(accumulators: Accumulators, rowKey: RowKey, rowCount = 0): Work | null {
    if (this.#calls.length === 0) return null;
    const isDue = rowCount % Math.ceil(this.#owner.inlineCountMax / 8) === 0;
    if (!isDue && !this.#hasPart(accumulators)) return null;
    const { gauge, wasEncoded } = this.#groups;
    if (!wasEncoded && !this.#hasDivided && gauge.heapBytes <= undividedBytesMax) return null;
    const countMax = this.#owner.inlineCountMax * (wasEncoded ? 1 : unencodedFactor);
    let detached: [part: LargePart, values: Iterator<readonly [unknown, number]>][] | null = null;
    for (let at = 0; at < this.#calls.length; at++) {
      const call = this.#calls[at]!;
      const values = this.#values[call]!;
      const known = partOf(accumulators[call]) as CountedSet | LongList | null;
      if (known?.size === 0) {
        // After a restart, a new part could get the number of an empty one.
        finish(this.#remove(known));
        accumulators[call] = this.#aggregates.calls[call]!.aggregation.create();
      } else if (known === null && values.sizeOf(accumulators[call]) > countMax) {
        const part = this.#open(values.kind === "set" ? this.#sets!.freeNumber : this.#lists!.freeName, call, rowKey);
        const [accumulator, counts] = values.detach(accumulators[call], part);
        accumulators[call] = accumulator;
        const rest = counts[Symbol.iterator]();
        part.change(...(rest.next().value as [unknown, number]));
        this.#hasDivided = true;
        detached ??= [];
        detached.push([part, rest]);
      }
    }
    return detached === null ? null : fill(detached);
  }

  /** Like `Aggregates.merge`, for accumulators that may have large sets. */
  *merge(accumulators: Accumulators, other: Accumulators, rowKey: RowKey): Work {
    for (const [call, { aggregation }] of this.#aggregates.calls.entries()) {
      const set = this.#values[call] === undefined ? null : (partOf(other[call]) as CountedSet | null);
      if (set === null) accumulators[call] = aggregation.merge(accumulators[call], other[call]);
      else
        for (const [value, count] of set.counts()) {
          accumulators[call] = this.#values[call]!.merge!(accumulators[call], value, count);
          yield* this.adjust(accumulators, rowKey) ?? [null];
        }
    }
    yield* this.adjust(accumulators, rowKey) ?? [];
  }

  /** Call this when a group is removed. Null: there is nothing to do. */
  release(accumulators: Accumulators): Work | null {
    if (this.#calls.length === 0) return null;
    const parts = this.#calls.flatMap((call) => partOf(accumulators[call]) ?? []);
    return parts.length === 0 ? null : this.#removeAll(parts as (CountedSet | LongList)[]);
  }

  /** Removes the sets of all groups. Call this at the end of the input. */
  clear(): void {
    this.#sets?.clear();
  }

  #hasPart(accumulators: Accumulators): boolean {
    return this.#hasOpened && this.#calls.some((call) => partOf(accumulators[call]) !== null);
  }

  *#removeAll(parts: readonly (CountedSet | LongList)[]): Work {
    for (const part of parts) yield* this.#remove(part);
  }

  #remove(part: CountedSet | LongList): Work {
    return part instanceof CountedSet ? this.#sets!.remove(part) : part.remove();
  }

  #open(number: number, call: number, rowKey: RowKey): LargePart {
    this.#hasOpened = true;
    const isSet = this.#values[call]!.kind === "set";
    return isSet ? this.#sets!.open(number, call, rowKey) : new LongList(this.#lists!, number, call, rowKey);
  }
}

/** A group that an earlier release has stored may have millions of values. */
function* fill(detached: readonly (readonly [LargePart, Iterator<readonly [unknown, number]>])[]): Work {
  for (const [part, rest] of detached)
    for (let next = rest.next(); next.done !== true; next = rest.next()) yield part.change(...next.value);
}
