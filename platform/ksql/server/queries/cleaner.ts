// Deletes the groups, internal topics and subjects of terminated queries and of ended push queries. It works from what
// the cluster lists, so any server finishes what a killed one has left.
import { backoffMs, sleep } from "@blumfeld/core/base";
import { applicationIdOf, isInternalOf, pushApplicationIn } from "../base/names.ts";
import type { CommandLog } from "../commands/command-log.ts";
import type { Parts } from "./parts.ts";

const firstRetryMs = 500;
const intervalMs = 60_000;

export class Cleaner {
  /** The application ids of the push queries that run on this server. */
  readonly pushing = new Set<string>();
  readonly #parts: Parts;
  readonly #log: CommandLog;
  #interrupt = new AbortController();
  #sweeping: Promise<unknown> = Promise.resolve();
  #running: Promise<void> | null = null;
  #isClosed = false;

  constructor(parts: Parts, log: CommandLog) {
    this.#parts = parts;
    this.#log = log;
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Call this when a query has stopped. */
  wake(): void {
    this.#interrupt.abort();
  }

  /** Resolves with the application ids of the terminated queries that another server still runs. */
  sweep(): Promise<readonly string[]> {
    const swept = this.#sweeping.then(() => this.#sweep());
    // The caller gets the error.
    this.#sweeping = swept.catch(() => {});
    return swept;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.wake();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { logger, timers } = this.#parts.context;
    for (let retries = 0; !this.#isClosed; ) {
      this.#interrupt = new AbortController();
      const { signal } = this.#interrupt;
      const left = await this.sweep().catch((err: unknown) => {
        if (!this.#isClosed) logger.warn({ err }, "what ended queries have left cannot be deleted now");
        return [];
      });
      await sleep(timers, left.length === 0 ? intervalMs : backoffMs(firstRetryMs, intervalMs, retries), signal);
      retries = signal.aborted || left.length === 0 ? 0 : retries + 1;
    }
  }

  async #sweep(): Promise<readonly string[]> {
    const { context, neighbours, serviceId } = this.#parts;
    const { admin } = context;
    if (this.#log.failure !== null) return [];
    const [topics, groups, subjects] = await Promise.all([admin.listTopics(), admin.listGroups(), this.#subjects()]);
    // After the listing: whatever is in it then belongs to a query that the history knows.
    await this.#log.readToEnd();
    const { catalog, terminated } = this.#log.history;
    const idsOf = (ids: Iterable<string>) => [...ids].map((id) => applicationIdOf(serviceId, id));
    const [living, ended] = [idsOf(catalog.queries.keys()), new Set(idsOf(terminated))];
    const ownerOf = (name: string): string | null => {
      const pushed = pushApplicationIn(serviceId, name);
      if (pushed !== null) return this.pushing.has(pushed) ? null : pushed;
      const beginnings = [...name.matchAll(/-/g)].map(({ index }) => name.slice(0, index));
      return ended.has(name)
        ? name
        : (beginnings.findLast((id) => ended.has(id) && isInternalOf(id, name, living)) ?? null);
    };
    const names = [...groups.map(({ groupId }) => groupId), ...topics.map(({ name }) => name), ...subjects];
    const owners = [...new Set(names.flatMap((name) => ownerOf(name) ?? []))];
    if (owners.length === 0) return [];
    // Brokers refuse to delete a group with members, so nothing is deleted under a server that still runs the query.
    const outcomes = await admin.deleteGroups(owners);
    const gone = new Set(
      outcomes
        .filter(({ error }) => error === null || error.code === "GROUP_ID_NOT_FOUND")
        .map(({ groupId }) => groupId),
    );
    const isGone = (name: string) => !gone.has(name) && gone.has(ownerOf(name) ?? "");
    const deleted = topics.filter(({ name }) => isGone(name)).map(({ id }) => ({ id }));
    const results = deleted.length === 0 ? [] : await admin.deleteTopics(deleted);
    for (const subject of subjects.filter(isGone)) await neighbours.registry!.deleteSubject(subject);
    const failed = [...outcomes, ...results].find(
      ({ error }) => error !== null && !/NOT_FOUND|NON_EMPTY|UNKNOWN_TOPIC/.test(error.code),
    );
    if (failed !== undefined) throw failed.error;
    return owners.filter((id) => ended.has(id) && !gone.has(id));
  }

  /** A registry that is away must not keep the topics from being deleted. */
  async #subjects(): Promise<readonly string[]> {
    const { context, neighbours, serviceId } = this.#parts;
    const listed = neighbours.registry?.subjects(`_confluent-ksql-${serviceId}`) ?? Promise.resolve([]);
    return listed.catch((err: unknown) => {
      context.logger.debug({ err }, "the subjects of ended queries are deleted later");
      return [];
    });
  }
}
