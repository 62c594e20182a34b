// A seed's connectors on the worker: creates them, waits until they have caught up, and asks for their notices.
import { setTimeout as delay } from "node:timers/promises";
import { createResyncCommand } from "@blumfeld/cli/commands/resync.ts";
import type { PlannedConnector } from "@blumfeld/cli/lake/database-connectors.ts";
import type { ResyncProgress } from "@blumfeld/connect";
import { ConnectCallError, pathOf, type ShownStatus } from "@blumfeld/connect/client";
import type { ShownNotice } from "@blumfeld/service/notices";
import { CliFailure } from "@blumfeld/terminal/failure";
import { processIo } from "@blumfeld/terminal/io";
import type { SharedWorker } from "./shared-worker.ts";
import type { Source, Trace } from "./sources.ts";
import type { Topics } from "./topics.ts";

/** The limit only ends a seed that would hang. */
const waitMsMax = 90_000;
/** The worker starts a failed task again, ten times. One that is still failed after this long has used them up. */
const failedMsMax = 15_000;
const pollMs = 750;
/** A reading of the accounts takes only a fraction of a second. */
const readingPollMs = 15;

export interface PipelineParts {
  readonly worker: SharedWorker;
  readonly source: Source;
  readonly topics: Topics;
  readonly sourceConnector: PlannedConnector;
  readonly sinks: readonly PlannedConnector[];
  /** These read none of the migrated tables. */
  readonly otherSinks: readonly PlannedConnector[];
  readonly trace: Trace;
}

export class Pipeline implements AsyncDisposable {
  readonly #parts: PipelineParts;
  readonly #names: readonly string[];
  #markCount = 0;

  constructor(parts: PipelineParts) {
    this.#parts = parts;
    this.#names = [parts.sourceConnector, ...parts.sinks, ...parts.otherSinks].map(({ name }) => name);
  }

  async create(): Promise<void> {
    const { otherSinks, sinks, sourceConnector, worker } = this.#parts;
    for (const { name } of [...sinks, ...otherSinks]) worker.addSink(name);
    for (const { config, name } of [sourceConnector, ...sinks, ...otherSinks])
      await this.#call("PUT", `${pathOf(name)}/config`, config);
  }

