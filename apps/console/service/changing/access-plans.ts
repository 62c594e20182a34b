// Plans for changes of ACL entries, users and quotas.

import type { Acl, AclOperationName } from "@blumfeld/client";
import { aclOperations } from "@blumfeld/client";
import { shellWord } from "@blumfeld/core/base";
import { isPlatformResourceType } from "@blumfeld/core/security";
import { resourceText } from "@blumfeld/operations/access/acl-text";
import {
  entryProblem,
  isResourceType,
  limitsMqttNames,
  resourceTypeNames,
  stored,
} from "@blumfeld/operations/access/platform-access";
import type { AccessEntry, QuotaEntity } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { countText, info, loss, one, outcomes, type Planner, regretMs, sheet, warning } from "./planned.ts";

const options = { timeoutMs: 15_000 };

function aclOf(entry: AccessEntry): Acl {
  if (!Object.hasOwn(aclOperations, entry.operation))
    throw badRequest(`${entry.operation} is not an operation`, `use ${Object.keys(aclOperations).join(", ")}`);
  if (!isResourceType(entry.resourceType))
    throw badRequest(`${entry.resourceType} is not a type of resource`, `use ${resourceTypeNames.join(", ")}`);
  // In a removal, a field that is missing or says "any" would match entries that the plan does not show.
  const { host, patternType, permission, principal, resourceName } = entry;
  if (![host, principal, resourceName].every((text) => typeof text === "string"))
    throw badRequest("an entry needs a resource name, a principal and a host");
  if (patternType !== "literal" && patternType !== "prefixed")
    throw badRequest(`${patternType} is not a pattern type of an entry`, "use literal or prefixed");
  if (permission !== "allow" && permission !== "deny")
    throw badRequest(`${permission} is not a permission`, "use allow or deny");
  return { ...entry, ...stored(entry), operation: entry.operation as AclOperationName };
}

const resourceOf = (entry: AccessEntry): string =>
  entry.resourceType === "cluster" ? "cluster" : resourceText(stored(entry));

const hostFlags = ({ host }: AccessEntry): string[] => (host === "*" ? [] : ["--host", host]);

const addLine = (entry: AccessEntry): string =>
  blum("acl", "add", entry.permission, entry.principal, entry.operation, resourceOf(entry), ...hostFlags(entry));
/** The command names every field of the entry, because `blum acl remove` removes all entries that match the fields that it is given. */
const removeLine = (entry: AccessEntry): string =>
  blum(
    "acl",
    "remove",
    resourceOf(entry),
    "--principal",
    entry.principal,
    "--operation",
    entry.operation,
    "--permission",
    entry.permission,
    "--host",
    entry.host,
  );

export const sentence = (entry: AccessEntry): string =>
  `${entry.principal} ${entry.permission === "allow" ? "may" : "may not"} ${entry.operation === "all" ? "do anything with" : entry.operation.replaceAll("-", " ")} ${resourceOf(entry)}${entry.host === "*" ? "" : ` from ${entry.host}`}.`;

function checked(entries: readonly AccessEntry[]): Acl[] {
  if (!Array.isArray(entries) || entries.length === 0) throw badRequest("no entry is named");
  return entries.map(aclOf);
}

const aclFields = [
  "resourceType",
  "resourceName",
  "patternType",
  "principal",
  "host",
  "operation",
  "permission",
] as const;

/** For each entry, whether the cluster has it. Null if the user may not list entries. */
const existing = (acls: readonly Acl[], present: readonly Acl[] | null): (boolean | null)[] =>
  acls.map((acl) => present?.some((other) => aclFields.every((field) => other[field] === acl[field])) ?? null);

export const planAddAccess: Planner<"access.add"> = async ({ view }, { entries }) => {
  const acls = checked(entries);
  const [found] = entries.flatMap((entry) => entryProblem(entry) ?? []);
  if (found !== undefined) throw badRequest(found.problem, found.nextStep);
  const present = await view.admin.describeAcls({}, options).catch(() => null);
  const isFirst = entries.some(
    ({ resourceName, resourceType }) =>
      !isPlatformResourceType(resourceType) &&
      present?.every((acl) => acl.resourceType !== resourceType || acl.resourceName !== resourceName),
  );
  const exists = existing(acls, present);
  const added = entries.filter((_, at) => exists[at] !== true);
  return {
    sheet: sheet(`Add ${countText(entries.length, "entry", "entries")}`, {
      effects: [
        ...entries.map((entry, at) => info(`${exists[at] === true ? "Applies already: " : ""}${sentence(entry)}`)),
        ...(present !== null && !limitsMqttNames(present) && limitsMqttNames(acls)
          ? [warning("From now on every MQTT client needs an entry for the topic names that it uses.")]
          : []),
        ...(isFirst
          ? [
              warning(
                "Where a resource has no entry yet, the first one shuts out all others, if the brokers let everybody in without entries.",
              ),
            ]
          : []),
      ],
      commands: entries.map(addLine),
      undo: added.map(removeLine).join("\n") || null,
    }),
    audited: entries.map(sentence),
    async *apply() {
      const created = await view.admin.createAcls(acls, options);
      yield* outcomes(
        created.map(({ acl, error }) => ({ about: sentence(acl), error })),
        "The entries apply from now on.",
      );
    },
  };
};

