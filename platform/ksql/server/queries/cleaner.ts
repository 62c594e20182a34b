// Deletes the groups, internal topics and subjects of terminated queries and of ended push queries. It works from what
// the cluster lists, so any server finishes what a killed one has left.
import { backoffMs, housekeepingMs, OneAtATime, sideBySide, sleep } from "@blumfeld/core/base";
import { applicationIdOf, isInternalOf, pushApplicationIn } from "../base/names.ts";
import type { CommandLog } from "../commands/command-log.ts";
import { ChangelogSegments } from "./changelog-segments.ts";
import type { ServerParts } from "./parts.ts";

const firstRetryMs = 500;
const intervalMs = 60_000;

export class Cleaner {
  /** The application ids of the push queries that run on this server. */
  readonly runningPushIds = new Set<string>();
  readonly #parts: ServerParts;
  readonly #log: CommandLog;
  readonly #segments: ChangelogSegments;
  #interrupt = new AbortController();
  readonly #sweeps = new OneAtATime();
  #running: Promise<void> | null = null;
  #isClosed = false;

  constructor(parts: ServerParts, log: CommandLog) {
    this.#parts = parts;
    this.#log = log;
    this.#segments = new ChangelogSegments(parts.context);
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Call this when a query has stopped. */
  wake(): void {
    this.#interrupt.abort();
  }

  /**
   * Deletes what ended queries have left, after any sweep that is under way. Resolves with the application ids of the
   * terminated queries that another server still runs.
   */
  sweep(): Promise<readonly string[]> {
    return this.#sweeps.run(() => this.#sweep());
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.wake();
    await this.#running;
  }

  /**
   * Sweeps once a minute and when it is woken. While another server still runs a terminated query, it retries sooner.
   */
  async #run(): Promise<void> {
    const { logger, timers } = this.#parts.context;
    let retries = 0;
    while (!this.#isClosed) {
      this.#interrupt = new AbortController();
      const { signal } = this.#interrupt;
      const stillRunning = await this.sweep().catch((err: unknown) => {
        if (!this.#isClosed) logger.warn({ err }, "what ended queries have left cannot be deleted now");
        return [];
      });
      const pauseMs = housekeepingMs(timers, intervalMs);
      await sleep(timers, stillRunning.length === 0 ? pauseMs : backoffMs(firstRetryMs, pauseMs, retries), signal);
      retries = signal.aborted || stillRunning.length === 0 ? 0 : retries + 1;
    }
  }

  /**
   * Finds the ended queries that still have a group, a topic or a subject, deletes their groups, and then the internal
   * topics and subjects of those whose group is gone. Any push query that does not run on this server is tried too.
   * Returns the application ids of the terminated persistent queries whose groups still have members.
   */
  async #sweep(): Promise<readonly string[]> {
    const { context, serviceClients, serviceId } = this.#parts;
    const { admin } = context;
    if (this.#log.failure !== null) return [];
    const [topics, groups, subjects] = await Promise.all([admin.listTopics(), admin.listGroups(), this.#subjects()]);
    // The commands are read after the listing, so that the history knows every query that has something in the lists.
    await this.#log.readToEnd();
    const { catalog, terminated } = this.#log.history;
    const idsOf = (ids: Iterable<string>) => [...ids].map((id) => applicationIdOf(serviceId, id));
    const activeIds = idsOf(catalog.queries.keys());
    await this.#segments.follow(topics, activeIds);
    const terminatedIds = new Set(idsOf(terminated));
    /** Returns the id of the ended application to which a group, a topic or a subject belongs, or null. */
    const endedApplicationOf = (name: string): string | null => {
      const pushId = pushApplicationIn(serviceId, name);
      if (pushId !== null) return this.runningPushIds.has(pushId) ? null : pushId;
      if (terminatedIds.has(name)) return name;
      // An internal name is `<application id>-<rest>`, and an id may contain hyphens. The longest id that fits wins.
      const prefixes = [...name.matchAll(/-/g)].map(({ index }) => name.slice(0, index));
      return prefixes.findLast((id) => terminatedIds.has(id) && isInternalOf(id, name, activeIds)) ?? null;
    };
    const names = [...groups.map(({ groupId }) => groupId), ...topics.map(({ name }) => name), ...subjects];
    const endedIds = [...new Set(names.flatMap((name) => endedApplicationOf(name) ?? []))];
    if (endedIds.length === 0) return [];
    // Brokers refuse to delete a group with members, so nothing is deleted under a server that still runs the query.
    const groupDeletions = await admin.deleteGroups(endedIds);
    const deletedGroups = new Set(
      groupDeletions
        .filter(({ error }) => error === null || error.code === "GROUP_ID_NOT_FOUND")
        .map(({ groupId }) => groupId),
    );
    const isLeftover = (name: string) => !deletedGroups.has(name) && deletedGroups.has(endedApplicationOf(name) ?? "");
    const leftovers = topics.filter(({ name }) => isLeftover(name)).map(({ id }) => ({ id }));
    const topicDeletions = leftovers.length === 0 ? [] : await admin.deleteTopics(leftovers);
    await sideBySide(subjects.filter(isLeftover), (subject) => serviceClients.registry!.deleteSubject(subject));
    const failed = [...groupDeletions, ...topicDeletions].find(
      ({ error }) => error !== null && !/NOT_FOUND|NON_EMPTY|UNKNOWN_TOPIC/.test(error.code),
    );
    if (failed !== undefined) throw failed.error;
    return endedIds.filter((id) => terminatedIds.has(id) && !deletedGroups.has(id));
  }

  /**
   * Lists the service's internal subjects, or none if the registry fails: that must not keep the topics from being
   * deleted.
   */
  async #subjects(): Promise<readonly string[]> {
    const { context, serviceClients, serviceId } = this.#parts;
    const listed = serviceClients.registry?.subjects(`_confluent-ksql-${serviceId}`) ?? Promise.resolve([]);
    return listed.catch((err: unknown) => {
      context.logger.debug({ err }, "the subjects of ended queries are deleted later");
      return [];
    });
  }
}
