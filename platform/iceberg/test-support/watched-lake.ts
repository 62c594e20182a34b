// The ports of a lake in memory for tests: they note each request, and a test can act or fail before and after one.
import { type Logger, seededRandom, type Timers } from "@blumfeld/core/base";
import { type Catalog, LakeUnavailable, type Store } from "../format/index.ts";
import type { TablePorts } from "../table/table.ts";
import { MemoryLake } from "./memory-lake.ts";

interface Hook {
  readonly moment: "before" | "after";
  readonly request: RegExp;
  readonly act: () => unknown;
}

export function outage(): never {
  throw new LakeUnavailable("no response");
}

/** A request that waits in `hold` until the test calls `release`. */
export class Gate {
  /** Resolves when the request has arrived. */
  readonly reached: Promise<void>;
  release = (): void => {};
  #arrive = (): void => {};

  constructor() {
    this.reached = new Promise((resolve) => {
      this.#arrive = resolve;
    });
  }

  readonly hold = (): Promise<void> =>
    new Promise((resolve) => {
      this.release = resolve;
      this.#arrive();
    });
}

export class WatchedLake {
  /** The time stands still unless a test changes this. Timers fire at once. */
  elapsedMs = 0;
  readonly clock = { wallMs: () => 1_700_000_000_000 + this.elapsedMs, monotonicMs: () => 5000 + this.elapsedMs };
  readonly lake = new MemoryLake(this.clock);
  readonly ports: TablePorts;
  /** Such as `commit a.orders` or `read s3://lake/a.orders/data/….parquet`. */
  readonly requests: string[] = [];
  /** The locations of the uploads that are neither finished nor aborted. */
  readonly uploads = new Set<string>();
  readonly warnings: Readonly<Record<string, unknown>>[] = [];
  readonly delaysMs: number[] = [];
  turnCount = 0;
  #hooks: Hook[] = [];

  constructor(seed = 1) {
    const timers: Timers = {
      after: (delayMs, callback) => {
        this.delaysMs.push(delayMs);
        queueMicrotask(callback);
        return { cancel() {} };
      },
      atTurnEnd: queueMicrotask,
      nextTurn: (callback) => {
        this.turnCount++;
        queueMicrotask(callback);
      },
    };
    const warn = (fields: object, message: string): void => void this.warnings.push({ ...fields, message });
    const logger: Logger = { debug() {}, info() {}, warn, error: warn, child: () => logger };
    this.ports = { catalog: this.#catalog(), clock: this.clock, timers, random: seededRandom(seed), logger };
  }

  /** Acts once, before the next such request has its effect. If `act` throws, it has none. */
  before(request: RegExp, act: () => unknown): void {
    this.#hooks.push({ moment: "before", request, act });
  }

  /** Acts once, between the effect of the next such request and its response. If `act` throws, the response is lost. */
  after(request: RegExp, act: () => unknown): void {
    this.#hooks.push({ moment: "after", request, act });
  }

  async requestsOf(work: () => Promise<unknown>, request: RegExp): Promise<string[]> {
    const start = this.requests.length;
    await work();
    return this.requests.slice(start).filter((one) => request.test(one));
  }

  async #send<Result>(request: string, work: () => Promise<Result>): Promise<Result> {
    this.requests.push(request);
    await this.#act("before", request);
    const result = await work();
    await this.#act("after", request);
    return result;
  }

  #act(moment: Hook["moment"], request: string): unknown {
    const hook = this.#hooks.find((one) => one.moment === moment && one.request.test(request));
    this.#hooks = this.#hooks.filter((one) => one !== hook);
    return hook?.act();
  }

  #catalog(): Catalog {
    const catalog = this.lake.catalog();
    return {
      load: async (name) => {
        const table = await this.#send(`load ${name}`, () => catalog.load(name));
        return table && { metadata: table.metadata, store: this.#store(table.store) };
      },
      create: (name, table) => this.#send(`create ${name}`, () => catalog.create(name, table)),
      commit: (name, commit) => this.#send(`commit ${name}`, () => catalog.commit(name, commit)),
    };
  }

  #store(store: Store): Store {
    const send = this.#send.bind(this);
    return {
      create: async (location) => {
        const upload = await send(`open ${location}`, () => store.create(location));
        this.uploads.add(location);
        const end = async (how: "finish" | "abort"): Promise<void> => {
          await send(`${how} ${location}`, upload[how]);
          this.uploads.delete(location);
        };
        return {
          write: (pieces) => send(`write ${location}`, () => upload.write(pieces)),
          finish: () => end("finish"),
          abort: () => end("abort"),
        };
      },
      read: (location, range) => send(`read ${location}`, () => store.read(location, range)),
      remove: (location) => send(`remove ${location}`, () => store.remove(location)),
      async *list(folder, prefix) {
        yield* await send(`list ${folder}/${prefix}`, async () => store.list(folder, prefix));
      },
    };
  }
}
