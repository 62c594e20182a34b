// Tests that Java's Connect worker and this project's can continue each other's work, and can work together in one
// group. `npm run check -- compat connect-worker` fetches Java's.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { type Subject, startSubject } from "../../../suites/client/subject.ts";
import { LineCopy } from "./line-copy.ts";
import { type ConnectWorker, propertiesText, startWorker, type WorkerKind, type WorkerPlan } from "./workers.ts";

const minutes = 60_000;
const patience = { timeout: minutes, interval: 200 };
const heap = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

interface Part {
  readonly state: string;
  readonly worker_id: string;
}
interface Expanded {
  readonly info: { readonly config: unknown; readonly tasks: readonly unknown[]; readonly type: string };
  readonly status: { readonly connector: Part; readonly tasks: readonly Part[] };
}

async function expanded(worker: ConnectWorker): Promise<readonly [name: string, connector: Expanded][]> {
  const all = await worker.ask("GET", "/connectors?expand=info&expand=status");
  return Object.entries(all as Readonly<Record<string, Expanded>>);
}

/** Returns the configuration, the tasks and the states of all connectors, by the connectors' names. Leaves out which worker runs them. */
async function shown(worker: ConnectWorker): Promise<Readonly<Record<string, unknown>>> {
  const entries = (await expanded(worker)).map(([name, { info, status }]) => {
    const states = [status.connector, ...status.tasks].map(({ state }) => state);
    return [name, { config: info.config, type: info.type, tasks: info.tasks, states }] as const;
  });
  return Object.fromEntries(entries);
}

async function offsetsOf(worker: ConnectWorker, copy: LineCopy): Promise<unknown[]> {
  const ask = (name: string): Promise<unknown> => worker.ask("GET", `/connectors/${name}/offsets`);
  return Promise.all([copy.source, copy.sink].map(ask));
}

/**
 * The offsets that the source and the sink of a `LineCopy` have when everything is copied. This project's source also stores how the file begins, and Java's
 * source ignores this.
 */
const offsetsFor = ({ input, inputFile, position, topic }: LineCopy): unknown[] => [
  { offsets: [{ partition: { filename: inputFile }, offset: { position } }] },
  {
    offsets: [
      {
        partition: { kafka_topic: topic, kafka_partition: 0 },
        offset: { kafka_offset: input.split("\n").length - 1 },
      },
    ],
  },
];

/** Sends a change to the worker's REST API until it is accepted. During a rebalance, Java's worker and this project's both answer 409. */
const change = (worker: ConnectWorker, method: string, path: string, body?: unknown): Promise<unknown> =>
  vi.waitFor(() => worker.ask(method, path, body), patience);

async function create(worker: ConnectWorker, { configs }: LineCopy): Promise<void> {
  for (const [name, config] of Object.entries(configs))
    await change(worker, "PUT", `/connectors/${name}/config`, config);
}

/** Appends lines to the input files, and waits until the output files have each of them once. */
async function copyMore(copies: readonly LineCopy[]): Promise<void> {
  for (const copy of copies) copy.append(1000);
  for (const copy of copies) await vi.waitFor(() => expect(copy.output).toBe(copy.input), patience);
}

