// `blum acl`: lists, adds and removes ACLs, and shows who may do something.

import { type Acl, type AclFilter, type Admin, aclOperations, aclResourceTypes } from "@blumfeld/client";
import {
  coversName,
  isPlatformResourceType,
  type PlatformRight,
  platformPattern,
  platformResourceTypes,
  serviceResources,
} from "@blumfeld/core/security";
import { hintWord } from "@blumfeld/host/system";
import { applyAccessChange, protecting, readAccess } from "@blumfeld/operations/access/access-change";
import { newAcl, operationOf, patternOf, refuse, resourceOf, resourceText } from "@blumfeld/operations/access/acl-text";
import { authorizerOf } from "@blumfeld/operations/access/authorizer-of";
import {
  covers,
  decisionsAbout,
  operationProblem,
  otherRights,
  stored,
} from "@blumfeld/operations/access/platform-access";
import { protectingEntries, serviceResourceIn } from "@blumfeld/operations/access/protection";
import { memberPrincipal } from "@blumfeld/operations/access/team";
import { throwRefused } from "@blumfeld/operations/base/refused-items";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { collect } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command, Option } from "commander";

const examples = `
Examples:
  blum acl list
  blum acl list topic:orders                              every ACL that applies to this topic       
  blum acl add allow User:alice read,describe topic:orders
  blum acl add allow User:app write 'topic:orders-*'      every topic whose name begins with orders-
  blum acl add deny User:bob all 'group:*' --host 10.0.0.7
  blum acl remove topic:orders --principal User:alice
  blum acl who-can read topic:orders
  blum acl protect                                        close the services' topics to grants on *
  blum acl add allow User:alice write 'connector:orders-*'
  blum acl add allow User:alice read 'file:/data/*'
  blum acl add allow User:alice read host:db:5432
  blum acl add allow 'User:*' write 'mqtt-topic:devices/{user}/#'

The services enforce these types and operations:
${Object.entries(platformResourceTypes)
  .map(([type, { operations }]) => `  ${type.padEnd(17)}${operations.join(", ")}`)
  .join("\n")}`;

interface FilterFlags extends ConnectionFlags {
  readonly principal?: string;
  readonly host?: string;
  readonly operation?: string;
  readonly permission?: "allow" | "deny";
}

export function createAclCommand(io: CliIo): Command {
  const acl = new Command("acl")
    .description("Access control lists (ACLs): who may do what.")
    .addHelpText("after", examples);
  const filtered = (command: Command): Command =>
    withConnection(command)
      .option("--principal <principal>", "only ACLs of this principal, such as User:alice")
      .option("--host <address>", "only ACLs for this host")
      .option("--operation <operation>", "only ACLs for this operation, such as read")
      .addOption(
        new Option("--permission <permission>", "only ACLs that allow, or only those that deny").choices([
          "allow",
          "deny",
        ]),
      );
  filtered(acl.command("list [resource]").description("all ACLs, or those that apply to a resource")).action(
    (resource: string | undefined, flags: FilterFlags) => list(io, resource, flags),
  );
  withConnection(
    acl
      .command("add <permission> <principal> <operations> <resource>")
      .description("allow or deny operations (separated by commas) on a resource; a name that ends with * is a prefix"),
  )
    .option("--host <address>", "only from this address; may be repeated", collect, [])
    .action((permission: string, principal: string, operations: string, resource: string, flags: AddFlags) =>
      add(io, { permission, principal, operations, resource }, flags),
    );
  filtered(
    acl
      .command("remove [resource]")
      .description("remove the ACLs of exactly this resource, or all that match the options"),
  ).action((resource: string | undefined, flags: FilterFlags) => remove(io, resource, flags));
  withConnection(
    acl
      .command("who-can <operation> <resource>")
      .description("the principals that the ACLs allow to do this, and from where"),
  ).action((operation: string, resource: string, flags: ConnectionFlags) => whoCan(io, operation, resource, flags));
  withConnection(
    acl
      .command("protect [resources...]")
      .description("deny the services' topics, the audit log and these resources to roles, teams and entries on *"),
  )
    .option("--except <principal>", "a user as whom a service logs in; may be repeated", collect, [])
    .option("--dry-run", "only show the entries")
    .action((resources: string[], flags: ProtectFlags) => protect(io, resources, flags));
  return acl;
}

