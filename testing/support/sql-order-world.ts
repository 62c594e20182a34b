// What the tests of jobs with several subtasks run on: simulated time, a disk, a table of orders and a sink.
import { seededRandom, sleep } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { VirtualTime } from "@blumfeld/host/simulated";
import type { Connector, Sink, Source } from "@blumfeld/sql/connectors/connector.ts";
import { type RowKind, rowKinds } from "@blumfeld/sql/operators/index.ts";
import { SqlEngine, type SqlEngineOptions } from "@blumfeld/sql/session/engine.ts";
import { simulatedThreads } from "./sql-threads.ts";

export type Order = readonly [id: number, city: number, customer: string, total: number, ms: number];

export const orderOf = (id: number): Order => [
  id,
  (id * id) % 7,
  `customer ${(id * 13) % 23}`,
  (id * 7) % 11,
  1000 + id * 100,
];

/** A table of orders with several splits, and a sink whose rows are shown when their checkpoint is committed. Both outlive the jobs. */
export class World {
  readonly time = new VirtualTime();
  readonly timers = this.time.timersOf({ isAlive: true });
  readonly disk = new MemoryDisk();
  readonly random: ReturnType<typeof seededRandom>;
  readonly shown: (readonly [kind: RowKind, row: readonly unknown[]])[] = [];
  orderCount = 240;
  splitCount = 5;
  batchRowsMax = 4;
  isBounded = true;
  /** The number of a split that delivers no rows. -1: all deliver theirs. */
  stalledSplit = -1;
  deliveredCount = 0;
  /** Whether each commit of rows seems to fail, although it has succeeded. */
  losesAnswers = false;
  /** The sink is full until this promise resolves. */
  room: Promise<void> | null = null;
  #checkpoint: number | null = null;

  constructor(seed: number) {
    this.random = seededRandom(seed);
  }

  get orders(): readonly Order[] {
    return Array.from({ length: this.orderCount }, (_, id) => orderOf(id));
  }

  engine(countMax: number, more: SqlEngineOptions = {}): SqlEngine {
    const ports = { clock: this.time, timers: this.timers, random: this.random };
    const threads = simulatedThreads({ ...ports, countMax, connector: this.#connector });
    return new SqlEngine({ ...ports, threads, directory: "jobs", disk: this.disk, ...more }, [this.#connector]);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.timers.after(ms, resolve));
  }

  readonly #connector: Connector = {
    name: "simulated",
    readsInParallel: true,
    abilities: ({ primaryKey }) => ({
      sends: [rowKinds.insert],
      deletesByKey: false,
      isBounded: this.isBounded,
      accepts: Object.values(rowKinds).filter((kind) => primaryKey.length === 0 || kind !== rowKinds.updateBefore),
      hasLookUp: false,
      metadata: new Map(),
    }),
    source: (_table, columns) => this.#source(columns),
    sink: () => this.#sink(),
  };

  /** The split n has the orders whose id leaves the remainder n. Its position is the next id. */
  #source(columns: readonly number[]): Source {
    const splits = [...Array(this.splitCount).keys()];
    return {
      findStarts: async (positionOf) =>
        new Map(splits.filter((split) => positionOf(`${split}`) === null).map((split) => [`${split}`, split])),
      save: () => new Uint8Array(),
      run: async (output, signal) => {
        const { count = 1, index = 0 } = output.share ?? {};
        const own = splits.filter((split) => split % count === index);
        const starts = own.map((split) => output.open(`${split}`) ?? split);
        await output.share?.onOpened();
        const read = async (split: number, start: number): Promise<void> => {
          for (let next = start; next < this.orderCount || !this.isBounded;) {
            const isWaiting = next >= this.orderCount || split === this.stalledSplit;
            await sleep(this.timers, isWaiting ? 100 : this.random.below(4), signal);
            signal.throwIfAborted();
            if (isWaiting) continue;
            const ids = Array.from(
              { length: 1 + this.random.below(this.batchRowsMax) },
              (_, at) => next + at * splits.length,
            ).filter((id) => id < this.orderCount);
            next += ids.length * splits.length;
            await output.deliver(`${split}`, next, (input) => {
              for (const order of ids.map(orderOf)) {
                this.deliveredCount++;
                input.onRow(
                  rowKinds.insert,
                  columns.map((column) => order[column]),
                );
              }
            });
          }
        };
        await Promise.all(own.map((split, at) => read(split, starts[at]!)));
        while (!this.isBounded && !signal.aborted) await sleep(this.timers, 1000, signal);
        signal.throwIfAborted();
      },
    };
  }

  #sink(): Sink {
    const rows: World["shown"] = [];
    return {
      transaction: {
        open: async () => this.#checkpoint,
        commit: async (checkpoint) => {
          await this.sleep(1);
          const committed = rows.splice(0);
          for (const row of committed) this.shown.push(row);
          this.#checkpoint = checkpoint;
          if (this.losesAnswers && committed.length > 0) throw new Error("the commit was not answered");
        },
      },
      async open() {},
      onRow: (kind, row) => void rows.push([kind, row]),
      onWatermark() {},
      onIdle() {},
      room: () => this.room,
      prepare: async () => null,
      async commit() {},
      async close() {},
    };
  }
}
