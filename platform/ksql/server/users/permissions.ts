// Decides what a user may see, read and change, by the cluster's ACLs. docs/reference/security.md states the rules.
import { aclOperations } from "@blumfeld/client";
import { RecentMap } from "@blumfeld/core/base";
import type { User } from "@blumfeld/service";
import { refusal } from "../../base/errors.ts";
import type { Catalog, PersistentQuery } from "../../catalog/catalog.ts";
import type { Command } from "../../catalog/command.ts";
import type { Change } from "../../engine/index.ts";
import type { Context } from "../base/server-settings.ts";
import type { History } from "../commands/history.ts";
import { hasCode } from "./user-cluster.ts";

type Operation = "describe" | "read" | "write" | "delete";

/** A permission counts this long without asking again. A refusal is never remembered. */
const cachedMs = 5000;
const cachedCountMax = 20_000;

/** Returns the topics of the named streams and tables of a query: by default, of its sources and its sink. */
export const topicsOf = ({ inputs }: PersistentQuery, names: Iterable<string> = inputs.sources.keys()): string[] =>
  [...names].map((name) => inputs.sources.get(name)!.topic);

/**
 * Lists what a command changes, as entries for the audit log. The entry that the HTTP request itself gets shows only
 * the request's path, and not what its statements do.
 */
export function accessesOf(command: Command, { deleteTopic }: Change["effects"]) {
  const { dropSource, dropType, pause = [], query, resume = [], source, system = {}, terminate = [], type } = command;
  const accesses = (operation: string, kind: string, names: readonly (string | undefined)[]) =>
    names.flatMap((name) => (name === undefined ? [] : [{ operation, type: kind, name }]));
  return [
    ...accesses("write", "ksql-source", [source?.name]),
    ...accesses("delete", "ksql-source", [dropSource]),
    ...accesses("write", "ksql-type", [type?.name]),
    ...accesses("delete", "ksql-type", [dropType]),
    ...accesses("alter", "ksql-setting", Object.keys(system)),
    ...accesses("write", "job", [query?.id]),
    ...accesses("alter", "job", [...pause, ...resume]),
    ...accesses("delete", "job", terminate),
    ...accesses("delete", "topic", [deleteTopic]),
  ];
}

