// Counts the members of groups. Kafka's list of groups leaves them out, so the groups are described, many with one request.
import type { Admin } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import { groupTypeOf, type PlacedGroup } from "./group-list.ts";

/** At most this many groups are described at a time. */
const groupsMax = 200;
const answerMsMax = 3_000;

export class MemberCounts {
  readonly #admin: Admin;
  /** How many members each group has; null if the group could not be described. The group whose number was requested longest ago comes first. */
  readonly #counts = new Map<string, number | null>();
  readonly #streams = new Set<string>();

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  /** The number of members; null if it is not known yet. */
  of(group: string): number | null {
    return this.#counts.get(group) ?? null;
  }

  /** Whether a classic group was seen with the assignor of Kafka Streams. */
  isStreams(group: string): boolean {
    return this.#streams.has(group);
  }

  /** Counts the members of some of these groups: first of those that were never asked for, then of those that were asked for longest ago. */
  async read(groups: readonly PlacedGroup[]): Promise<void> {
    const running = new Map(
      groups.filter(({ state }) => state !== "Empty" && state !== "Dead").map((group) => [group.groupId, group]),
    );
    for (const name of this.#counts.keys()) if (!running.has(name)) this.#counts.delete(name);
    for (const name of this.#streams) if (!running.has(name)) this.#streams.delete(name);
    const missing = [...running.keys()].filter((name) => !this.#counts.has(name));
    const requests = new Map<string, PlacedGroup[]>();
    for (const name of [...missing, ...this.#counts.keys()].slice(0, groupsMax)) {
      const group = running.get(name)!;
      const key = `${group.brokerId} ${groupTypeOf(group.type)}`;
      requests.set(key, [...(requests.get(key) ?? []), group]);
    }
    await Promise.all(
      [...requests.values()].map(async (asked) => {
        const described = await this.#describe(asked).catch(() => []);
        for (const { groupId, protocolData } of described) if (protocolData === "stream") this.#streams.add(groupId);
        const found = new Map(
          described.filter(({ errorCode }) => errorCode === 0).map(({ groupId, members }) => [groupId, members.length]),
        );
        // If a broker does not answer, or this user may not describe a group, the number stays as it was. The group then waits for its next turn like all
        // others, so that it holds up none of them.
        for (const { groupId } of asked) {
          const count = found.get(groupId) ?? this.of(groupId);
          this.#counts.delete(groupId);
          this.#counts.set(groupId, count);
        }
      }),
    );
  }

  /** Describes groups that have the same type and the same coordinator. */
  async #describe(groups: readonly PlacedGroup[]): Promise<
    readonly {
      readonly errorCode: number;
      readonly groupId: string;
      readonly members: readonly unknown[];
      readonly protocolData?: string;
    }[]
  > {
    const { brokerId: nodeId, type } = groups[0]!;
    const body = { groupIds: groups.map(({ groupId }) => groupId), includeAuthorizedOperations: false };
    const options = { timeoutMs: answerMsMax };
    switch (groupTypeOf(type)) {
      case "consumer":
        return (await this.#admin.request({ nodeId }, ApiKey.ConsumerGroupDescribe, body, options)).groups;
      case "share":
        return (await this.#admin.request({ nodeId }, ApiKey.ShareGroupDescribe, body, options)).groups;
      case "streams":
        return (await this.#admin.request({ nodeId }, ApiKey.StreamsGroupDescribe, body, options)).groups;
      default:
        return (await this.#admin.request({ nodeId }, ApiKey.DescribeGroups, { groups: body.groupIds }, options))
          .groups;
    }
  }
}