type ProtectFlags = ConnectionFlags & { readonly except: readonly string[]; readonly dryRun?: boolean };

async function protect(io: CliIo, texts: readonly string[], flags: ProtectFlags): Promise<void> {
  const resources = texts.map((text) => {
    const resource = serviceResourceIn(text);
    if (resource !== null) return resource;
    throw new CliFailure(
      `${text} cannot be protected`,
      "write topic:NAME, group:NAME or transactional-id:NAME",
      exitCode.usage,
    );
  });
  const { created } = await withAdmin(io, flags, async (admin) => {
    const change = protecting(await readAccess(admin), resources, flags.except.map(memberPrincipal));
    if (flags.dryRun !== true) await applyAccessChange(admin, change);
    return change;
  });
  showAcls(io, flags, created);
}

type AddFlags = ConnectionFlags & { readonly host: readonly string[] };

async function list(io: CliIo, resource: string | undefined, flags: FilterFlags): Promise<void> {
  const filter = filterOf(flags);
  const asked = resource === undefined ? null : resourceOf(resource);
  const acls = await withAdmin(io, flags, async (admin) => {
    if (asked === null) return admin.describeAcls(filter);
    const { resourceName, resourceType } = asked;
    if (!isPlatformResourceType(resourceType))
      return admin.describeAcls({ ...filter, resourceType, resourceName, patternType: "match" });
    return (await admin.describeAcls({ ...filter, resourceType: "user" })).filter((acl) => {
      const pattern = platformPattern(acl);
      return pattern?.resourceType === resourceType && covers(pattern, resourceName, null);
    });
  });
  showAcls(io, flags, acls);
}

async function add(
  io: CliIo,
  written: {
    readonly permission: string;
    readonly principal: string;
    readonly operations: string;
    readonly resource: string;
  },
  flags: AddFlags,
): Promise<void> {
  const { operations, permission, principal, resource } = written;
  if (permission !== "allow" && permission !== "deny")
    throw new CliFailure(
      `${permission} is not allow or deny`,
      "blum acl add allow User:alice read topic:orders",
      exitCode.usage,
    );
  const hosts = flags.host.length === 0 ? ["*"] : flags.host;
  const acls = operations
    .split(",")
    .flatMap((operation) =>
      hosts.map((host) => newAcl(resource, { principal, host, operation: operationOf(operation), permission })),
    );
  const notes = await withAdmin(io, flags, async (admin) => {
    throwRefused(await admin.createAcls(acls));
    return permission === "allow" ? notesOnAllowing(admin, acls) : [];
  });
  showAcls(io, flags, acls);
  for (const note of notes) io.error(`${note}\n`);
}

/** Tells if new entries open the services' resources in passing, or have no effect because these are denied. */
async function notesOnAllowing(admin: Admin, acls: readonly Acl[]): Promise<string[]> {
  const [first] = acls;
  if (first === undefined) return [];
  const { patternType, principal, resourceName, resourceType } = first;
  if (resourceType !== "topic") return [];
  const own = await admin.describeAcls({ principal });
  const denying = own.find(
    (acl) =>
      acl.permission === "deny" &&
      acl.resourceType === resourceType &&
      (patternType === "literal" || acl.patternType === "prefixed") &&
      coversName(acl, resourceName) &&
      acls.some(({ operation }) => [acl.operation, operation].includes("all") || operation === acl.operation),
  );
  if (denying !== undefined) {
    const removal = `blum acl remove ${hintWord(resourceText(denying))} --principal ${hintWord(principal)} --permission deny`;
    return [`An entry that denies ${denying.operation} wins over this one. To remove it: ${removal}`];
  }
  const isDenied = (needed: Acl): boolean =>
    own.some((acl) => acl.permission === "deny" && acl.resourceName === needed.resourceName);
  const [open] = protectingEntries(acls, [...own, ...acls], serviceResources).filter((needed) => !isDenied(needed));
  if (open === undefined) return [];
  return [`This also reaches ${resourceText(open)}, which belongs to a service. blum doctor says how to close it.`];
}

