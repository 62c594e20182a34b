// Carries out a change of the catalog: checks it against all stored commands, creates the topic and the subjects that
// it needs, stores its command, and then deletes the topic and the subjects that it drops.

import { backoffMs, OneAtATime, sleep, withJitter } from "@blumfeld/core/base";
import type { AuditOutcome } from "@blumfeld/core/security";
import { outcomeOf, type User } from "@blumfeld/service";
import type { StoredChange } from "../api/index.ts";
import { errorText, refusal } from "../base/errors.ts";
import type { Catalog } from "../catalog/catalog.ts";
import type { Command } from "../catalog/command.ts";
import {
  type Change,
  type Cluster,
  type Effects,
  environmentOf,
  NotUndone,
  performDeletions,
  withCreations,
} from "../engine/index.ts";
import { queryFailure, unavailable } from "./base/failures.ts";
import { applicationIdOf } from "./base/names.ts";
import { type CommandLog, UnknownOutcome } from "./commands/command-log.ts";
import type { Cleaner } from "./queries/cleaner.ts";
import type { ServerParts } from "./queries/parts.ts";
import type { PersistentQueries } from "./queries/persistent-queries.ts";
import { definitionBudget, ownCount, queryBudget } from "./users/budgets.ts";
import { redeclareSource, undeclaredWarnings } from "./users/declared-tables.ts";
import { accessesOf } from "./users/permissions.ts";
import { startOffsetsOf, TopicAppeared, UserCluster } from "./users/user-cluster.ts";

export type Prepare = (catalog: Catalog, queryNumber: number) => Promise<Change>;

const attemptsMax = 20;
const leftoverRetryMs = 250;
const leftoverRetriesMax = 40;

/**
 * Carries out the statements that change the catalog. Servers do not lock the command topic, so a change that another
 * server overtakes is prepared again on the new catalog (see docs/internals/design/ksql.md).
 */
export class Changes {
  readonly #parts: ServerParts;
  readonly #log: CommandLog;
  readonly #queries: PersistentQueries;
  readonly #cleaner: Cleaner;
  /** The changes of one server take turns, so that only servers race. */
  readonly #changes = new OneAtATime();

  constructor(parts: ServerParts, log: CommandLog, queries: PersistentQueries, cleaner: Cleaner) {
    this.#parts = parts;
    this.#log = log;
    this.#queries = queries;
    this.#cleaner = cleaner;
  }

  /**
   * Rejects if the user may not make the change. For a change that starts a query, it also checks the limits on the
   * number of persistent queries, and that the user may use the query's consumer group.
   */
  async check(user: User, change: Change, catalog: Catalog): Promise<void> {
    const { context, permissions, serviceId } = this.#parts;
    await permissions.requireChange(user, change, catalog, this.#log.history);
    const { query, source, type } = change.command ?? {};
    if (source !== undefined) await this.#checkBudget(user, "sources", source.name, catalog);
    if (type !== undefined) await this.#checkBudget(user, "types", type.name, catalog);
    if (query === undefined) return;
    const limit = context.settings.get("ksql.query.persistent.active.limit");
    if (!catalog.queries.has(query.id) && catalog.queries.size >= limit)
      throw refusal(
        `There are ${catalog.queries.size} persistent queries, and ksql.query.persistent.active.limit is ${limit}. Terminate one, or raise the limit.`,
      );
    if (!catalog.queries.has(query.id)) {
      const own = [...catalog.queries.values()].filter(({ owner }) => owner?.name === user.name);
      queryBudget(context, "persistent").check(await context.rights.of(user), own.length);
    }
    const groupId = applicationIdOf(serviceId, query.id);
    // If the permission is missing, the error suggests an ACL for the group id without the query's number, because the
    // next attempt may get another number.
    const aclPrefix = groupId.replace(/\d+$/, "");
    await permissions.requireGroup(user, groupId, aclPrefix);
    // The query will run as this user after the request has ended. This rejects if the server cannot arrange that.
    await context.owners.of(user);
  }

  async #checkBudget(user: User, kind: "sources" | "types", name: string, catalog: Catalog): Promise<void> {
    if (user.name === null || catalog[kind].has(name)) return;
    const { context } = this.#parts;
    const { history } = this.#log;
    definitionBudget(context, kind).check(await context.rights.of(user), ownCount(user.name, kind, catalog, history));
  }

  /**
   * Like `check`, for the trial run before any statement of a request is performed. A change that is refused then never
   * reaches `perform`, so its refusal is written to the audit log here.
   */
  async checkAhead(user: User, change: Change, catalog: Catalog): Promise<void> {
    try {
      await this.check(user, change, catalog);
    } catch (error) {
      this.#audit(user, change, outcomeOf(error));
      throw error;
    }
  }

