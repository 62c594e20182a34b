// What the programs of a run have seen and done, and the checker that compares it with the records in the cluster.
import type { CommittedOffset, Message } from "@blumfeld/client";
import { decodeValue, type FoundRecord } from "../cluster/load/load.ts";
import { InvariantBroken, type SimWorld } from "../world.ts";
import type { Plan } from "./plan.ts";

interface Processing {
  /** When the message was processed for the first time, in the order of all steps of the history. */
  readonly step: number;
  count: number;
}

const nameOf = ({ offset, partition }: Pick<FoundRecord, "offset" | "partition">): string => `${partition}@${offset}`;

export class History {
  /** The values that were acknowledged to the producer, and those of transactions that were reported as aborted. */
  readonly acknowledged = new Set<string>();
  readonly aborted = new Set<string>();
  /** The values of which a committed copy was seen. */
  readonly copied = new Set<string>();
  readonly #world: SimWorld;
  readonly #plan: Plan;
  readonly #processed = new Map<string, Processing>();
  readonly #processedValues = new Set<string>();
  readonly #commits: (CommittedOffset & { readonly step: number })[] = [];
  #step = 0;

  constructor(world: SimWorld, plan: Plan) {
    this.#world = world;
    this.#plan = plan;
  }

  /** Ends the run. An exception would only reach the program, which catches it. */
  refuse(problem: string): void {
    this.#world.at(0, null, () => {
      throw new InvariantBroken(problem);
    });
  }

  onProcessed(member: string, message: Message): void {
    const name = nameOf(message);
    this.#world.trace.add(`${member} has processed ${name}`);
    this.#processedValues.add(message.valueText()!);
    const known = this.#processed.get(name);
    if (known === undefined) this.#processed.set(name, { step: this.#step++, count: 1 });
    else known.count++;
  }

  onCommitted(member: string, offsets: readonly CommittedOffset[]): void {
    this.#world.trace.add(`${member} has committed ${offsets.map(nameOf)}`);
    for (const offset of offsets) this.#commits.push({ ...offset, step: this.#step++ });
  }

  /** An acknowledged value that no program has processed yet, or null. */
  firstUnprocessed(): string | null {
    for (const value of this.acknowledged) if (!this.#processedValues.has(value)) return value;
    return null;
  }

  /** `records` are the committed records of the input, in the order of their partitions and offsets. */
  judgeInput(records: readonly FoundRecord[]): void {
    const values = new Set(records.map(decodeValue));
    check(values.size === records.length, "a record was written twice");
    for (const value of this.acknowledged) check(values.has(value), `"${value}" was acknowledged, and is missing`);
    for (const value of this.aborted) check(!values.has(value), `"${value}" was reported as aborted, and is committed`);
    for (const value of this.#processedValues) check(values.has(value), `the aborted record "${value}" was handed out`);
    this.#judgeCommits(records);
    this.#judgeOrder(records);
    const { habits, isOrderly, isTransactional, way } = this.#plan;
    // A paused message that waits for its key is given up at a stop, although a later one with another key may be done.
    const mayLeaveGaps = way === "run by key" && habits.has("pauses");
    // A loop that is left has not finished its message in hand, so only `run` can promise this.
    if (isOrderly && way.startsWith("run") && !isTransactional && !mayLeaveGaps)
      for (const [name, { count }] of this.#processed) check(count === 1, `${name} was processed ${count} times`);
  }

  judgeOutput(copies: readonly FoundRecord[]): void {
    const counts = new Map<string, number>();
    for (const value of copies.map(decodeValue)) counts.set(value, (counts.get(value) ?? 0) + 1);
    for (const [value, count] of counts) check(count === 1, `"${value}" was copied ${count} times`);
    for (const value of this.acknowledged) check(counts.has(value), `"${value}" was not copied`);
  }

  #judgeCommits(records: readonly FoundRecord[]): void {
    for (const commit of this.#commits) {
      const passed = records.filter(
        ({ offset, partition }) => partition === commit.partition && offset < commit.offset,
      );
      const open = passed.find((record) => (this.#processed.get(nameOf(record))?.step ?? Infinity) > commit.step);
      check(open === undefined, `${nameOf(commit)} was committed before ${open && nameOf(open)} was processed`);
    }
  }

  #judgeOrder(records: readonly FoundRecord[]): void {
    if (this.#plan.way === "run without order") return;
    const lastByLane = new Map<string, { readonly name: string; readonly step: number }>();
    for (const record of records) {
      const name = nameOf(record);
      const step = this.#processed.get(name)?.step ?? Infinity;
      const lane = `${record.partition} ${this.#plan.way === "run by key" ? record.key : ""}`;
      const last = lastByLane.get(lane);
      check(last === undefined || last.step <= step, `${name} was processed before ${last?.name}`);
      lastByLane.set(lane, { name, step });
    }
  }
}

function check(holds: boolean, problem: string): void {
  if (!holds) throw new InvariantBroken(problem);
}
