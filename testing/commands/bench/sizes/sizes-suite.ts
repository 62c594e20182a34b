// npm run check -- bench sizes: runs each workload with N and with 10 N rows, with default settings and a small heap.
import type { Figure } from "../measure.ts";
import type { Options } from "../options.ts";
import { ownRows } from "../rounds.ts";
import type { Suite } from "../suite.ts";
import { type Cost, SmallHeaps } from "./cost.ts";
import { lakeStages, measureLake } from "./lake-workload.ts";
import { measureQueue } from "./queue-workload.ts";
import { measureSql, measureTable, sqlWorkloads, tableStages } from "./sql-workloads.ts";

interface Workload {
  readonly name: string;
  /** 10 N. */
  readonly rowCount: number;
  readonly stages: readonly string[];
  /** Returns the cost of each stage. */
  run(rowCount: number, heaps: SmallHeaps): Promise<Cost[]>;
}

const workloads: readonly Workload[] = [
  { name: "table", rowCount: 10_000_000, stages: tableStages, run: measureTable },
  ...Object.entries(sqlWorkloads).map(
    ([name, workload]): Workload => ({
      name,
      rowCount: 1_000_000,
      stages: [workload.title],
      run: (rowCount, heaps) => measureSql(workload, rowCount, heaps),
    }),
  ),
  { name: "lake", rowCount: 5_000_000, stages: lakeStages, run: measureLake },
  { name: "queue", rowCount: 1_000_000, stages: ["a queue of waiting jobs, in the broker"], run: measureQueue },
];

function figuresOf(stage: string): Figure[] {
  const promised = (bound: number) => (tableStages.includes(stage) ? { bound } : {});
  return [
    { name: `${stage}: rows`, unit: "", better: "higher" },
    { name: `${stage}: CPU time for a row`, unit: "µs", better: "lower" },
    { name: `${stage}: beside a tenth of the rows`, unit: "times", better: "lower", ...promised(2) },
    { name: `${stage}: peak memory`, unit: "MB", better: "lower", ...promised(700) },
    { name: `${stage}: longest pause`, unit: "ms", better: "lower", ...promised(250) },
  ];
}

async function costsOf({ run }: Workload, rowCount: number): Promise<Cost[]> {
  using heaps = new SmallHeaps();
  return await run(rowCount, heaps);
}

async function measure(workload: Workload, rowCount: number): Promise<number[]> {
  const small = await costsOf(workload, rowCount / 10);
  const microsOf = ({ cpuSeconds, rowCount: count }: Cost): number => (1e6 * cpuSeconds) / count;
  return (await costsOf(workload, rowCount)).flatMap((cost, stage) => [
    cost.rowCount,
    microsOf(cost),
    microsOf(cost) / microsOf(small[stage]!),
    cost.peakMegabytes,
    cost.pauseMs,
  ]);
}

export function sizesSuite({ isQuick, rounds }: Options): Suite {
  const nameOf = ({ name }: Workload): string => `sizes-${name}`;
  return {
    names: workloads.map(nameOf),
    sets: { sizes: workloads.map(nameOf) },
    async *run(chosen) {
      for (const workload of workloads.filter((each) => chosen.includes(nameOf(each))))
        yield ownRows(nameOf(workload), workload.stages.flatMap(figuresOf), rounds, () =>
          measure(workload, workload.rowCount / (isQuick ? 10 : 1)),
        );
    },
  };
}
