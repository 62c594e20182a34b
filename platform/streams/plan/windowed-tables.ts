// The operations that make windowed tables, and those that wait for windows to close.

import { awaitingAggregate } from "../calls/awaiting.ts";
import type { Calls } from "../calls/calls.ts";
import { TopologyError } from "../errors.ts";
import { type Operator, PassThrough, Suppress, type SuppressOptions } from "../operators/index.ts";
import type { TaskContext } from "../task/context.ts";
import { StoredChanges, SuppressedView } from "../task/stored-changes.ts";
import type { TopologyDefinition } from "../topology/definition.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";
import type { PlanNode } from "./plan.ts";
import { storeReader, type TableReader } from "./table-reader.ts";
import { TableNode } from "./tables.ts";

/** When the windows of a table close. */
export interface WindowClosing {
  /** How long a window still takes records after its end. */
  readonly closesAfterMs: number;
  /** Whether a window takes records that have the time of its end, as sliding windows do. */
  readonly hasEnd: boolean;
}

/** An aggregate over windows. It is always stored. */
export class WindowedTable extends TableNode {
  readonly closing: WindowClosing;
  readonly #store: StoreDefinition;
  readonly #create: (context: TaskContext, sendsOld: boolean, calls: Calls) => Operator;

  constructor(
    name: string,
    parent: PlanNode,
    store: StoreDefinition,
    closing: WindowClosing,
    create: (context: TaskContext, sendsOld: boolean, calls: Calls) => Operator,
  ) {
    super(name, [parent]);
    this.closing = closing;
    this.#store = store;
    this.#create = create;
  }

  override sendOld(): boolean {
    this.sendsOld = true;
    return true;
  }

  override get isVersioned(): boolean {
    return false;
  }

  override reader(): TableReader {
    return storeReader(this.#store);
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const { sendsOld } = this;
    const create = this.#create;
    topology.addStore(this.#store);
    topology.addNode({
      kind: "processor",
      name: this.name,
      parents,
      needs: "append",
      output: this.output,
      stores: [this.#store.name],
      create: (context) => awaitingAggregate(context, this.#store.name, (calls) => create(context, sendsOld, calls)),
    });
  }
}

/** A single table to which several aggregates write, such as the aggregates of a `cogroup`. */
export class MergedTable extends TableNode {
  readonly #tables: readonly TableNode[];

  constructor(name: string, tables: readonly TableNode[]) {
    super(name, tables);
    this.#tables = tables;
  }

  override sendOld(mustStore: boolean): boolean {
    for (const table of this.#tables) table.sendOld(mustStore);
    this.sendsOld = true;
    return true;
  }

  override get isVersioned(): boolean {
    return this.#tables[0]!.isVersioned;
  }

  /**
   * The aggregates that write to this table keep their rows in one common store. So it is enough to read the table of the first aggregate: this reads the rows
   * of all.
   */
  override reader(): TableReader {
    return this.#tables[0]!.reader();
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const create = () => new PassThrough();
    const { name, output } = this;
    topology.addNode({ kind: "processor", name, parents, needs: "upsert", output, stores: [], create });
  }
}

/** A table whose changes wait for a time, so that only the last change of each key is sent. */
export class SuppressedTable extends TableNode {
  readonly #parent: TableNode;
  readonly #store: StoreDefinition;
  readonly #options: (context: TaskContext) => Omit<SuppressOptions, "buffer" | "sendsOld">;
  readonly #replacesSent: boolean;

  /**
   * `replacesSent` matters if a key has changed several times while its change was waiting. It says which old value is sent with the last of these changes.
   * True: the value that was sent last for this key. False: the value directly before the last change, as in Kafka Streams.
   */
  constructor(
    name: string,
    parent: TableNode,
    store: StoreDefinition,
    options: (context: TaskContext) => Omit<SuppressOptions, "buffer" | "sendsOld">,
    replacesSent: boolean,
  ) {
    if (parent.isVersioned)
      throw new TopologyError(
        `${parent.name} keeps every version of its rows, so none of its changes can be suppressed`,
      );
    super(name, [parent]);
    this.#parent = parent;
    this.#store = store;
    this.#options = options;
    this.#replacesSent = replacesSent;
    // While a change waits, other operations still see the row's value from before the change. So the parent must send the old value with each change.
    parent.sendOld(true);
  }

  override sendOld(): boolean {
    this.sendsOld = true;
    return true;
  }

  override get isVersioned(): boolean {
    return false;
  }

  override reader(): TableReader {
    const { name } = this.#store;
    const table = this.#parent.reader();
    return {
      stores: [name, ...table.stores],
      historyMs: null,
      open: (context, kind) =>
        new SuppressedView(name, context, table.open(context, kind === "promised" ? "sent" : kind)),
    };
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const { sendsOld } = this;
    const { name } = this.#store;
    topology.addStore(this.#store);
    topology.addNode({
      kind: "processor",
      name: this.name,
      parents,
      needs: "retract",
      output: this.output,
      stores: [name],
      create: (context) => {
        const buffer = new StoredChanges(name, context, this.#replacesSent);
        return new Suppress({ ...this.#options(context), buffer, sendsOld });
      },
    });
  }
}

/** When the windows of a table close. If the table was made of several windowed tables whose windows close at different times, the latest time counts. */
export function closingOf(table: PlanNode): WindowClosing {
  if (table instanceof WindowedTable) return table.closing;
  if (table.parents.length === 0)
    throw new TopologyError(
      `${table.name} has no windows that could close: wait for a time with Suppressed.untilTimeLimit`,
    );
  const closings = table.parents.map(closingOf);
  return {
    closesAfterMs: Math.max(...closings.map(({ closesAfterMs }) => closesAfterMs)),
    hasEnd: closings.some(({ hasEnd }) => hasEnd),
  };
}
