// Tests whole jobs whose state is larger than their cache, and whose rows make many rows.
import { MemoryDisk } from "@blumfeld/host/disk";
import { systemClock, systemHeap, systemRandom, systemTimers } from "@blumfeld/host/process";
import { MemoryStore } from "@blumfeld/state";
import { simulatedThreads } from "@blumfeld/testing/support/sql-threads.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { type Connector, type Sink, sinkOnly } from "../connectors/connector.ts";
import { processTableFunction, sql } from "../functions/user/index.ts";
import {
  Aggregates,
  GroupAggregate,
  plainOnly,
  type Row,
  RowOperator,
  rowKinds,
  ScratchStore,
  StateTable,
} from "../operators/index.ts";
import { SqlEngine } from "../session/engine.ts";
import { plainEngine } from "../session/test-support/plain-engine.ts";
import { ScratchFolder } from "./scratch-folder.ts";
import { StateCache } from "./state-cache.ts";
import type { SubtaskThreads } from "./subtask-messages.ts";

const numbers = (name: string, count: number): string => `CREATE TABLE ${name} (n INT) WITH ('connector' = 'datagen',
  'rows-per-second' = '100000000', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '${count}')`;
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);
const count = 6000;

/** Sends the distance between each number and the first one of its partition. */
const distancesWith = (create: () => { first: number | undefined }) =>
  processTableFunction({
    reads: sql.row({ n: sql.nullable(sql.int) }),
    returns: sql.row({ distance: sql.int }),
    create,
    onRow({ send, state }, { n }) {
      // Each partition's first row leaves `first` undefined, and the state is evicted before its second row.
      if (n! <= count / 3) return;
      if (state.first === undefined) state.first = n!;
      send({ distance: n! - state.first });
    },
  });
class Start {
  first: number | undefined;
}
class Progress extends Start {
  reset(): void {
    this.first = undefined;
  }
}
const functions = {
  distances: distancesWith(() => ({ first: undefined })),
  distances_in_class: distancesWith(() => new Start()),
  distances_with_methods: distancesWith(() => new Progress()),
};
const distanceQuery = (name: string): string => `WITH keyed AS (SELECT MOD(n, ${count / 3}) AS k, n FROM t)
  SELECT COUNT(*), SUM(distance) FROM ${name}(TABLE keyed PARTITION BY k)`;

