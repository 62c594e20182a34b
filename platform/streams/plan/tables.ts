// The operations whose result is a table. A table is stored only if the program names its store, or if what follows needs the old values or reads its rows.

import { awaitingAggregate } from "../calls/awaiting.ts";
import type { Calls } from "../calls/calls.ts";
import {
  type AggregateOptions,
  type NodeOutput,
  type Operator,
  ReadTable,
  type TableOptions,
} from "../operators/index.ts";
import type { TaskContext } from "../task/context.ts";
import type { TopologyDefinition } from "../topology/definition.ts";
import type { TimestampExtractor } from "../topology/extractors.ts";
import type { OffsetReset } from "../topology/offset-reset.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";
import { PlanNode } from "./plan.ts";
import type { Serdes } from "./streams.ts";
import { storeReader, type TableReader } from "./table-reader.ts";

const upsertOutput: NodeOutput = { changes: "upsert" };
const retractOutput: NodeOutput = { ...upsertOutput, changes: "retract" };

export abstract class TableNode extends PlanNode {
  /** Whether the table sends a row's old value with each change. */
  protected sendsOld = false;

  constructor(name: string, parents: readonly PlanNode[]) {
    super(name, parents, false);
  }

  /**
   * Asks the table to send the old value with each change. Returns whether it will do so. A table that is not stored sends old values only with `mustStore`,
   * and is then stored for this.
   */
  abstract sendOld(mustStore: boolean): boolean;

  /** Whether the table keeps old versions of its rows, or is derived from one that does. */
  abstract get isVersioned(): boolean;

  /** Lets another operation read the table's rows. The table is stored for this, unless its rows can be computed from those of a stored table. */
  abstract reader(): TableReader;

  protected get output(): NodeOutput {
    return this.sendsOld ? retractOutput : upsertOutput;
  }
}

/** A table made of a stream's records. */
export class TableOfRecords extends TableNode {
  readonly #store: StoreDefinition;
  /**
   * Whether a record is ignored if it is older than the table's row with the same key. Always false for a versioned table, which keeps old versions of its rows
   * too.
   */
  readonly #ignoresOlder: boolean;
  #isStored: boolean;

  constructor(
    name: string,
    parents: readonly PlanNode[],
    store: StoreDefinition,
    isStored: boolean,
    ignoresOlder = false,
  ) {
    super(name, parents);
    this.#store = store;
    this.#ignoresOlder = ignoresOlder && store.kind !== "versioned";
    this.#isStored = isStored || this.#ignoresOlder;
  }

  override sendOld(mustStore: boolean): boolean {
    this.#isStored ||= mustStore;
    this.sendsOld ||= this.#isStored;
    return this.sendsOld;
  }

  override get isVersioned(): boolean {
    return this.#store.kind === "versioned";
  }

