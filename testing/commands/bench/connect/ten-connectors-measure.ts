// Measures the memory of a Connect worker with ten connectors, and how long it takes to start with them.
import { setTimeout as delay } from "node:timers/promises";
import { LineCopy } from "../../compat/connect/line-copy.ts";
import { startWorker, type WorkerKind } from "../../compat/connect/workers.ts";
import type { Figure } from "../measure.ts";
import { residentMegabytes } from "../process-figures.ts";
import type { ConnectMeasure, ConnectMeasureOptions } from "./connect-measures.ts";
import { createConnectors } from "./create-connectors.ts";

const copyMsMax = 60_000;

export class TenConnectorsMeasure implements ConnectMeasure {
  readonly title = "ten connectors";
  readonly figures: readonly Figure[] = [
    { name: "memory with ten connectors", unit: "MB", better: "lower" },
    { name: "start with ten connectors, to the first answer", unit: "s", better: "lower", bound: 1 },
  ];
  readonly #options: ConnectMeasureOptions;
  #runCount = 0;

  constructor(options: ConnectMeasureOptions) {
    this.#options = options;
  }

  async run(kind: WorkerKind): Promise<number[]> {
    const { bootstrap, folder, isQuick } = this.#options;
    const group = `ten-${this.#runCount++}`;
    const plan = { kind, folder, bootstrap, group };
    // Each `LineCopy` has two connectors, a source and a sink, so there are ten.
    const copies = [1, 2, 3, 4, 5].map((number) => new LineCopy(folder, `${group}-${number}`));
    let memory: number;
    {
      await using worker = await startWorker(plan);
      await createConnectors(worker, copies);
      for (const copy of copies) copy.append(isQuick ? 100 : 10_000);
      for (const untilMs = performance.now() + copyMsMax; copies.some((copy) => copy.output !== copy.input);) {
        if (performance.now() > untilMs) throw new Error(`no whole copies after ${copyMsMax / 1000} s`);
        await delay(100);
      }
      await delay(isQuick ? 1_000 : 10_000);
      memory = residentMegabytes(worker.pid);
      await worker.stop();
    }
    await using worker = await startWorker(plan);
    await worker.stop();
    return [memory, worker.readySeconds];
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}