export const planRemoveAccess: Planner<"access.remove"> = async ({ view }, { entries }) => {
  const acls = checked(entries);
  const exists = existing(acls, await view.admin.describeAcls({}, options).catch(() => null));
  const removed = entries.filter((_, at) => exists[at] !== false);
  return {
    sheet: sheet(`Remove ${countText(entries.length, "entry", "entries")}`, {
      effects: entries.map((entry, at) =>
        exists[at] === false
          ? info(`There is no such entry: ${sentence(entry)}`)
          : (entry.permission === "deny" ? warning : info)(`No longer applies: ${sentence(entry)}`),
      ),
      commands: entries.map(removeLine),
      undo: removed.map(addLine).join("\n") || null,
    }),
    audited: entries.map(sentence),
    async *apply() {
      const deleted = await view.admin.deleteAcls(acls, options);
      yield* outcomes(
        deleted.map(({ error }, at) => ({ about: sentence(entries[at]!), error })),
        "The entries are gone.",
      );
    },
  };
};

export const planPassword: Planner<"user.setPassword"> = async (
  { view },
  { mechanism = "SCRAM-SHA-512", password, user },
) => {
  if (typeof user !== "string" || user === "") throw badRequest("the user has no name");
  if (typeof password !== "string" || password === "") throw badRequest("the password is empty");
  if (mechanism !== "SCRAM-SHA-256" && mechanism !== "SCRAM-SHA-512")
    throw badRequest(`${mechanism} keeps no passwords in the cluster`, "use SCRAM-SHA-256 or SCRAM-SHA-512");
  const [known] = await view.admin.describeUsers([user], options).catch(() => []);
  return {
    sheet: sheet(`${known === undefined ? "Create" : "Change the password of"} ${user}`, {
      effects: [
        known === undefined
          ? info("The user can log in and may do nothing yet, unless entries say so.")
          : warning("Clients with the old password cannot log in again."),
      ],
      commands: [blum("user", "set", user, ...(mechanism === "SCRAM-SHA-512" ? [] : ["--mechanism", mechanism]))],
      undo: known === undefined ? blum("user", "delete", user, "--mechanism", mechanism) : null,
    }),
    facts: known?.credentials,
    apply: () =>
      one(
        user,
        async () => {
          const [altered] = await view.admin.setUserPasswords([{ name: user, password, mechanism }], options);
          if (altered!.error !== null) throw altered!.error;
        },
        `${user} can log in with the new password.`,
      ),
  };
};

export const planDeleteUsers: Planner<"user.delete"> = async ({ view }, { users }) => {
  if (!Array.isArray(users) || users.length === 0) throw badRequest("no user is named");
  const known = await view.admin.describeUsers(users, options);
  const logins = known.flatMap(({ credentials, name }) => credentials.map(({ mechanism }) => ({ name, mechanism })));
  return {
    sheet: sheet(`Delete ${users.join(", ")}`, {
      effects: [
        loss("Their passwords are deleted, and they cannot log in again."),
        info("Their entries and quotas stay."),
      ],
      commands: logins.map(({ mechanism, name }) => blum("user", "delete", name, "--mechanism", mechanism)),
      delayMs: regretMs,
    }),
    async *apply() {
      const deleted = await view.admin.deleteUserPasswords(logins, options);
      yield* outcomes(
        deleted.map(({ error, name }) => ({ about: name, error })),
        `Deleted ${users.join(", ")}.`,
      );
    },
  };
};

const quotaNames: Readonly<Record<string, string>> = {
  producer_byte_rate: "produce",
  consumer_byte_rate: "fetch",
  request_percentage: "requests",
  connection_creation_rate: "connections",
  controller_mutation_rate: "changes",
};

function entityFlags({ clientId, ip, user }: QuotaEntity): string {
  const flag = (name: string, value: string | null | undefined): string[] =>
    value === undefined ? [] : [`--${name} ${shellWord(value ?? "*")}`];
  return [...flag("user", user), ...flag("client", clientId), ...flag("ip", ip)].join(" ");
}

export const planQuota: Planner<"quota.set"> = async ({ view }, { entity, values }) => {
  const pairs = Object.entries(values ?? {});
  const flags = entityFlags(entity ?? {});
  if (pairs.length === 0 || flags === "") throw badRequest("name a user, a client or an address, and a quota");
  const present = await view.admin.describeQuotas(options);
  const isSame = (other: QuotaEntity): boolean =>
    (["user", "clientId", "ip"] as const).every((name) => other[name] === entity[name]);
  const before = present.find((quota) => isSame(quota.entity))?.values ?? {};
  const lines = (list: readonly (readonly [string, number | null | undefined])[]): string[] => {
    const set = list.flatMap(([key, value]) => (value == null ? [] : [`${quotaNames[key] ?? key}=${value}`]));
    const removed = list.flatMap(([key, value]) => (value == null ? [quotaNames[key] ?? key] : []));
    return [
      ...(set.length === 0 ? [] : [`${blum("quota", "set", ...set)} ${flags}`]),
      ...(removed.length === 0 ? [] : [`${blum("quota", "remove", ...removed)} ${flags}`]),
    ];
  };
  return {
    sheet: sheet("Change quotas", {
      effects: pairs.map(([key, value]) =>
        info(`${quotaNames[key] ?? key}: ${before[key] ?? "no limit"} → ${value ?? "no limit"}`),
      ),
      commands: lines(pairs),
      undo: lines(pairs.map(([key]) => [key, before[key]] as const)).join("\n"),
    }),
    audited: lines(pairs),
    apply: () =>
      one(
        "quotas",
        async () => {
          const [altered] = await view.admin.alterQuotas([{ entity, values }], options);
          if (altered!.error !== null) throw altered!.error;
        },
        "The quotas apply from now on.",
      ),
  };
};
