// Runs a program's `ValueTransformer`, for the changes of a table and for operations that read the resulting table.

import { awaiting } from "../calls/awaiting.ts";
import type { Calls } from "../calls/calls.ts";
import { Hold } from "../calls/hold.ts";
import { refusePromise, storeTheTable } from "../calls/promises.ts";
import { type Headers, TableOperator, type TableOptions, type TableView } from "../operators/index.ts";
import type { TableReader } from "../plan/table-reader.ts";
import type { Derivation } from "../plan/tables.ts";
import type { StateStore } from "../stores/api.ts";
import type { TaskContext } from "../task/context.ts";
import type { Punctuator, ValueTransformer, ValueTransformerSupplier } from "./api.ts";
import { processingContext } from "./processing-context.ts";
import type { StoreBuilder } from "./store-builder.ts";

type Transformer = ValueTransformer<unknown, unknown, unknown>;

export function transformation(
  supplier: ValueTransformerSupplier<unknown, unknown, unknown>,
  stores: readonly (StoreBuilder<StateStore> | string)[],
): Derivation {
  const names = stores.map((store) => (typeof store === "string" ? store : store.name));
  /** The transformer of each task. Other operations of the task may read the resulting table, and this transformer then computes the rows for them. */
  const transformers = new WeakMap<TaskContext, Transformer>();
  return {
    stores: stores.map((store) => (typeof store === "string" ? store : store.definition)),
    create(options, task) {
      const transformer = supplier();
      transformers.set(task, transformer);
      return awaiting(task, (calls) => new TransformTable(transformer, options, names, task, calls));
    },
    reader: (parent): TableReader => ({
      historyMs: parent.historyMs,
      stores: [...parent.stores, ...names],
      open: (task, kind) => new TransformedView(parent.open(task, kind), () => transformers.get(task)!, task),
    }),
  };
}

const what = "the function of transformValues";

class TransformTable extends TableOperator {
  readonly #transformer: Transformer;
  readonly #transform: Transformer["transform"];
  readonly #hold: Hold;
  readonly #stores: readonly string[];
  readonly #task: TaskContext;

  constructor(
    transformer: Transformer,
    options: TableOptions,
    stores: readonly string[],
    task: TaskContext,
    calls: Calls,
  ) {
    super(options);
    this.#transform = calls.of((value: unknown, key: unknown) => transformer.transform(value, key), what);
    this.#hold = new Hold(task);
    this.#transformer = transformer;
    this.#stores = stores;
    this.#task = task;
  }

  override begin(): unknown {
    const punctuate = (now: number, punctuator: Punctuator) => this.#punctuate(now, punctuator);
    return this.#transformer.init?.(
      processingContext({ operator: this, task: this.#task, stores: this.#stores, punctuate }),
    );
  }

  override end(): unknown {
    return this.#transformer.close?.();
  }

  override onChange(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    const newValue = this.#transform(value, key) ?? null;
    const oldValue = this.sendsOld ? this.#old(key, old) : null;
    this.change(key, newValue, oldValue, time, headers, isLatest);
  }

  #old(key: unknown, old: unknown): unknown {
    return this.state === null ? (this.#transform(old, key) ?? null) : this.state.get(key);
  }

  #punctuate(now: number, punctuator: Punctuator): void {
    const fail = (error: unknown) => this.host.onFailure(this, error, null, null);
    try {
      this.#hold.add(punctuator(now), "the function of a timer", fail);
    } catch (error) {
      fail(error);
    }
  }
}

class TransformedView implements TableView {
  readonly #parent: TableView;
  readonly #transformer: () => Transformer;
  readonly #task: TaskContext;

  constructor(parent: TableView, transformer: () => Transformer, task: TaskContext) {
    this.#parent = parent;
    this.#transformer = transformer;
    this.#task = task;
  }

  get time(): number {
    return this.#parent.time;
  }

  get(key: unknown): unknown {
    return this.#of(key, this.#parent.get(key));
  }

  isWaiting(key: unknown): boolean {
    return this.#parent.isWaiting?.(key) === true;
  }

  getAsOf(key: unknown, time: number): unknown {
    return this.#of(key, this.#parent.getAsOf(key, time));
  }

  /** The row may come from any earlier record. So the transformer's context names no topic, partition or offset during this call. */
  #of(key: unknown, value: unknown): unknown {
    let result: unknown = null;
    const row = { topic: null, partition: -1, offset: -1, timestamp: this.#parent.time, headers: [] };
    this.#task.during(row, () => {
      result = refusePromise(this.#transformer().transform(value, key), what, storeTheTable) ?? null;
    });
    return result;
  }
}
