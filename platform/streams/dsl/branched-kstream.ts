// The branches of a stream that `split` divides.

import { awaiting } from "../calls/awaiting.ts";
import type { Calls } from "../calls/calls.ts";
import { TopologyError } from "../errors.ts";
import { checkedName } from "../names.ts";
import { PassThrough, type RecordFunction, SplitRecords } from "../operators/index.ts";
import { checkOptions } from "../option-checks.ts";
import type { Plan, PlanNode } from "../plan/plan.ts";
import { StreamProcessor } from "../plan/streams.ts";
import type { KStream } from "./kstream.ts";

/** The options of a branch: its name, and a function that is called with the branch's stream. */
export interface Branched<K, V> {
  /** The last part of the branch's name; the name of the split comes before it. Default: the branch's number, counted from 1, or 0 for the default branch. */
  readonly name?: string;
  /**
   * Called with the branch as soon as it is added. The stream that the function returns takes the place of the branch in the map that `defaultBranch` or
   * `noDefaultBranch` returns.
   */
  withFunction?(branch: KStream<K, V>): KStream<K, V>;
  /** Called with the branch as soon as it is added. The map that `defaultBranch` or `noDefaultBranch` returns then leaves out this branch. */
  withConsumer?(branch: KStream<K, V>): void;
}

/** A stream that is being divided. Each record goes to the first branch whose predicate is true. */
export class BranchedKStream<K, V> {
  readonly #plan: Plan;
  readonly #name: string;
  readonly #node: PlanNode;
  readonly #streamOf: (node: PlanNode) => KStream<K, V>;
  readonly #predicates: RecordFunction<boolean>[] = [];
  readonly #branches = new Map<string, KStream<K, V>>();
  #hasDefault = false;

  /** @internal */
  constructor(plan: Plan, parent: PlanNode, name: string, streamOf: (node: PlanNode) => KStream<K, V>) {
    this.#plan = plan;
    this.#name = name;
    this.#streamOf = streamOf;
    const predicates = this.#predicates;
    const create = (calls: Calls) =>
      new SplitRecords(predicates.map((each) => calls.of(each, "the predicate of a branch")));
    this.#node = plan.add(new StreamProcessor(name, [parent], (task) => awaiting(task, create)));
  }

  /** Adds a branch for the records for which the predicate is true, and which no branch before it has taken. */
  branch(predicate: (key: K, value: V) => unknown, options: Branched<K, V> = {}): this {
    this.#predicates.push(predicate as RecordFunction<boolean>);
    this.#add(options, this.#predicates.length);
    return this;
  }

  /** Adds a branch for the records that no other branch has taken, and returns the branches by their names. */
  defaultBranch(options: Branched<K, V> = {}): ReadonlyMap<string, KStream<K, V>> {
    this.#add(options, 0);
    return this.#branches;
  }

  /** Leaves out the records that no branch has taken, and returns the branches by their names. */
  noDefaultBranch(): ReadonlyMap<string, KStream<K, V>> {
    return this.#branches;
  }

  #add(options: Branched<K, V>, index: number): void {
    checkOptions("a branch", options, ["name", "withFunction", "withConsumer"]);
    const { name, withConsumer, withFunction } = options;
    if (this.#hasDefault) throw new TopologyError(`${this.#name} has its default branch, which must be the last`);
    this.#hasDefault = index === 0;
    const fullName = checkedName(`${this.#name}${name ?? index}`);
    this.#plan.newName(fullName);
    const node = this.#plan.add(new StreamProcessor(fullName, [this.#node], () => new PassThrough()));
    const branch = this.#streamOf(node);
    if (withConsumer !== undefined) withConsumer(branch);
    else this.#branches.set(fullName, withFunction === undefined ? branch : withFunction(branch));
  }
}