  /**
   * Carries out a change, and writes the outcome to the audit log. `prepare` makes the change from the catalog, and is
   * called again if another server changes the catalog first. Its latest result is kept, so that a failure can be
   * audited too.
   */
  async perform(user: User, prepare: Prepare): Promise<StoredChange> {
    let latest: Change | undefined;
    const remembered: Prepare = async (catalog, queryNumber) => {
      latest = await prepare(catalog, queryNumber);
      return latest;
    };
    try {
      const change = await this.#perform(user, remembered);
      this.#audit(user, change, "done");
      return change;
    } catch (error) {
      if (latest !== undefined) this.#audit(user, latest, outcomeOf(error));
      throw error;
    }
  }

  /** Writes an entry to the audit log for each stream, type, query or topic that the change touches. */
  #audit({ name }: User, { command, effects }: Change, outcome: AuditOutcome): void {
    if (command === null || name === null) return;
    const { audit } = this.#parts.context;
    // The statement's literals are left out, because the readers of the audit log may not see its stream.
    const what = command.statement.replace(/'(?:[^']|'')*'/g, "'…'");
    for (const access of accessesOf(command, effects)) {
      if (outcome === "done") audit.access(name, access, true);
      audit.change(name, access, outcome, { what });
    }
  }

  /** Stores the command after this server's earlier changes, and then deletes the topic and subjects that it drops. */
  async #perform(user: User, prepare: Prepare): Promise<StoredChange> {
    const change = await this.#changes.run(() => this.#attempt(user, prepare, 0, {}));
    if (change instanceof UnknownOutcome)
      throw unavailable(`${change.message}. It may take effect later: check with SHOW before you send it again.`);
    if (change.command?.terminate !== undefined) await this.#queries.stopped();
    const cluster = new UserCluster(user, this.#parts.serviceClients.registryOf(user));
    await performDeletions(change.effects, cluster).catch((error: unknown) => {
      const left = [change.effects.deleteTopic, ...(change.effects.deleteSubjects ?? [])].join(", ");
      throw unavailable(`${change.message} But the deletion has failed: ${errorText(error)}. Delete ${left} yourself.`);
    });
    return change;
  }

  /**
   * Makes one attempt to store a change: prepares it on the latest catalog, creates its topic and subjects, and appends
   * its command to the command topic. It calls itself again if another server has appended a command first, or if
   * somebody else has just created the topic. `createdEarlier` is what the earlier attempts have created.
   *
   * `withCreations` deletes the new topic and subjects if `store` throws. So an UnknownOutcome (the write was not
   * confirmed) is returned and not thrown, because the topic must then stay.
   */
  async #attempt(
    user: User,
    prepare: Prepare,
    attempt: number,
    createdEarlier: Effects,
  ): Promise<StoredChange | UnknownOutcome> {
    const log = this.#log;
    const { random, timers } = this.#parts.context;
    if (attempt === attemptsMax)
      throw unavailable("Other servers keep changing the catalog. Send the statement again.");
    // The delay grows from 5 ms to 500 ms, and is random, so that two servers do not collide again.
    if (attempt > 0) await sleep(timers, withJitter(backoffMs(5, 500, attempt), random, 0.9));
    await log.readToEnd().catch((error: unknown) => Promise.reject(unavailable(errorText(error))));
    const { catalog, last, queryNumber } = log.history;
    const change = await prepare(catalog, queryNumber);
    if (change.command === null) return { ...change, sequenceNumber: -1 };
    await this.check(user, change, catalog);
    await this.#removeLeftovers(change.command);
    const hasCreatedTopic =
      createdEarlier.createTopic !== undefined && createdEarlier.createTopic.name === change.effects.createTopic?.name;
    const effects = hasCreatedTopic ? { ...change.effects, createTopic: undefined } : change.effects;
    const { command: prepared } = change;
    let hasBegunStoring = false;
    const store = async () => {
      hasBegunStoring = true;
      const command = await this.#completeCommand(user, prepared, catalog);
      const sequenceNumber = await log.append(change.id, command, last).catch((error: unknown) => {
        if (error instanceof UnknownOutcome) return error;
        throw error;
      });
      // Null means that another command has come first. The retry runs inside `withCreations`, so what this attempt has
      // created is deleted only if all later ones fail too.
      if (sequenceNumber === null)
        return this.#attempt(user, prepare, attempt + 1, { ...createdEarlier, ...change.effects });
      if (sequenceNumber instanceof UnknownOutcome) return sequenceNumber;
      const warnings = [...(change.warnings ?? []), ...(await this.#redeclare(user, change, catalog))];
      return { ...change, command, sequenceNumber, warnings };
    };
    const cluster = this.#clusterForCreations(user);
    const topic = change.command.source?.topic ?? "";
    return withCreations(effects, cluster, store, () => this.#isTopicAdopted(topic, catalog)).catch(
      (error: unknown) => {
        if (error instanceof NotUndone) throw queryFailure(error);
        if (hasBegunStoring || !(error instanceof TopicAppeared)) throw error;
        // Somebody else has created the topic since it was looked up. The next attempt finds it.
        return this.#attempt(user, prepare, attempt + 1, createdEarlier);
      },
    );
  }

  /** Tells the cluster the new columns of a table, and returns warnings. Does not reject, because the command is stored. */
  async #redeclare(user: User, { command, effects }: Change, catalog: Catalog): Promise<string[]> {
    const source = command?.source;
    const [before, after] = [catalog, this.#log.history.catalog].map(
      ({ sources }) => source && sources.get(source.name),
    );
    if (after === undefined) return [];
    const { logger } = this.#parts.context;
    try {
      if (before === undefined && !after.isDerived)
        return effects.createTopic === undefined ? await undeclaredWarnings(await user.admin(), after) : [];
      await redeclareSource(await user.admin(), before, after, logger);
    } catch (error) {
      logger.warn({ err: error, topic: after.topic }, "the table's new columns are not stored in its topic's settings");
    }
    return [];
  }

  /**
   * Returns the cluster on which a statement creates its topic. It acts as the user. But a user who may create a topic
   * need not be allowed to delete it, so the server undoes a creation if the user cannot.
   */
  #clusterForCreations(user: User): Cluster {
    const { context, serviceClients } = this.#parts;
    const asUser = new UserCluster(user, null);
    const asServer = new UserCluster(context.owners.userOf(null), null);
    return {
      registry: serviceClients.registryOf(user),
      topic: (name) => asUser.topic(name),
      createTopic: (topic) => asUser.createTopic(topic),
      deleteTopic: (name) => asUser.deleteTopic(name).catch(() => asServer.deleteTopic(name)),
    };
  }

  /** Whether a command that was stored since the catalog was `before` uses the topic. The topic must then stay. */
  #isTopicAdopted(topic: string, before: Catalog): boolean {
    const { sources } = this.#log.history.catalog;
    return [...sources.values()].some((each) => each.topic === topic && each !== before.sources.get(each.name));
  }

  /**
   * Adds to a command who has sent it. If it starts a query, it also adds the owner as whom the query runs, and the
   * offsets at which it begins, so that all servers begin at the same ones. A replaced query keeps its start offsets
   * and its defaults.
   */
  async #completeCommand(user: User, command: Command, catalog: Catalog): Promise<Command> {
    const { clientId, context, functions, permissions, serviceId } = this.#parts;
    const signed = { ...command, user: user.name ?? undefined };
    if (command.query === undefined) return signed;
    const query = catalog.with(command).queries.get(command.query.id)!;
    // The brokers name the permissions on a topic only once it exists.
    await permissions.requireQuery(user, query);
    const replaced = catalog.queries.get(query.id);
    const sources = query.sources.map((name) => query.inputs.sources.get(name)!);
    const startOffsets =
      replaced === undefined
        ? await startOffsetsOf(await user.admin(), sources, environmentOf(query, functions).settings)
        : replaced.startOffsets;
    const readsCommitted = replaced === undefined || replaced.readsCommitted;
    const transactionalId = `${applicationIdOf(serviceId, query.id)}-${clientId}-1`;
    const isOfEarlierRelease = replaced !== undefined && replaced.transactionObstacle === undefined;
    const transactionObstacle = isOfEarlierRelease
      ? undefined
      : await (await user.admin()).transactionObstacle(transactionalId);
    const owner = (await context.owners.of(user)) ?? undefined;
    return { ...signed, query: { ...command.query, owner, startOffsets, readsCommitted, transactionObstacle } };
  }

  /**
   * If the command's query reuses the id of a terminated one, waits until the group and the internal topics of that one
   * are deleted. Otherwise the new query would continue from the old offsets and state.
   */
  async #removeLeftovers({ query }: Command): Promise<void> {
    if (query === undefined || !this.#log.history.terminated.has(query.id)) return;
    const { context, serviceId } = this.#parts;
    await this.#queries.stopped();
    const applicationId = applicationIdOf(serviceId, query.id);
    for (let retries = 0; ; retries++) {
      const stillRunning = await this.#cleaner.sweep();
      if (!stillRunning.includes(applicationId)) return;
      if (retries === leftoverRetriesMax)
        throw unavailable(`A server still runs the earlier query ${query.id}. Try again later, or choose another id.`);
      await sleep(context.timers, leftoverRetryMs);
    }
  }
}
