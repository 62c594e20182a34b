// Follows who is in a group during a sample.
import type { GroupDescription, GroupMember } from "@blumfeld/client";
import { nameOf } from "./sampling.ts";

const namedMax = 10;

export const memberText = ({ clientHost, clientId }: GroupMember): string =>
  `${clientId} on ${clientHost.replace(/^\//, "")}`;

export class Membership {
  /** Null until the group was described. */
  last: GroupDescription | null = null;
  hadMembers = false;
  /** Whether all members stop at each rebalance. */
  isEager = false;
  /** Members that have left. */
  readonly leavers = new Set<string>();
  #memberChanges = 0;
  #assignmentChanges = 0;
  #assignment: string | null = null;

  see(group: GroupDescription): void {
    const { assignor, members, state, type } = group;
    const before = this.last?.members ?? members;
    const ids = new Set(members.map(({ memberId }) => memberId));
    const gone = before.filter(({ memberId }) => !ids.has(memberId));
    for (const member of gone) if (this.leavers.size < namedMax) this.leavers.add(memberText(member));
    if (gone.length > 0 || before.length !== members.length) this.#memberChanges++;
    if (state === "Stable") {
      const assignment = members
        .flatMap((one) => one.assignment.map((place) => one.memberId + nameOf(place)))
        .sort()
        .join();
      if (assignment !== (this.#assignment ?? assignment)) this.#assignmentChanges++;
      this.#assignment = assignment;
      this.isEager = type === "classic" && !/cooperative|^stream$/.test(assignor);
    }
    this.hadMembers ||= members.length > 0;
    this.last = group;
  }

  /** Members that only join are a group that grows, and each join may take two assignments. */
  get rebalances(): number {
    return this.leavers.size > 0 ? this.#memberChanges : Math.max(0, this.#assignmentChanges - 2 * this.#memberChanges);
  }

  /** Whether the group has members, but was never seen with a finished assignment. */
  get isUnsettled(): boolean {
    return this.hadMembers && this.#assignment === null;
  }
}