  override reader(): TableReader {
    this.#isStored = true;
    return storeReader(this.#store);
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const { sendsOld } = this;
    const { name } = this.#store;
    const ignoresOlder = this.#ignoresOlder;
    const isStored = this.#isStored;
    if (isStored) topology.addStore(this.#store);
    topology.addNode({
      kind: "processor",
      name: this.name,
      parents,
      output: this.output,
      stores: isStored ? [name] : [],
      create: (context) => new ReadTable({ state: isStored ? context.tableState(name) : null, sendsOld, ignoresOlder }),
    });
  }
}

/** A table made of a topic: its source, and the processor that makes a table of the records. */
export class TableSource extends TableOfRecords {
  readonly #sourceName: string;
  readonly #topic: string;
  readonly #serdes: Serdes;
  readonly #timestampExtractor: TimestampExtractor<unknown, unknown> | null;
  readonly #isGlobal: boolean;
  readonly #offsetReset: OffsetReset | undefined;

  constructor(
    names: { readonly source: string; readonly table: string },
    topic: string,
    serdes: Serdes,
    timestampExtractor: TimestampExtractor<unknown, unknown> | null,
    store: StoreDefinition,
    isStored: boolean,
    isGlobal: boolean,
    ignoresOlder: boolean,
    offsetReset?: OffsetReset,
  ) {
    super(names.table, [], store, isStored, ignoresOlder);
    this.#sourceName = names.source;
    this.#topic = topic;
    this.#serdes = serdes;
    this.#timestampExtractor = timestampExtractor;
    this.#isGlobal = isGlobal;
    this.#offsetReset = offsetReset;
  }

  override define(topology: TopologyDefinition): void {
    topology.addNode({
      kind: "source",
      name: this.#sourceName,
      topics: [this.#topic],
      content: "records",
      ...this.#serdes,
      timestampExtractor: this.#timestampExtractor,
      isGlobal: this.#isGlobal,
      offsetReset: this.#offsetReset,
      acceptsNull: true,
    });
    super.define(topology, [this.#sourceName]);
  }
}

/** How a table is derived from another one. */
export interface Derivation {
  /** Makes the reader of this table's rows, if the table is not stored. It computes the rows from those of the original table, which `parent` reads. */
  readonly reader: (parent: TableReader) => TableReader;
  /** Makes the operator that gets the changes of the original table and computes the changes of the derived one. */
  readonly create: (options: TableOptions, context: TaskContext) => Operator;
  /** The program's stores that the operator uses. */
  readonly stores?: readonly (StoreDefinition | string)[];
}

/** A table derived row by row from another one. */
export class DerivedTable extends TableNode {
  readonly #parent: TableNode;
  readonly #store: StoreDefinition | null;
  readonly #derivation: Derivation;

  constructor(
    name: string,
    parent: TableNode,
    store: StoreDefinition | null,
    derivation: Derivation,
    sendsOld: boolean,
  ) {
    super(name, [parent]);
    this.sendsOld = sendsOld;
    this.#parent = parent;
    this.#store = store;
    this.#derivation = derivation;
  }

  override sendOld(mustStore: boolean): boolean {
    this.sendsOld ||= this.#store !== null || this.#parent.sendOld(mustStore);
    return this.sendsOld;
  }

  override get isVersioned(): boolean {
    return this.#store === null ? this.#parent.isVersioned : this.#store.kind === "versioned";
  }

  override reader(): TableReader {
    if (this.#store !== null) return storeReader(this.#store);
    return this.#derivation.reader(this.#parent.reader());
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const { sendsOld } = this;
    const store = this.#store;
    const { create, stores = [] } = this.#derivation;
    const names = stores.map((used) => (typeof used === "string" ? used : used.name));
    for (const used of [store, ...stores]) if (used !== null && typeof used !== "string") topology.addStore(used);
    topology.addNode({
      kind: "processor",
      name: this.name,
      parents,
      needs: "upsert",
      output: this.output,
      stores: store === null ? names : [store.name, ...names],
      create: (context) => create({ state: store === null ? null : context.tableState(store.name), sendsOld }, context),
    });
  }
}

/** An aggregate by key. It is always stored. */
export class AggregatedTable extends TableNode {
  readonly #store: StoreDefinition;
  readonly #needs: "append" | "retract";
  readonly #create: (options: AggregateOptions, calls: Calls) => Operator;

  constructor(
    name: string,
    parent: PlanNode,
    store: StoreDefinition,
    needs: "append" | "retract",
    create: (options: AggregateOptions, calls: Calls) => Operator,
  ) {
    super(name, [parent]);
    this.#store = store;
    this.#needs = needs;
    this.#create = create;
  }

  override sendOld(): boolean {
    this.sendsOld = true;
    return true;
  }

  override get isVersioned(): boolean {
    return this.#store.kind === "versioned";
  }

  override reader(): TableReader {
    return storeReader(this.#store);
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    const { sendsOld } = this;
    const store = this.#store;
    const create = this.#create;
    topology.addStore(store);
    topology.addNode({
      kind: "processor",
      name: this.name,
      parents,
      needs: this.#needs,
      output: this.output,
      stores: [store.name],
      create: (context: TaskContext) =>
        awaitingAggregate(context, store.name, (calls) =>
          create(
            {
              state: context.tableState(store.name),
              sendsOld,
              replacesInitial: !topology.differences.replacedValuesAreExact,
            },
            calls,
          ),
        ),
    });
  }
}

/**
 * An operation that reads a table's changes, but whose result is not a table. `toStream` turns the changes into a stream of records, and `groupBy` gives the
 * rows other keys for an aggregate.
 */
export class ChangeProcessor extends PlanNode {
  readonly #needs: "upsert" | "retract";
  readonly #output: NodeOutput;
  readonly #create: (context: TaskContext) => Operator;

  constructor(
    name: string,
    parent: TableNode,
    needs: "upsert" | "retract",
    output: NodeOutput,
    create: (context: TaskContext) => Operator,
  ) {
    super(name, [parent], false);
    this.#needs = needs;
    this.#output = output;
    this.#create = create;
  }

  override define(topology: TopologyDefinition, parents: readonly string[]): void {
    topology.addNode({
      kind: "processor",
      name: this.name,
      parents,
      needs: this.#needs,
      output: this.#output,
      stores: [],
      create: this.#create,
    });
  }
}
