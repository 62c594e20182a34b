// A member of the group "billing" that runs with a model database, and reads partition 1 of "orders".
import { vi } from "vitest";
import { DatabaseRun } from "../consumer/run-database.ts";
import { offline } from "./fake-clients.ts";
import { type ModelTables, PositionDatabase } from "./position-database.ts";

type Item = { readonly offset: number };
interface Handlers {
  eachMessage?(item: Item, context: object): Promise<void>;
  eachBatch(item: Item, context: object): Promise<void>;
  onError(error: unknown, item: Item, attempts: number): Promise<unknown>;
}

export const order = (offset: number) => ({ topic: "orders", partition: 1, offset, timestamp: 500 });

export function databaseMember(options: object = {}, consumer: object = {}) {
  const database = new PositionDatabase();
  const epochs = { before: (_offset: number): number => 3 };
  const partition = { topic: "orders", partition: 1, topicId: "present", generation: 7, isStarting: false, epochs };
  const partitions = {
    all: [partition],
    starter: null as ((partition: object, startAsUsual: () => void) => void) | null,
    find: (): object | undefined => partitions.all[0],
    startAt: vi.fn(),
    notify: vi.fn(),
    fetcher: { schedule: vi.fn() },
  };
  const topic = { id: "present", ancestors: [{ id: "original", ends: [0, 8] }] };
  const metadata = { topic: () => topic, refresh: vi.fn(), waitForTopic: vi.fn(async () => topic) };
  const clock = { wallMs: vi.fn(() => Date.parse("2020-01-10")), monotonicMs: () => 100 };
  const sleep = vi.fn(async (_ms: number) => {});
  const warn = vi.fn();
  const timers = { after: () => ({ cancel() {} }) };
  const context = { clock, timers, deadlines: { sleep }, options: { apiTimeoutMs: 50 }, programLogger: { warn } };
  const cluster = { context, metadata, isClosed: false };
  /** What the handler does after it has written its row. */
  const work = vi.fn();
  const onError = vi.fn();
  const onWait = vi.fn();
  async function handler({ offset }: Item, { transaction }: { transaction: ModelTables }): Promise<void> {
    transaction.handled.push(offset);
    await work();
  }
  const run = new DatabaseRun(
    { database, onError, ...options, ["eachBatch" in options ? "eachBatch" : "eachMessage"]: handler } as never,
    offline,
    { group: { groupId: "billing" }, isReadCommitted: true, ...consumer } as never,
    cluster as never,
    partitions as never,
    onWait,
  );
  const guarded = run.guard(run.options) as unknown as Handlers;
  const stop = new AbortController();
  const throwIfHeldBack = vi.fn();
  const decide = vi.fn(guarded.onError);
  /** Makes one attempt, and resolves with "done" or with the decision about its failure. */
  function deliver(item: Item, attempts = 1): Promise<unknown> {
    const handle = "recordCount" in item ? guarded.eachBatch : guarded.eachMessage!;
    return handle(item, { partition, offset: item.offset, signal: stop.signal, throwIfHeldBack }).then(
      () => "done",
      (error: unknown) => decide(error, item, attempts),
    );
  }
  const state = () => ({ handled: database.committed.handled, next: Number(database.committed.position?.place) });
  const seeks = () => partitions.startAt.mock.calls.map(([, start]) => start.offset ?? start);
  return {
    clock,
    cluster,
    database,
    decide,
    deliver,
    onError,
    onWait,
    partition,
    partitions,
    run,
    seeks,
    sleep,
    state,
    stop,
    throwIfHeldBack,
    warn,
    work,
  };
}
