// What `blum role` stores: a role of the operator's own, and grants of it and of built-in roles. They are access control
// entries, so the current build must recognize them as the same roles, and a revocation must remove all of them.
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";

const principal = "User:reports";
const grants = [
  ["auditor", principal, "ledger-*"],
  ["developer-write", principal, "summaries"],
  ["operator", principal, "night-*"],
];

interface RoleList {
  readonly roles: readonly { readonly name: string; readonly parts: unknown; readonly isBuiltIn: boolean }[];
  readonly grants: readonly {
    readonly role: string;
    readonly principal: string;
    readonly scope: string;
    readonly host: string;
  }[];
}

async function entriesOf(site: Site): Promise<string[]> {
  const entries = (await site.admin.describeAcls()).filter((entry) => entry.principal === principal);
  return entries.map(
    ({ operation, patternType, resourceName, resourceType }) =>
      `entry ${operation} ${resourceType} ${patternType} ${resourceName}`,
  );
}

/** Omits the built-in roles themselves, because a later release may add to them. */
async function read(site: Site): Promise<string[]> {
  const list: RoleList = JSON.parse(await site.blum("role", "list", "--json"));
  return [
    ...list.roles
      .filter(({ isBuiltIn }) => !isBuiltIn)
      .map(({ name, parts }) => `role ${name} ${JSON.stringify(parts)}`),
    ...list.grants.map((grant) => `grant ${grant.role} ${grant.principal} ${grant.scope} ${grant.host}`),
    ...(await entriesOf(site)),
  ];
}

export const storedRoles: Stored = {
  name: "roles",
  async fill(site) {
    await site.blum("role", "create", "auditor", "topic:read,describe-configs", "connector:describe", "job:describe");
    for (const grant of grants) await site.blum("role", "grant", ...grant);
    return read(site);
  },
  async resume(site, before) {
    const wrong = differencesOf(before, await read(site));
    if (wrong.length > 0) return wrong;
    for (const grant of grants) await site.blum("role", "revoke", ...grant);
    await site.until("the revoked grants have left no entry", async () => (await entriesOf(site)).length === 0);
    return [];
  },
  async damage(site) {
    await site.blum("role", "revoke", ...grants[0]!);
    return [/before: grant auditor /, /before: entry read topic prefixed ledger-/];
  },
};
