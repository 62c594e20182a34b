import { setImmediate as nextTurn } from "node:timers/promises";
import { seededRandom } from "@blumfeld/core/base";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import type { ConnectedTable, ConnectorHost, Sink, SinkTransaction } from "../connectors/connector.ts";
import { datagen } from "../connectors/datagen.ts";
import {
  Aggregates,
  type Aggregation,
  Calc,
  GroupAggregate,
  isRemoval,
  plainOnly,
  type Row,
  type RowKind,
} from "../operators/index.ts";
import { JobRun, type JobRunOptions } from "./job-run.ts";
import type { RunnablePlan } from "./runnable-plan.ts";

const rowCount = 2000;
const groupCount = 7;
const logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => logger,
} as unknown as ConnectorHost["logger"];

const numbers: ConnectedTable = {
  path: ["c", "d", "numbers"],
  table: {
    kind: "table",
    columns: [],
    watermark: null,
    primaryKey: null,
    partitionKeys: [],
    distribution: null,
    options: new Map([
      ["connector", "datagen"],
      ["fields.id.kind", "sequence"],
      ["fields.id.start", "1"],
      ["fields.id.end", `${rowCount}`],
      ["rows-per-second", "20000"],
    ]),
    comment: null,
  },
  columns: [{ name: "id", type: { kind: "INT", nullable: true }, metadata: null }],
  primaryKey: [],
};

const sum: Aggregation = {
  create: () => 0,
  add: (total, [value]) => (total as number) + (value as number),
  retract: (total, [value]) => (total as number) - (value as number),
  merge: (one, other) => (one as number) + (other as number),
  result: (total) => total,
};

/** The plan of SELECT id % 7, SUM(id) FROM numbers GROUP BY id % 7, with its operators made by hand. */
function sums(): RunnablePlan {
  const project = new Calc({ condition: null, project: ([id]) => [(id as number) % groupCount, id] });
  const aggregate = new GroupAggregate({
    groupBy: [0],
    aggregates: new Aggregates([{ aggregation: sum, args: [(row) => row[1]], filter: null }]),
    retracts: false,
    sendsBefore: true,
    ttlMs: 0,
    isBatch: false,
  });
  project.output = aggregate;
  const operators = [project, aggregate];
  return {
    start() {},
    resume() {},
    onClock() {},
    waitingCount: 0,
    sources: [{ table: numbers, columns: [0], openSplit: () => project, end() {} }],
    sinks: [
      {
        table: null,
        connect(output) {
          aggregate.output = output;
        },
      },
    ],
    operators,
  };
}

/** Plays another system, which shows rows only when their transaction is committed. Some commits fail, before or after they have taken effect. */
class OtherSystem implements SinkTransaction {
  readonly shown: [RowKind, Row][] = [];
  checkpoint: number | null = null;
  failures = 0;
  readonly #random: ReturnType<typeof seededRandom>;
  #open: [RowKind, Row][] = [];

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  async open(): Promise<number | null> {
    this.#open = [];
    return this.checkpoint;
  }

