// Finds the ACLs, users and quotas that differ between the file with the desired state and the cluster.
import type { Acl, Admin, ScramPassword } from "@blumfeld/client";
import { newAcl, operationOf, patternOf, resourceText } from "../access/acl-text.ts";
import { stored } from "../access/platform-access.ts";
import { OperationFailure } from "../base/failure.ts";
import { inBatch, refusalsByName } from "./change-batches.ts";
import type { Absent, DesiredQuota, DesiredUser } from "./desired-state.ts";
import type { Batch, PlannedChange, Refusal } from "./planned-change.ts";

const iterationsDefault = 4096;

/** Also makes an ACL that could not be created, because the cluster may have one. */
export const anyAcl: typeof newAcl = (resource, rest) => ({ ...stored(patternOf(resource)), ...rest });

/** Parses ACLs in the form `allow User:alice read,describe topic:orders [from HOST]`. */
export function aclsOf(text: string, aclOf = newAcl): Acl[] {
  const match = /^(allow|deny)\s+(\S+)\s+(\S+)\s+(\S+|(?:file|mqtt-topic):.+?)(?:\s+from\s+(\S+))?$/.exec(text.trim());
  if (match === null)
    throw new OperationFailure(
      `${text} is not an ACL`,
      "write it as allow User:alice read,describe topic:orders, with `from 10.0.0.7` for one address",
      { isInvalidInput: true },
    );
  const [, permission, principal, operations, resource, host = "*"] = match;
  return operations!.split(",").map((operation) =>
    aclOf(resource!, {
      principal: principal!,
      host,
      operation: operationOf(operation),
      permission: permission as Acl["permission"],
    }),
  );
}

export function aclText(acl: Acl): string {
  const from = acl.host === "*" ? "" : ` from ${acl.host}`;
  return `${acl.permission} ${acl.principal} ${acl.operation} ${resourceText(acl)}${from}`;
}

const aclCreations: Batch<Acl> = {
  make: async (admin, acls) => (await admin.createAcls(acls)).map(({ error }) => error),
};
const aclDeletions: Batch<Acl> = {
  make: async (admin, acls) => (await admin.deleteAcls(acls)).map(({ error }) => error),
};

export async function aclChanges(
  admin: Admin,
  wanted: readonly string[],
  absent: readonly string[],
): Promise<PlannedChange[]> {
  if (wanted.length === 0 && absent.length === 0) return [];
  const there = new Set((await admin.describeAcls()).map(aclText));
  const created = wanted.flatMap((text) => aclsOf(text)).filter((acl) => !there.has(aclText(acl)));
  const deleted = absent.flatMap((text) => aclsOf(text, anyAcl)).filter((acl) => there.has(aclText(acl)));
  const shown = (acl: Acl) => ({ kind: "acl", name: aclText(acl), details: [] });
  // The deletions come last, because a new ACL may replace the one that permits this run.
  return [
    ...created.map((acl): PlannedChange => ({ action: "create", ...shown(acl), ...inBatch(aclCreations, acl) })),
    ...deleted.map((acl): PlannedChange => ({ action: "delete", ...shown(acl), ...inBatch(aclDeletions, acl, 1) })),
  ];
}

const namesOf = (users: readonly { readonly name: string }[]): string[] => users.map(({ name }) => name);

const userCreations: Batch<ScramPassword> = {
  make: async (admin, users) => refusalsByName(namesOf(users), await admin.setUserPasswords(users)),
};

const userDeletions: Batch<{ readonly name: string; readonly mechanisms: readonly DesiredUser["mechanism"][] }> = {
  async make(admin, users) {
    const passwords = users.flatMap(({ mechanisms, name }) => mechanisms.map((mechanism) => ({ name, mechanism })));
    return refusalsByName(namesOf(users), await admin.deleteUserPasswords(passwords));
  },
};

/**
 * Finds the users that have to be created, changed or deleted. A cluster does not return passwords, so they cannot be compared. A user gets the password only
 * if the cluster has none for this user and SCRAM mechanism yet.
 */
export async function userChanges(
  admin: Admin,
  wanted: ReadonlyMap<string, DesiredUser | Absent>,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<PlannedChange[]> {
  if (wanted.size === 0) return [];
  const there = new Map((await admin.describeUsers()).map(({ credentials, name }) => [name, credentials]));
  return [...wanted].flatMap(([name, user]): PlannedChange[] => {
    const has = there.get(name) ?? [];
    if (user === "absent") {
      // New users come first, so that a failure cannot leave a cluster without its administrator.
      const sent = inBatch(userDeletions, { name, mechanisms: has.map(({ mechanism }) => mechanism) }, 1);
      return has.length === 0 ? [] : [{ action: "delete", kind: "user", name, details: [], ...sent }];
    }
    const { mechanism, passwordVariable } = user;
    if (has.some((credential) => credential.mechanism === mechanism)) return [];
    const password = environment[passwordVariable];
    const sent = inBatch(userCreations, { name, mechanism, iterations: iterationsDefault, password: password! });
    const obstacle = password === undefined || password === "" ? { obstacle: `${passwordVariable} is not set` } : {};
    return [{ action: "create", kind: "user", name, details: [mechanism], ...obstacle, ...sent }];
  });
}

export const quotaName = (entity: DesiredQuota["entity"]): string =>
  (["user", "clientId", "ip"] as const)
    .filter((kind) => entity[kind] !== undefined)
    .map((kind) => `${kind} ${entity[kind] ?? "(default)"}`)
    .join(", ");

async function alterQuotas(admin: Admin, quotas: readonly DesiredQuota[], validateOnly: boolean): Promise<Refusal[]> {
  const results = await admin.alterQuotas(quotas, { validateOnly });
  return refusalsByName(
    quotas.map(({ entity }) => quotaName(entity)),
    results.map(({ entity, error }) => ({ name: quotaName(entity), error })),
  );
}

const quotaBatch: Batch<DesiredQuota> = {
  recordsOf: ({ values }) => Object.keys(values).length,
  validate: (admin, quotas) => alterQuotas(admin, quotas, true),
  make: (admin, quotas) => alterQuotas(admin, quotas, false),
};

export async function quotaChanges(admin: Admin, wanted: readonly DesiredQuota[]): Promise<PlannedChange[]> {
  if (wanted.length === 0) return [];
  const there = new Map((await admin.describeQuotas()).map(({ entity, values }) => [quotaName(entity), values]));
  return wanted.flatMap(({ entity, values }): PlannedChange[] => {
    const name = quotaName(entity);
    const has = there.get(name) ?? {};
    const changed = Object.entries(values).filter(([quota, value]) => (has[quota] ?? null) !== value);
    if (changed.length === 0) return [];
    const details = changed.map(([quota, value]) => {
      const from = has[quota];
      return from === undefined ? `${quota}=${value}` : `${quota} ${from} → ${value ?? "none"}`;
    });
    const sent = inBatch(quotaBatch, { entity, values: Object.fromEntries(changed) });
    return [{ action: there.has(name) ? "change" : "create", kind: "quota", name, details, ...sent }];
  });
}