/** The heap seems to have room for a few hundred records. */
function useSmallHeap(): void {
  const spies = [
    vi.spyOn(systemHeap, "bytesMax", "get").mockReturnValue(2 ** 21),
    vi.spyOn(systemHeap, "usedBytes").mockReturnValue(0),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
}

async function rowsOf(query: string, disk: MemoryDisk, rowCount = count, threads?: SubtaskThreads): Promise<Row[]> {
  const engine = plainEngine({ disk, functions, ...(threads && { threads }) });
  const runner = engine.openRunner(
    new Map(
      Object.entries({
        "execution.runtime-mode": "batch",
        "io.tmp.dirs": "tmp",
        "parallelism.default": threads ? "2" : "1",
      }),
    ),
  );
  try {
    await runner.execute(numbers("t", rowCount));
    const result = await runner.execute(query);
    const rows: Row[] = [];
    for (let page = await result.take(count, 5000); page !== null; page = await result.take(count, 5000))
      rows.push(...page.map(({ row }) => row));
    return rows;
  } finally {
    await engine.close();
  }
}

test.each([
  [
    "SELECT COUNT(*), SUM(c), MAX(c) FROM (SELECT MOD(n, 5000), COUNT(*) AS c FROM t GROUP BY MOD(n, 5000))",
    [[5000, count, 2]],
  ],
  ["SELECT COUNT(v) FROM (SELECT FIRST_VALUE(PARSE_JSON('[1e400]')) AS v FROM t GROUP BY n)", [[count]]],
  ["SELECT COUNT(*), COUNT(b.n) FROM t a LEFT JOIN t b ON a.n = b.n + 100", [[count, count - 100]]],
  ["SELECT COUNT(*) FROM t a WHERE NOT EXISTS (SELECT 1 FROM t b WHERE b.n = 2 * a.n)", [[count / 2]]],
  [
    "SELECT COUNT(DISTINCT MOD(n, 5000)), APPROX_COUNT_DISTINCT(CAST(n AS DOUBLE)) FROM t GROUP BY n > 0",
    [[5000, count]],
  ],
  [
    "SELECT SUM(r), COUNT(l) FROM (SELECT RANK() OVER w AS r, LAG(n) OVER w AS l FROM t WINDOW w AS (PARTITION BY MOD(n, 2) ORDER BY n))",
    [[3000 * 3001, count - 2]],
  ],
  [distanceQuery("distances"), [[4000, 2000 * 2000]]],
  [distanceQuery("distances_in_class"), [[4000, 2000 * 2000]]],
  [
    "SELECT n FROM t ORDER BY MOD(n, 7)",
    upTo(count)
      .sort((one, other) => (one % 7) - (other % 7))
      .map((n) => [n]),
  ],
])("a batch query evicts its state without a setting, and leaves no file: %s", async (query, rows) => {
  useSmallHeap();
  using opened = vi.spyOn(ScratchFolder.prototype, "open");
  const disk = new MemoryDisk();
  expect(await rowsOf(query, disk)).toEqual(rows);
  expect(opened).toHaveBeenCalled();
  expect(disk.listDirectory("tmp")).toEqual([]);
});

test("a function's state is refused if an eviction would take away its methods", async () => {
  useSmallHeap();
  await expect(rowsOf(distanceQuery("distances_with_methods"), new MemoryDisk())).rejects.toThrow(
    "the state has an instance of Progress, which cannot be stored",
  );
});

test("each subtask evicts its share of the state", async () => {
  useSmallHeap();
  using opened = vi.spyOn(ScratchFolder.prototype, "open");
  const disk = new MemoryDisk();
  const system = { clock: systemClock, timers: systemTimers, random: systemRandom, disk };
  const connector: Connector = { name: "none", abilities: () => sinkOnly([rowKinds.insert]) };
  const threads = simulatedThreads({ ...system, countMax: 2, connector });
  const query = "SELECT COUNT(*), SUM(c) FROM (SELECT MOD(n, 25000), COUNT(*) AS c FROM t GROUP BY MOD(n, 25000))";
  expect(await rowsOf(query, disk, 30_000, threads)).toEqual([[25_000, 30_000]]);
  expect([new Set(opened.mock.contexts).size, disk.listDirectory("tmp")]).toEqual([2, []]);
});

test("a query does not take the last room on the disk, and its error says so", async () => {
  useSmallHeap();
  const disk = new MemoryDisk();
  vi.spyOn(disk, "freeBytes").mockReturnValue(300 * 2 ** 20);
  const query = "SELECT n, COUNT(*) FROM t GROUP BY n";
  vi.mocked(systemHeap.usedBytes).mockReturnValue(2 ** 22);
  using _old = vi.spyOn(systemHeap, "oldBytes").mockReturnValue(0);
  await expect(rowsOf(query, disk, 100_000)).rejects.toThrow("the disk of tmp has 300 MB free");
});

/** Joins two tables without a condition into a sink that has room for 100 rows. Returns the most rows that it has held. */
async function heldRowsMax(makeRoom: (checkpoint: () => Promise<void>) => Promise<void>) {
  const rows = { held: 0, heldMax: 0, all: 0, prepared: [] as number[] };
  const slow: Connector = {
    name: "slow",
    abilities: () => sinkOnly([rowKinds.insert]),
    sink: (_, host): Sink => ({
      transaction: null,
      open: async () => {},
      onRow() {
        rows.heldMax = Math.max(rows.heldMax, ++rows.held);
        rows.all++;
      },
      onWatermark() {},
      onIdle() {},
      room: () =>
        rows.held < 100
          ? null
          : makeRoom(() => host.checkpointEarly!()!).then(() => {
              rows.held = 0;
            }),
      async prepare() {
        rows.prepared.push(rows.all);
        return null;
      },
      commit: async () => {},
      close: async () => {},
    }),
  };
  const engine = new SqlEngine({}, [slow]);
  const runner = engine.openRunner(new Map([["execution.checkpointing.interval", "1 ms"]]));
  for (const statement of [
    numbers("a", 1500),
    numbers("b", 100),
    "CREATE TABLE slow (a INT, b INT) WITH ('connector' = 'slow')",
  ])
    await runner.execute(statement);
  await runner.execute("INSERT INTO slow SELECT * FROM a CROSS JOIN b");
  await engine.jobs.all()[0]!.done;
  await engine.close();
  return rows;
}

test("a join that makes many rows waits for its sink, and no checkpoint is taken within a row", async () => {
  const rows = await heldRowsMax(() => new Promise((resolve) => systemTimers.nextTurn(resolve)));
  expect(rows.all).toBe(150_000);
  expect(rows.heldMax).toBeLessThan(10_000);
  expect(rows.prepared.filter((sent) => sent % 100 !== 0)).toEqual([]);
});

test("a sink that has room only after a checkpoint does not keep the join from reaching one", async () => {
  expect((await heldRowsMax((checkpoint) => checkpoint())).all).toBe(150_000);
});

test("the clock reaches the operators of a job that always has a backlog", async () => {
  using onClock = vi.spyOn(RowOperator.prototype, "onClock");
  const engine = plainEngine();
  onTestFinished(() => engine.close());
  const runner = engine.openRunner(new Map([["table.exec.state.ttl", "1 d"]]));
  await runner.execute("CREATE TABLE nowhere (a INT, b INT) WITH ('connector' = 'blackhole')");
  for (const statement of [numbers("a", 1_000_000_000), numbers("b", 200)]) await runner.execute(statement);
  await runner.execute("INSERT INTO nowhere SELECT * FROM a CROSS JOIN b");
  await vi.waitFor(() => expect(onClock).toHaveBeenCalled(), 20_000);
}, 30_000);

test("no lookup is open during an eviction, although a mini-batch has held rows back", async () => {
  let openCount = 0;
  const remote: Connector = {
    name: "remote",
    abilities: () => ({ ...sinkOnly([rowKinds.insert]), sends: [rowKinds.insert], hasLookUp: true }),
    lookUp: () => ({
      find(key) {
        openCount++;
        return new Promise<void>((resolve) => systemTimers.nextTurn(resolve)).then(() => {
          openCount--;
          return [key];
        });
      },
      close: async () => {},
    }),
  };
  const openCounts: number[] = [];
  const { evict } = StateTable.prototype;
  using _evict = vi.spyOn(StateTable.prototype, "evict").mockImplementation(function (this: never, scratch) {
    openCounts.push(openCount);
    return evict.call(this, scratch);
  });
  const engine = new SqlEngine({ disk: new MemoryDisk() }, [remote]);
  onTestFinished(() => engine.close());
  const settings = {
    "state.backend.type": "rocksdb",
    "blumfeld.state.records.max": "10",
    "table.exec.mini-batch.enabled": "true",
    "table.exec.mini-batch.allow-latency": "1 h",
    "table.exec.mini-batch.size": "1000",
    "table.dml-sync": "true",
  };
  const runner = engine.openRunner(new Map(Object.entries(settings)));
  await runner.execute(numbers("t", 50));
  await runner.execute("CREATE TABLE remote (n INT) WITH ('connector' = 'remote')");
  await runner.execute("CREATE TABLE nowhere (n INT, c BIGINT) WITH ('connector' = 'blackhole')");
  await runner.execute(`INSERT INTO nowhere SELECT r.n, c FROM (SELECT n, COUNT(*) AS c, PROCTIME() AS p FROM t GROUP BY n) g
    JOIN remote FOR SYSTEM_TIME AS OF g.p AS r ON r.n = g.n`);
  expect([...new Set(openCounts), engine.jobs.all()[0]!.status.written]).toEqual([0, [50]]);
});

test.each([
  ["large groups that have come back stay in memory", 50_000, false, 1],
  ["small groups that have come back are evicted again", 1000, false, 3],
  ["with rocksdb, large groups are evicted again too", 50_000, true, 3],
])("%s", (_, length, evictsLargeGroups, evictionCount) => {
  const operator = new GroupAggregate({
    groupBy: [0, 1],
    aggregates: new Aggregates([]),
    retracts: false,
    sendsBefore: false,
    ttlMs: 0,
    isBatch: false,
  });
  const store = new ScratchStore(new MemoryStore(), plainOnly);
  const open = vi.fn(() => store);
  const limits = { recordsMax: 4, bytesMax: Number.POSITIVE_INFINITY, shareOfHeap: () => Number.POSITIVE_INFINITY };
  const cache = new StateCache({
    operators: [operator],
    scratch: { open },
    isPassing: false,
    evictsLargeGroups,
    ...limits,
  });
  for (let round = 0; round < 3; round++) {
    for (const key of upTo(10)) operator.onRow(rowKinds.insert, [key, "x".repeat(length)]);
    if (cache.isFull) Array.from(cache.evict());
  }
  expect(open).toHaveBeenCalledTimes(evictionCount);
});