export class Permissions {
  readonly #context: Context;
  /** When the brokers last confirmed a permission. */
  readonly #confirmed = new RecentMap<string, number>(cachedCountMax);
  readonly #allSources = new WeakMap<Catalog, ReadonlySet<string>>();

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Asks the brokers on which of the topics the user has the permission, except for those that they have confirmed
   * recently. For a missing topic they only check `describe`; if that passes, it is in both `allowed` and `missing`.
   */
  async #authorize(user: User, operation: Operation, topics: readonly string[]) {
    const allowed = new Set(topics);
    const missing = new Set<string>();
    if (user.name === null) return { allowed, missing };
    const nowMs = this.#context.clock.monotonicMs();
    const keyOf = (topic: string) => `${operation} ${topic} ${user.name}`;
    const isCached = (topic: string): boolean => {
      const confirmedMs = this.#confirmed.get(keyOf(topic));
      return confirmedMs !== undefined && nowMs - confirmedMs < cachedMs;
    };
    const asked = [...allowed].filter((topic) => !isCached(topic));
    if (asked.length === 0) return { allowed, missing };
    const admin = await user.admin();
    const described = await admin.describeTopics(asked);
    for (const { authorizedOperations, error, name } of described) {
      // `authorizedOperations` has a bit for each operation that the user may perform. Without it, all count as
      // allowed.
      const isAuthorized = ((authorizedOperations ?? -1) & (1 << aclOperations[operation])) !== 0;
      if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION" || error?.code === "INVALID_TOPIC_EXCEPTION") missing.add(name);
      else if (error !== null && error.code !== "TOPIC_AUTHORIZATION_FAILED") throw error;
      else if (error === null && isAuthorized) this.#confirmed.set(keyOf(name), nowMs);
      else allowed.delete(name);
    }
    return { allowed, missing };
  }

  /**
   * Rejects with an HttpError 403 unless the user has the permission on all topics. Reading a missing topic is refused
   * with an SqlError: the brokers do not say who may read it, and a table's state outlasts its topic.
   */
  async require(user: User, operation: Operation, topics: readonly string[]): Promise<void> {
    if (user.name === null) return;
    const [missing] = await this.#requireExisting(user, operation, topics);
    if (missing !== undefined && operation === "read")
      throw refusal(`The topic ${missing} does not exist. SHOW TOPICS lists the topics.`);
  }

  /** Like `require`, but accepts topics that are missing, and resolves with them. */
  async #requireExisting(user: User, operation: Operation, topics: readonly string[]): Promise<ReadonlySet<string>> {
    const { allowed, missing } = await this.#authorize(user, operation, topics);
    const name = topics.find((topic) => !allowed.has(topic));
    if (name !== undefined) throw this.#context.rights.refusal(user, { operation, type: "topic", name });
    return missing;
  }

  /** The items on all of whose topics the user has the permission. */
  async filter<Item>(
    user: User,
    operation: Operation,
    items: Iterable<Item>,
    of: (item: Item) => readonly string[],
  ): Promise<Item[]> {
    const all = [...items];
    const topics = all.flatMap((item) => of(item));
    const { allowed, missing } = await this.#authorize(user, operation, topics);
    // The brokers do not say who may read a missing topic, and examples of its records may outlast it.
    const isAllowed = (topic: string) => allowed.has(topic) && !(operation === "read" && missing.has(topic));
    return all.filter((item) => of(item).every(isAllowed));
  }

  /**
   * Returns the names of the streams and tables whose topics the user may describe. Without logins the user has no
   * name, and sees all of them.
   */
  async visibleSources(user: User, catalog: Catalog): Promise<ReadonlySet<string>> {
    if (user.name === null) {
      if (!this.#allSources.has(catalog)) this.#allSources.set(catalog, new Set(catalog.sources.keys()));
      return this.#allSources.get(catalog)!;
    }
    const visible = await this.filter(user, "describe", catalog.sources.values(), ({ topic }) => [topic]);
    return new Set(visible.map(({ name }) => name));
  }

  /** Rejects unless the user may read the topics of a query's sources, and write to that of its sink. */
  async requireQuery(user: User, query: PersistentQuery): Promise<void> {
    await this.#requireExisting(user, "read", topicsOf(query, query.sources));
    await this.require(user, "write", topicsOf(query, query.sink === null ? [] : [query.sink]));
  }

  /**
   * Rejects unless the user may use a query's consumer group. Without this check, the statement would be accepted, and
   * its query would fail afterwards. The error suggests an ACL for all names that begin with `prefix`.
   */
  async requireGroup(user: User, groupId: string, prefix: string): Promise<void> {
    if (user.name === null) return;
    try {
      await (await user.admin()).listGroupOffsets(groupId);
    } catch (error) {
      if (!hasCode(error, "GROUP_AUTHORIZATION_FAILED")) throw error;
      // In the dry run of a request, a query's id ends in a negative placeholder for its number. The message omits
      // that.
      const name = groupId.replace(/_-\d+$/, "_*");
      const start = prefix.replace(/_-$/, "_");
      const nextStep = `the query needs the group, the topics and the transactional ids that begin with ${start}; docs/reference/security.md has the commands`;
      throw this.#context.rights.refusal(user, { operation: "read", type: "group", name }, nextStep);
    }
  }

  /**
   * Rejects with an HttpError 403 unless the user may do all that a change does: they must own what it alters or drops,
   * have the ACLs for its topics, and be allowed to control the queries that it stops. Without logins the user has no
   * name, and may do anything. `catalog` may have sources that the stored `history` lacks, because the same request is
   * creating them; those have no owner to check.
   */
  async requireChange(user: User, { command, effects }: Change, catalog: Catalog, history: History): Promise<void> {
    if (user.name === null || command === null) return;
    const { dropSource, dropType, pause = [], query, resume = [], source, terminate = [] } = command;
    const changed = catalog.sources.get(dropSource ?? source?.name ?? "");
    if (changed !== undefined && history.catalog.sources.has(changed.name))
      await this.#requireOwner(user, changed.name, history.sourceOwners.get(changed.name), "change or drop");
    if (dropType !== undefined && history.catalog.types.has(dropType))
      await this.#requireOwner(user, dropType, history.typeOwners.get(dropType), "drop the type");
    if (source !== undefined) await this.require(user, "describe", [source.topic]);
    if (source !== undefined && changed === undefined) {
      const { name } = source;
      // A new source must not take a name whose prefix is reserved for a team of which the user is not a member.
      await this.#context.rights.requireFreeName(
        user,
        { operation: "write", type: "ksql-source", name },
        { operation: "alter", type: "job", name },
      );
    }
    // A staged rebuild ends by reading the table's topic, to compare it with the new rows.
    if (command.rebuild?.kind === "begin" && command.rebuild.isStaged)
      await this.#requireExisting(user, "read", [source!.topic]);
    if (effects.deleteTopic !== undefined) await this.require(user, "delete", [effects.deleteTopic]);
    if (query !== undefined) await this.requireQuery(user, catalog.with(command).queries.get(query.id)!);
    // An INSERT … SELECT with the id of a running query replaces that query.
    const replaced = query !== undefined && source === undefined ? [query.id] : [];
    // DROP also ends the source's own query, whoever owns that, so it needs no permission for the query.
    for (const id of dropSource === undefined ? [...terminate, ...pause, ...resume, ...replaced] : []) {
      const stored = history.catalog.queries.get(id);
      if (stored !== undefined) await this.requireControl(user, stored);
    }
  }

  /**
   * Rejects unless the user may read the topics of a query that begins, and writes that access to the audit log. The
   * brokers cannot do either for a query that reads a table's state or shares a consumer, as they never see its user.
   */
  async requireReading(user: User, topics: readonly string[]): Promise<void> {
    if (user.name === null) return;
    await this.require(user, "read", topics);
    for (const name of topics) this.#context.audit.access(user.name, { operation: "read", type: "topic", name }, true);
  }

  /** Rejects unless the user may pause, resume or terminate the query, or dismiss its notices. */
  async requireControl(user: User, query: PersistentQuery): Promise<void> {
    const { rights } = this.#context;
    const owner = query.owner?.name ?? null;
    // Only an administrator may control another user's query without being able to see it. This refusal does not name
    // the query, because a statement such as TERMINATE ALL would otherwise reveal it.
    if (owner !== user.name && (await this.filter(user, "describe", [query], topicsOf)).length === 0)
      return rights.requireAdministrator(user, "change a query of another user whose topics they may not describe");
    await rights.require(user, { operation: "alter", type: "job", name: query.id }, { owner });
  }

  /**
   * Rejects unless the user owns a stream, a table or a type, or is an administrator. A name that has a team's prefix
   * (`teamOf`) belongs to the present members of that team, whoever has created it.
   */
  async #requireOwner(user: User, name: string, owner: string | null | undefined, action: string): Promise<void> {
    const { rights } = this.#context;
    // The 0 asks for fresh permissions instead of cached ones.
    const userRights = await rights.of(user, 0);
    const team = userRights.teamOf(name);
    // `reservingTeam` gives the team that keeps this user from using the name, so it is null for a member.
    const isTeamMember = () => userRights.reservingTeam(name) === null;
    const isOwner = team === null ? owner === user.name : owner != null && isTeamMember();
    if (isOwner) return;
    const whose = team === null ? "another user" : `the team ${team}`;
    await rights.requireAdministrator(
      user,
      `${action} ${name}, which ${owner == null ? "has no owner" : `belongs to ${whose}`}`,
    );
  }

  /**
   * Aborts `stop` within 30 seconds after the user is deleted or may no longer read the topics. Returns the function
   * that ends this watch.
   */
  watchReading(user: User, topics: readonly string[], stop: AbortController): () => void {
    return this.#context.rights.watch(
      user,
      (error) => stop.abort(error),
      () => this.require(user, "read", topics),
    );
  }
}