async function remove(io: CliIo, resource: string | undefined, flags: FilterFlags): Promise<void> {
  const filter: AclFilter = { ...filterOf(flags), ...(resource === undefined ? {} : stored(patternOf(resource))) };
  if (Object.keys(filter).length === 0)
    throw new CliFailure(
      "this would remove every ACL",
      "name a resource, --principal, --host or --operation",
      exitCode.usage,
    );
  const [deleted] = await withAdmin(io, flags, (admin) => admin.deleteAcls([filter]));
  if (deleted!.error !== null) throw deleted!.error;
  showAcls(io, flags, deleted!.acls);
}

/** Finds who may do something according to the ACLs. Brokers also allow everything to the users in their setting super.users, which no ACL mentions. */
async function whoCan(io: CliIo, operationName: string, resource: string, flags: ConnectionFlags): Promise<void> {
  const operation = operationOf(operationName);
  const { resourceName, resourceType } = resourceOf(resource);
  if (isPlatformResourceType(resourceType))
    return whoCanInServices(io, { type: resourceType, name: resourceName, operation } as PlatformRight, flags);
  const acls = await withAdmin(io, flags, (admin) =>
    admin.describeAcls({ resourceType, resourceName, patternType: "match" }),
  );
  const authorizer = authorizerOf(acls);
  const pairs = new Map(
    acls
      .filter(({ permission }) => permission === "allow")
      .map(({ host, principal }): [string, { principal: string; host: string }] => [
        `${principal} ${host}`,
        { principal, host },
      ]),
  );
  const allowed = [...pairs.values()].filter((pair) =>
    authorizer.authorize(pair, aclOperations[operation], aclResourceTypes[resourceType], resourceName),
  );
  report(io, flags, { operation, resource, allowed }, () => {
    const table = textTable(
      [
        { title: "PRINCIPAL", cell: ({ principal }) => principal },
        { title: "FROM", cell: ({ host }) => (host === "*" ? "everywhere" : host) },
      ],
      allowed,
    );
    return `${table}\nand super.users, which are a setting of the brokers\n`;
  });
}

async function whoCanInServices(io: CliIo, right: PlatformRight, flags: ConnectionFlags): Promise<void> {
  const { name, operation, type } = right;
  refuse(operationProblem(type, operation));
  const decisions = decisionsAbout(await withAdmin(io, flags, (admin) => admin.describeAcls()), right);
  const [allowed, denied] = [true, false].map((wanted) =>
    decisions
      .filter(({ isAllowed }) => isAllowed === wanted)
      .map(({ principal, reason }) => ({ principal, host: "*", reason })),
  );
  const note = otherRights[type];
  report(io, flags, { operation, resource: `${type}:${name}`, allowed, denied, note }, () => {
    const table = textTable(
      [
        { title: "PRINCIPAL", cell: ({ principal }) => principal },
        { title: "WHY", cell: ({ reason }) => reason },
      ],
      allowed!,
    );
    const lines = [
      "and super.users, which are a setting of the brokers",
      ...denied!.map(({ principal, reason }) => `but not ${principal}: ${reason}`),
      ...(note === undefined ? [] : [note]),
    ];
    return `${table}\n${lines.join("\n")}\n`;
  });
}

/** The JSON has the entries as the cluster stores them. Those about the platform also have the field `resource`. */
function showAcls(io: CliIo, flags: ConnectionFlags, acls: readonly Acl[]): void {
  const named = acls.map((acl) => (platformPattern(acl) === null ? acl : { ...acl, resource: resourceText(acl) }));
  report(io, flags, { acls: named }, () =>
    textTable(
      [
        { title: "RESOURCE", cell: (acl) => resourceText(acl) },
        { title: "PRINCIPAL", cell: ({ principal }) => principal },
        { title: "PERMISSION", cell: ({ permission }) => permission },
        { title: "OPERATION", cell: ({ operation }) => operation },
        { title: "FROM", cell: ({ host }) => (host === "*" ? "everywhere" : host) },
      ],
      acls,
    ),
  );
}

function filterOf({ host, operation, permission, principal }: FilterFlags): AclFilter {
  return {
    ...(principal === undefined ? {} : { principal }),
    ...(host === undefined ? {} : { host }),
    ...(operation === undefined ? {} : { operation: operationOf(operation) }),
    ...(permission === undefined ? {} : { permission }),
  };
}