  async setSinks(how: "pause" | "stop" | "resume"): Promise<void> {
    const { sinks, trace } = this.#parts;
    trace(`${how} the sinks`);
    for (const { name } of sinks) await this.#call("PUT", `${pathOf(name)}/${how}`);
    if (how === "resume") return;
    await this.until(async () => {
      for (const { name } of sinks)
        if ((await this.#statusOf(name)).tasks.some(({ state }) => state !== "PAUSED"))
          return `${name} does not ${how}`;
      return null;
    });
  }

  async setSource(how: "pause" | "resume"): Promise<void> {
    this.#parts.trace(`${how} the source`);
    await this.#call("PUT", `${pathOf(this.#parts.sourceConnector.name)}/${how}`);
  }

  /** Pauses the source as soon as it reads the table again. Resolves with whether that was before the reading's end. */
  async pauseInResync(table: string): Promise<boolean> {
    const open = async () =>
      (await this.#resyncs()).find((each) => each.table.endsWith(`.${table}`) && /waiting|reading/.test(each.state));
    await this.mustResync(table);
    await this.until(async () => ((await open())?.rows === 0 ? `${table} is not read` : null), readingPollMs);
    await this.setSource("pause");
    return (await open()) !== undefined;
  }

  async restartTask(connector: string): Promise<void> {
    await this.#call("POST", `${pathOf(connector)}/tasks/0/restart`);
  }

  /** Waits until the topics have all changes that the database has now. */
  async untilSourceHasRead(): Promise<void> {
    const { source, topics } = this.#parts;
    const text = `mark ${++this.#markCount}.`;
    await source.mark(text);
    await this.until(async () => ((await topics.hasMark(text)) ? null : "the source does not reach the log's end"));
    // The first mark may be a row of the snapshot, which then has further tables to read.
    if (this.#markCount === 1) await this.untilSourceHasRead();
  }

  /** Waits until no table is being read, and the sinks have all records. Returns a text that changes with the topics. */
  async untilAtRest(): Promise<string> {
    const { sinks, topics } = this.#parts;
    let state = "";
    await this.until(async () => {
      const resyncs = await this.#resyncs();
      const open = resyncs.find((each) => each.state === "waiting" || each.state === "reading");
      if (open !== undefined) return `the reading of ${open.table} does not end`;
      const ends = await topics.ends();
      for (const { name } of sinks)
        if (!(await topics.isReadBy(name, ends))) return `${name} does not reach the ends ${JSON.stringify(ends)}`;
      topics.onReadByAll(ends);
      state = JSON.stringify([resyncs, ends]);
      return null;
    });
    return state;
  }

  /** By the connector's name. Throws if a task has failed for good. */
  async notices(): Promise<Map<string, readonly ShownNotice[]>> {
    await this.until(async () => (await this.#failures()).at(0) ?? null);
    const statuses = await Promise.all(this.#names.map((name) => this.#statusOf(name)));
    return new Map(statuses.map(({ name, notices = [] }) => [name, notices]));
  }

  /** Runs `blum resync`. It returns when the request is stored. Resolves with its error, or with null. */
  async resync(table: string): Promise<string | null> {
    const { source, sourceConnector, trace, worker } = this.#parts;
    const words = [sourceConnector.name, `${source.namespace}.${table}`, "--no-wait"];
    trace(`blum resync ${words.join(" ")}`);
    const io = { ...processIo, environment: { BLUM_CONNECT: worker.url }, out: (text: string) => trace(text.trim()) };
    try {
      await createResyncCommand(io).parseAsync(words, { from: "user" });
      return null;
    } catch (error) {
      if (!(error instanceof CliFailure)) throw error;
      trace(error.message);
      return error.message;
    }
  }

  /** Like `resync`, but tries again as long as the refusal says so. */
  async mustResync(table: string): Promise<void> {
    await this.until(async () => {
      const error = await this.resync(table);
      if (error === null || /try again/i.test(error)) return error;
      throw new Error(`blum resync refuses ${table}: ${error}`);
    });
  }

  async #resyncs(): Promise<readonly ResyncProgress[]> {
    const path = `${pathOf(this.#parts.sourceConnector.name)}/resyncs`;
    return ((await this.#call("GET", path)) as { readonly resyncs: readonly ResyncProgress[] }).resyncs;
  }

  #statusOf(name: string): Promise<ShownStatus> {
    return this.#call("GET", `${pathOf(name)}/status`) as Promise<ShownStatus>;
  }

  async #failures(): Promise<string[]> {
    const statuses = await this.#parts.worker.client.connectors();
    return statuses
      .filter(({ name }) => this.#names.includes(name))
      .flatMap(({ connector, name, tasks }) =>
        [connector, ...tasks].flatMap(({ state, trace }) => (state === "FAILED" ? `${name} has failed: ${trace}` : [])),
      );
  }

  /** The worker refuses requests during a rebalance, and does not know a status or a task at once. */
  async #call(method: string, path: string, body?: unknown): Promise<unknown> {
    let result: unknown;
    await this.until(async () => {
      try {
        result = await this.#parts.worker.client.call(method, path, body);
        return null;
      } catch (error) {
        if (error instanceof ConnectCallError && [404, 409, 503].includes(error.status)) return error.message;
        throw error;
      }
    });
    return result;
  }

  /** `obstacleOf` returns what is still in the way, or null. */
  async until(obstacleOf: () => Promise<string | null>, pauseMs = pollMs): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += pauseMs) {
      const obstacle = await obstacleOf();
      if (obstacle === null) return;
      const failures = waitedMs % failedMsMax === 0 && waitedMs > 0 ? await this.#failures() : [];
      if (failures.length > 0 || waitedMs >= waitMsMax)
        throw new Error([...new Set([obstacle, ...failures])].join("\n    "));
      await delay(pauseMs);
    }
  }

  /** The other seeds of the worker go on, and should not share it with connectors that have nothing more to do. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of this.#names) await this.#call("DELETE", pathOf(name));
    // A sink that is still stopping would retry its last commit for a minute, and hold up the worker's other seeds.
    this.#parts.worker.atEnd(() => this.#parts.topics.deleteAll());
  }
}