describe("Java's worker and this one", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-workers-"));
  let broker: Subject;
  beforeAll(async () => {
    broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  });
  afterAll(async () => {
    await broker.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const start = (kind: WorkerKind, group: string, more: Partial<WorkerPlan> = {}): Promise<ConnectWorker> => {
    const properties = { "offset.flush.interval.ms": 500, ...more.properties };
    return startWorker({ kind, folder, bootstrap: broker.bootstrap, group, heap, ...more, properties });
  };

  test("take turns, and keep configurations, states and offsets", { timeout: 10 * minutes }, async () => {
    const [copy, paused, stopped, deleted] = ["kept", "paused", "stopped", "deleted"].map(
      (name) => new LineCopy(folder, name),
    ) as [LineCopy, LineCopy, LineCopy, LineCopy];
    let before: unknown = {};
    for (const [turn, kind] of (["java", "blumfeld", "java", "blumfeld"] as const).entries()) {
      await using worker = await start(kind, "turns");
      await vi.waitFor(async () => expect(await shown(worker)).toEqual(before), patience);
      if (turn === 0) {
        for (const each of [copy, paused, stopped, deleted]) await create(worker, each);
        await copyMore([copy, paused, stopped, deleted]);
        await change(worker, "PUT", `/connectors/${paused.source}/pause`);
        await change(worker, "PUT", `/connectors/${stopped.source}/stop`);
        for (const name of [deleted.source, deleted.sink]) await change(worker, "DELETE", `/connectors/${name}`);
      } else {
        // The offsets that the previous worker stored must be there before this worker copies anything new.
        expect(await offsetsOf(worker, copy)).toMatchObject(offsetsFor(copy));
      }
      const config = { ...copy.configs[copy.source], note: `changed in turn ${turn}` };
      await change(worker, "PUT", `/connectors/${copy.source}/config`, config);
      await copyMore([copy]);
      await vi.waitFor(async () => expect(await offsetsOf(worker, copy)).toMatchObject(offsetsFor(copy)), patience);
      const running = { states: ["RUNNING", "RUNNING"] };
      await vi.waitFor(async () => {
        before = await shown(worker);
        expect(before).toMatchObject({
          [copy.source]: { ...running, config },
          [copy.sink]: running,
          [paused.source]: { states: ["PAUSED", "PAUSED"] },
          [paused.sink]: running,
          [stopped.source]: { states: ["STOPPED"], tasks: [] },
          [stopped.sink]: running,
        });
      }, patience);
      expect(Object.keys(before as object)).toHaveLength(6);
      await worker.stop();
    }
    // Java's worker and this project's have taken turns. Now the paused and the stopped connector are resumed, and must continue where they were.
    await using worker = await start("java", "turns");
    for (const { source } of [paused, stopped]) await change(worker, "PUT", `/connectors/${source}/resume`);
    await copyMore([copy, paused, stopped]);
    await worker.stop();
  });

  test("share the work of one group, whichever leads", { timeout: 10 * minutes }, async () => {
    const copies = [1, 2, 3, 4].map((number) => new LineCopy(folder, `shared-${number}`));
    /** Waits until `count` connectors with one task each run, divided equally among `workers`. Every worker must report the same. */
    const settled = (workers: readonly ConnectWorker[], count: number): Promise<void> =>
      vi.waitFor(async () => {
        for (const worker of workers) {
          const statuses = (await expanded(worker)).map(([, { status }]) => status);
          const parts = statuses.flatMap(({ connector, tasks }) => [connector, ...tasks]);
          expect(parts.map(({ state }) => state)).toEqual(Array.from({ length: 2 * count }, () => "RUNNING"));
          for (const { id } of workers)
            expect(parts.filter((part) => part.worker_id === id)).toHaveLength((2 * count) / workers.length);
        }
      }, patience);
    await using java = await start("java", "together");
    await using ours = await start("blumfeld", "together");
    for (const [index, copy] of copies.entries()) await create(index % 2 === 0 ? ours : java, copy);
    await settled([java, ours], 8);
    await copyMore(copies);
    await java.stop();
    await settled([ours], 8);
    await copyMore(copies);
    // Now this project's worker leads the group. So Java's worker has to forward some of the requests that it gets to this project's worker.
    await using javaAgain = await start("java", "together");
    await settled([ours, javaAgain], 8);
    for (const [index, name] of ["fifth", "sixth"].entries()) {
      copies.push(new LineCopy(folder, name));
      await create(index === 0 ? javaAgain : ours, copies.at(-1)!);
    }
    await settled([ours, javaAgain], 12);
    await copyMore(copies);
    await ours.stop();
    await settled([javaAgain], 12);
    await copyMore(copies);
    // A killed worker does not store its last offsets, so some lines may be copied twice. None may be missing.
    await using last = await start("blumfeld", "together");
    await settled([javaAgain, last], 12);
    for (const copy of copies) copy.append(1000);
    await javaAgain[Symbol.asyncDispose]();
    await settled([last], 12);
    for (const copy of copies) {
      copy.append(1000);
      const lines = new Set(copy.input.split("\n"));
      await vi.waitFor(() => expect(new Set(copy.output.split("\n"))).toEqual(lines), patience);
    }
  });

  test("go on from each other's files of offsets", { timeout: 10 * minutes }, async () => {
    const copy = new LineCopy(folder, "alone");
    const connectorFiles = Object.entries(copy.configs).map(([name, config]) => {
      const file = join(folder, `${name}.properties`);
      writeFileSync(file, propertiesText({ name, ...config }));
      return file;
    });
    const properties = { "offset.storage.file.filename": join(folder, "offsets") };
    for (const kind of ["java", "blumfeld", "java", "blumfeld"] as const) {
      await using worker = await start(kind, "alone", { connectorFiles, properties });
      await copyMore([copy]);
      await worker.stop();
    }
  });
});
