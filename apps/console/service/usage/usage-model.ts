// Who writes and reads what, at one moment and as one person may see it.

import { sum } from "@blumfeld/core/base";
import type { Freshness, Pipelines } from "@blumfeld/core/freshness";
import { levelOf } from "@blumfeld/operations/diagnosis/cause-words";
import type { Failure, Fault, Lag, TopicUser, Use } from "../../contract/index.ts";
import { noticeFault } from "../base/notices.ts";
import { causeText } from "../watch/cause-text.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import type { GroupState } from "../watch/group-watch.ts";
import { addTo, groupUsers } from "./group-users.ts";
import { usualOwnerOf } from "./own-topics.ts";
import type { KnownProducer } from "./producers.ts";
import type { User } from "./user.ts";
import { freshnessFault, freshnessIn } from "./user-freshness.ts";

export interface UsageFacts {
  readonly topics: readonly string[];
  readonly groups: readonly GroupState[];
  readonly producers: readonly KnownProducer[];
  /** The users that the services have named. */
  readonly told: readonly User[];
  /** Why users may be missing. `READING`: a service has not answered yet. */
  readonly gaps: readonly Failure[];
  readonly pipelines?: Pipelines;
}

export interface Using {
  readonly user: User;
  readonly uses: readonly Use[];
}

/** A group that is behind by less than this is not reported. */
const behindMsMin = 60_000;
/** Connect commits the offsets of a sink once a minute, so the group of a sink that keeps up is that far behind. */
const sinkBehindMsMin = 150_000;
const uses = ["reads", "writes", "keeps"] as const;

export const noticeFaultOf = ({ name, notices, role }: User): Fault | null =>
  noticeFault(`${role} \`${name}\``, notices);

export class UsageModel {
  readonly users: readonly User[];
  readonly gaps: readonly Failure[];
  readonly producers: readonly KnownProducer[];
  readonly transactionalTopics: ReadonlySet<string>;
  readonly #groups: ReadonlyMap<string, GroupState>;
  readonly #byTopic = new Map<string, Using[]>();
  readonly #freshness: ReadonlyMap<string, Freshness | null>;

  constructor({ gaps, groups, pipelines, producers, told, topics }: UsageFacts) {
    this.gaps = gaps;
    this.#freshness = new Map(pipelines && told.map((user) => [user.id, freshnessIn(pipelines, user)]));
    this.producers = producers;
    this.transactionalTopics = new Set(
      producers.flatMap((one) => (one.transactionalId === null ? [] : [...one.topics.keys()])),
    );
    this.#groups = new Map(groups.map((state) => [state.listed.groupId, state]));
    const alone = new Map(groupUsers(groups, topics, producers).map((user) => [user.name, user]));
    const named = told.map((user) => {
      // A job does not join its group, so any members are somebody else's.
      const own = user.groups.filter((group) => user.kind !== "job" || alone.get(group)?.idle !== null);
      return { ...user, groups: own, keeps: [...user.keeps, ...own.flatMap((one) => alone.get(one)?.keeps ?? [])] };
    });
    // A group stays a user of its own for the topics that its connector, job or query does not explain.
    for (const { groups: own, reads } of named)
      for (const name of own) {
        const group = alone.get(name);
        const rest = group?.reads.filter((topic) => !reads.includes(topic)) ?? [];
        if (rest.length === 0) alone.delete(name);
        else alone.set(name, { ...group!, reads: rest, writes: [], keeps: [], groups: [] });
      }
    this.users = [...alone.values(), ...named];
    for (const user of this.users) {
      const own = new Map<string, Use[]>();
      for (const use of uses) for (const topic of user[use]) addTo(own, topic, use);
      for (const [topic, all] of own) addTo(this.#byTopic, topic, { user, uses: all });
    }
  }

  /** Those who read the topic come first. Producers are not among them, since they have no names. */
  usersOf(topic: string): readonly Using[] {
    const known = this.#byTopic.get(topic) ?? [];
    const owner = usualOwnerOf(topic);
    if (owner !== undefined && !known.some(({ user }) => user.id === owner.id))
      return [{ user: owner, uses: ["keeps"] }, ...known];
    const rank = (using: Using): number => Number(using.uses[0] === "writes");
    return known.length < 2 ? known : known.toSorted((one, other) => rank(one) - rank(other));
  }

  /** The user that stores its state in the topic. */
  ownerOf(topic: string): User | undefined {
    return usualOwnerOf(topic) ?? this.#byTopic.get(topic)?.find((using) => using.uses.includes("keeps"))?.user;
  }

  shownUsersOf(topic: string): TopicUser[] {
    return this.usersOf(topic).map(({ user, uses: own }) => {
      const { about, kind, name, role } = user;
      return { kind, name, role, about, uses: own, fault: this.faultOf(user) };
    });
  }

  /** A job has none: it commits to its group only for people to see, and knows its lag itself. */
  groupOf({ groups, kind }: User): GroupState | undefined {
    return groups.length === 0 || kind === "job" ? undefined : this.#groups.get(groups[0]!);
  }

  /** Whether the user's group is behind for a reason, and not only between two commits. */
  isBehind(user: User): boolean {
    const group = this.groupOf(user);
    return group?.cause != null && (user.kind !== "connector" || (group.behindMs ?? 0) >= sinkBehindMsMin);
  }

  flowOf(view: ClusterView, user: User): { readonly rate: number | null; readonly lag: Lag | null } {
    const group = this.groupOf(user);
    const hasOffsets = group !== undefined && group.topics > 0;
    const lag = user.lag ?? (hasOffsets ? { records: group.behind, ms: group.behindMs, bytes: null } : null);
    if (user.rate !== null) return { rate: user.rate, lag };
    if (user.idle !== null || user.fault !== null) return { rate: 0, lag };
    // Commits come in bursts. So the rate of a reader that keeps up is that of its topics.
    if (this.isBehind(user)) return { rate: view.groups.done.rate(user.groups[0]!), lag };
    const isSource = user.reads.length === 0 || user.role === "source connector";
    const rates = (isSource ? user.writes : user.reads).flatMap((topic) => view.topics.written.rate(topic) ?? []);
    return { rate: rates.length === 0 ? null : sum(rates), lag };
  }

  faultOf(user: User): Fault | null {
    const faults = [user.fault, noticeFaultOf(user), this.lagFaultOf(user), this.freshnessFaultOf(user)].filter(
      (fault) => fault !== null,
    );
    return faults.find(({ level }) => level === "problem") ?? faults[0] ?? null;
  }

  freshnessOf({ id }: User): Freshness | null {
    return this.#freshness.get(id) ?? null;
  }

  freshnessFaultOf(user: User): Fault | null {
    return freshnessFault(user, this.freshnessOf(user));
  }

  lagFaultOf(user: User): Fault | null {
    const group = this.groupOf(user);
    if (!this.isBehind(user) || (group!.behindMs ?? 0) < behindMsMin) return null;
    return { level: levelOf(group!.cause!), label: "behind", text: causeText(user.groups[0]!, group!) };
  }
}
