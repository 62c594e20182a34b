// How operations read the rows of a table that another operation makes: from the table's store, or, if the table is not stored, from the tables that it is made
// of.
import {
  JoinedView,
  type TableView,
  type ValueFunction,
  type ViewKind,
  viewBeforeChanges,
} from "../operators/index.ts";
import type { TaskContext } from "../task/context.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";

export interface TableReader {
  /** The stores that a processor must be connected to, by their names, to read the table. */
  readonly stores: readonly string[];
  /** How far back old versions of a row can be read. Null: only the latest version is kept. */
  readonly historyMs: number | null;
  /** Without `kind`, the view has the latest rows. "before": like "sent", but without the changes in progress. */
  open(context: TaskContext, kind?: ViewKind | "before"): TableView;
}

export function storeReader(store: StoreDefinition): TableReader {
  return {
    stores: [store.name],
    historyMs: store.kind === "versioned" ? store.historyRetentionMs : null,
    open: (context, kind) => {
      const state = context.tableState(store.name);
      if (kind === "before") return viewBeforeChanges(state);
      return kind === undefined ? state : state.view(kind);
    },
  };
}

/** Reads a table whose values are a function of another table's values. */
export function derivedReader(parent: TableReader, derive: ValueFunction<unknown>): TableReader {
  return { ...parent, open: (context, kind) => new DerivedView(parent.open(context, kind), derive) };
}

/** Creates a reader for the result of a join of two tables. Each row is computed from the rows of these tables when it is read. */
export function joinedReader(
  left: TableReader,
  right: TableReader,
  ...join: readonly [
    join: (left: unknown, right: unknown, key: unknown) => unknown,
    needs: { readonly left: boolean; readonly right: boolean },
  ]
): TableReader {
  return {
    stores: [...left.stores, ...right.stores],
    historyMs: null,
    open: (context, kind) => new JoinedView(left.open(context, kind), right.open(context, kind), ...join),
  };
}

class DerivedView implements TableView {
  readonly #parent: TableView;
  readonly #derive: ValueFunction<unknown>;

  constructor(parent: TableView, derive: ValueFunction<unknown>) {
    this.#parent = parent;
    this.#derive = derive;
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

  #of(key: unknown, value: unknown): unknown {
    return value === null ? null : this.#derive(value, key);
  }
}
