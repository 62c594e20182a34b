// Stands in for a cluster's admin client in the tests of teams: it keeps ACLs and quotas in memory.
import type { Acl, Admin } from "@blumfeld/client";
import { applyAccessChange, readAccess, settingTeam } from "../access-change.ts";
import { emptyTeam, type Team, teamsIn } from "../team.ts";

interface Quota {
  readonly entity: { readonly user: string; readonly clientId?: string };
  readonly values: Record<string, number | null>;
}

export class AccessAdmin {
  acls: Acl[] = [];
  quotas: Quota[] = [];
  topics: string[] = [];
  users: string[] = [];
  /** The names of the calls that have changed something, in their order. */
  readonly writes: string[] = [];

  readonly admin = {
    describeCluster: async () => ({ nodes: [] }),
    describeAcls: async () => [...this.acls],
    describeQuotas: async () => structuredClone(this.quotas),
    describeUsers: async () => this.users.map((name) => ({ name })),
    listTopics: async () => this.topics.map((name) => ({ name })),
    createAcls: async (acls: readonly Acl[]) => {
      this.writes.push("createAcls");
      this.acls.push(...acls);
      return [];
    },
    deleteAcls: async (acls: readonly Acl[]) => {
      this.writes.push("deleteAcls");
      const deleted = new Set(acls.map((acl) => JSON.stringify(acl)));
      this.acls = this.acls.filter((acl) => !deleted.has(JSON.stringify(acl)));
      return [];
    },
    alterQuotas: async (changes: readonly Quota[]) => {
      this.writes.push("alterQuotas");
      for (const change of changes) {
        const former = this.quotas.find(({ entity }) => JSON.stringify(entity) === JSON.stringify(change.entity));
        if (former === undefined) this.quotas.push(change);
        else Object.assign(former.values, change.values);
      }
      return [];
    },
  } as unknown as Admin;

  get teams(): Team[] {
    return teamsIn(this.acls);
  }

  async setTeam(name: string, more: Partial<Team> = {}): Promise<void> {
    await applyAccessChange(this.admin, settingTeam(await readAccess(this.admin), { ...emptyTeam(name), ...more }));
  }
}