  async commit(checkpoint: number): Promise<void> {
    this.#failSometimes();
    this.shown.push(...this.#open);
    this.#open = [];
    this.checkpoint = checkpoint;
    this.#failSometimes();
  }

  sink(): Sink {
    return {
      transaction: this,
      async open() {},
      onRow: (kind, row) => this.#open.push([kind, row]),
      onWatermark() {},
      onIdle() {},
      room: () => null,
      prepare: async () => null,
      async commit() {},
      async close() {},
    };
  }

  #failSometimes(): void {
    if (this.failures >= 8 || this.#random.below(3) > 0) return;
    this.failures++;
    throw new Error("the connection is lost");
  }
}

function totals(changes: readonly [RowKind, Row][]): Map<unknown, unknown> {
  const table = new Map<unknown, unknown>();
  for (const [kind, [group, total]] of changes) {
    if (!isRemoval(kind)) {
      expect(table.has(group), "a group's old row is withdrawn before its new one comes").toBe(false);
      table.set(group, total);
    } else {
      expect(table.get(group), "what is withdrawn is what was sent").toBe(total);
      table.delete(group);
    }
  }
  return table;
}

interface Runs {
  readonly host: ConnectorHost;
  start(more: Partial<JobRunOptions>): JobRun;
}

function runs(store = new MemoryStore(), seed = 1): Runs {
  const random = seededRandom(seed);
  const host: ConnectorHost = {
    logger,
    timers: systemTimers,
    now: () => systemClock.wallMs(),
    random: () => random.fraction(),
    timeZone: "UTC",
    print() {},
    dropped() {},
    changed() {},
  };
  const options: Omit<JobRunOptions, "openSink"> = {
    name: "sums",
    plan: sums(),
    store,
    forms: plainOnly,
    openSource: ({ columns, table }) => datagen.source!(table, columns, host),
    host,
    clock: systemClock,
    timers: systemTimers,
    logger,
    checkpointIntervalMs: 5,
    idleTimeoutMs: 0,
  };
  return { host, start: (more) => new JobRun({ ...options, ...more } as JobRunOptions) };
}

const plainSink: Sink = {
  transaction: null,
  async open() {},
  onRow() {},
  onWatermark() {},
  onIdle() {},
  room: () => null,
  prepare: async () => null,
  async commit() {},
  async close() {},
};

test("a job whose results nobody takes can be ended", async () => {
  const run = runs().start({ openSink: () => ({ ...plainSink, room: () => new Promise(() => {}) }) });
  const running = run.run();
  while (run.written[0] === undefined || run.written[0] === 0) await new Promise((resolve) => setTimeout(resolve, 1));
  await run.cancel();
  expect(await running).toBe("stopped");
});

test("the number of an earlier job's last checkpoint is not taken for one of this job", async () => {
  const system = new OtherSystem(1);
  system.checkpoint = 57;
  const store = new MemoryStore();
  const commit = system.commit.bind(system);
  // The job is killed when the first checkpoint is stored, but its transaction is not committed yet.
  let isKilled = false;
  system.commit = async (checkpoint) => {
    if (checkpoint === 1 && !isKilled) {
      isKilled = true;
      throw new Error("killed");
    }
    system.failures = 8;
    return commit(checkpoint);
  };
  await expect(
    runs(store)
      .start({ openSink: () => system.sink() })
      .run(),
  ).rejects.toThrow("killed");
  await runs(store)
    .start({ openSink: () => system.sink() })
    .run();
  expect([...totals(system.shown).values()].reduce((sum: number, each) => sum + (each as number), 0)).toBe(
    (rowCount * (rowCount + 1)) / 2,
  );
});

test("a split that ends during a checkpoint ends after it", async () => {
  const events: string[] = [];
  const plan = sums();
  const source = plan.sources[0]!;
  const input = source.openSplit();
  const watched = {
    ...plan,
    sources: [
      {
        ...source,
        openSplit: () => ({
          onRow: input.onRow.bind(input),
          onIdle: input.onIdle.bind(input),
          onWatermark(time: number) {
            events.push("end");
            input.onWatermark(time);
          },
        }),
      },
    ],
  };
  let isPreparing = () => {};
  const prepares = new Promise<void>((resolve) => {
    isPreparing = resolve;
  });
  const run = runs().start({
    plan: watched,
    checkpointIntervalMs: 0,
    openSource: () => ({
      async run(output) {
        output.open("a");
        await prepares;
        await output.end("a");
      },
    }),
    openSink: () => ({
      ...plainSink,
      async prepare() {
        isPreparing();
        await nextTurn();
        events.push("prepared");
        return null;
      },
    }),
  });
  const running = run.run();
  await run.checkpoint();
  await running;
  expect(events).toEqual(["prepared", "end", "prepared"]);
});

test("a job that fails again and again ends with the result of one that never does", async () => {
  const expected = new Map<number, number>();
  for (let id = 1; id <= rowCount; id++) expected.set(id % groupCount, (expected.get(id % groupCount) ?? 0) + id);
  for (let seed = 1; seed <= 3; seed++) {
    const system = new OtherSystem(seed);
    const { start } = runs(new MemoryStore(), seed);
    for (let run = 0; run < 20; run++) {
      try {
        await start({ openSink: () => system.sink(), plan: sums() }).run();
        break;
      } catch (error) {
        expect((error as Error).message).toBe("the connection is lost");
      }
    }
    expect(system.failures).toBeGreaterThan(0);
    expect(totals(system.shown)).toEqual(expected);
  }
});
