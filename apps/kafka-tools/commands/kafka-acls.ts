// `kafka-acls`: adds, removes and lists ACLs, one by one or for the roles of producers and consumers.
import {
  type Acl,
  type AclFilter,
  type AclOperationName,
  type AclResourceType,
  type Admin,
  aclOperations,
} from "@blumfeld/client";
import { collect } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import {
  actionOf,
  type KafkaToolFlags,
  kafkaTool,
  usageFailure,
  valuesOf,
  withController,
} from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";

type PatternName = "any" | "match" | "literal" | "prefixed";

interface AclsFlags extends KafkaToolFlags {
  readonly force?: boolean;
  readonly topic: readonly string[];
  readonly group: readonly string[];
  readonly transactionalId: readonly string[];
  readonly delegationToken: readonly string[];
  readonly userPrincipal: readonly string[];
  readonly cluster?: boolean;
  readonly resourcePatternType: string;
  readonly allowPrincipal: readonly string[];
  readonly denyPrincipal: readonly string[];
  readonly allowHost: readonly string[];
  readonly denyHost: readonly string[];
  readonly principal: readonly string[] | true;
  readonly operation: readonly string[];
  readonly producer?: boolean;
  readonly consumer?: boolean;
  readonly idempotent?: boolean;
}

interface Resource {
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
}

const clusterName = "kafka-cluster";

export function createKafkaAclsCommand(io: CliIo): Command {
  const many = (command: Command, option: string, description: string): Command =>
    command.option(option, description, collect, []);
  const tool = kafkaTool("kafka-acls", "Manage access control lists (ACLs).", ["config"])
    .option("--add", "add entries")
    .option("--remove", "remove ACLs")
    .option("--list", "show entries")
    .option("--force", "do not ask for confirmation")
    .option("--cluster", "ACLs of the cluster")
    .option("--resource-pattern-type <type>", "any, match, literal or prefixed", "literal")
    .option("--producer", "the ACLs that a producer needs: Write, Describe and Create on topics")
    .option("--consumer", "the ACLs that a consumer needs: Read and Describe on topics, Read on groups")
    .option("--idempotent", "with --producer: also what an idempotent producer needs");
  many(tool, "--topic <topic>", "ACLs of this topic");
  many(tool, "--group <group>", "ACLs of this group");
  many(tool, "--transactional-id <id>", "ACLs of this transactional id");
  many(tool, "--delegation-token <token>", "ACLs of this delegation token");
  many(tool, "--user-principal <principal>", "ACLs of this user as a resource");
  many(tool, "--allow-principal <principal>", "a principal that is allowed access, such as User:alice");
  many(tool, "--deny-principal <principal>", "a principal that is denied access");
  many(tool, "--allow-host <host>", "a host from which access is allowed");
  many(tool, "--deny-host <host>", "a host from which access is denied");
  many(tool, "--principal [principal]", "with --list: only ACLs of this principal");
  many(tool, "--operation <operation>", "the operation: Read, Write, All …");
  return withController(tool).action((flags: AclsFlags) => run(io, flags));
}

async function run(io: CliIo, flags: AclsFlags): Promise<void> {
  const action = actionOf({ ...flags }, ["add", "remove", "list"]);
  const pattern = patternOf(flags.resourcePatternType);
  await withAdmin(io, flags, async (admin) => {
    if (action === "list") return list(io, admin, flags, pattern);
    const entries = flags.producer === true || flags.consumer === true ? roleEntries(flags) : plainEntries(flags);
    if (action === "add") return add(io, admin, flags, entries, pattern);
    return remove(admin, flags, entries, pattern);
  });
}

function patternOf(text: string): PatternName {
  const pattern = (["any", "match", "literal", "prefixed"] as const).find((one) => one === text.toLowerCase());
  if (pattern !== undefined) return pattern;
  throw usageFailure(`Invalid resource-pattern-type ${text}: any, match, literal or prefixed`);
}

function resourcesOf(flags: AclsFlags): Resource[] {
  const named = (resourceType: AclResourceType, names: readonly string[]): Resource[] =>
    names.map((resourceName) => ({ resourceType, resourceName: resourceName.trim() }));
  return [
    ...named("topic", flags.topic),
    ...named("group", flags.group),
    ...(flags.cluster === true ? named("cluster", [clusterName]) : []),
    ...named("transactional-id", flags.transactionalId),
    ...named("delegation-token", flags.delegationToken),
    ...named("user", flags.userPrincipal),
  ];
}

type Entry = Resource & { readonly operations: readonly AclOperationName[] };

function plainEntries(flags: AclsFlags): Entry[] {
  const resources = resourcesOf(flags);
  if (resources.length === 0)
    throw usageFailure(
      "You must specify at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <token>",
    );
  const operations = flags.operation.length === 0 ? (["all"] as const) : flags.operation.map(operationOf);
  return resources.map((resource) => ({ ...resource, operations }));
}

function operationOf(text: string): AclOperationName {
  const plain = text.toLowerCase().replaceAll(/[-_]/g, "");
  const name = Object.keys(aclOperations).find((one) => one.replaceAll("-", "") === plain);
  if (name !== undefined) return name as AclOperationName;
  throw usageFailure(`${text} is not an operation: ${Object.keys(aclOperations).map(upperName).join(", ")}`);
}

function roleEntries(flags: AclsFlags): Entry[] {
  const resources = resourcesOf(flags);
  const of = (type: AclResourceType): Resource[] => resources.filter(({ resourceType }) => resourceType === type);
  if (of("topic").length === 0) throw usageFailure("With --producer or --consumer you must specify a --topic");
  if (flags.consumer === true && of("group").length === 0)
    throw usageFailure("With --consumer you must specify a --group");
  const entries: Entry[] = [];
  const grant = (list: readonly Resource[], operations: readonly AclOperationName[]): void => {
    for (const resource of list) {
      const at = entries.findIndex(
        (entry) => entry.resourceType === resource.resourceType && entry.resourceName === resource.resourceName,
      );
      if (at < 0) entries.push({ ...resource, operations });
      else entries[at] = { ...resource, operations: [...new Set([...entries[at]!.operations, ...operations])] };
    }
  };
  if (flags.producer === true) {
    grant(of("topic"), ["write", "describe", "create"]);
    grant(of("transactional-id"), ["write", "describe"]);
    if (flags.idempotent === true)
      grant([{ resourceType: "cluster", resourceName: clusterName }], ["idempotent-write"]);
  }
  if (flags.consumer === true) {
    grant(of("topic"), ["read", "describe"]);
    grant(of("group"), ["read"]);
  }
  return entries;
}

/** Returns each principal that the options allow or deny, combined with each host that they name for it. If they name no host, the host is `*`. */
function partiesOf(flags: AclsFlags): Pick<Acl, "principal" | "host" | "permission">[] {
  const of = (permission: Acl["permission"], principals: readonly string[], hosts: readonly string[]) =>
    principals.flatMap((principal) =>
      (hosts.length === 0 ? ["*"] : hosts).map((host) => ({ principal: principal.trim(), host, permission })),
    );
  return [...of("allow", flags.allowPrincipal, flags.allowHost), ...of("deny", flags.denyPrincipal, flags.denyHost)];
}

async function add(
  io: CliIo,
  admin: Admin,
  flags: AclsFlags,
  entries: readonly Entry[],
  pattern: PatternName,
): Promise<void> {
  if (pattern === "any" || pattern === "match")
    throw usageFailure("A '--resource-pattern-type' value of 'any' or 'match' is not valid when adding acls.");
  const parties = partiesOf(flags);
  if (parties.length === 0)
    throw usageFailure("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  const acls = entries.flatMap(({ operations, resourceName, resourceType }) =>
    parties.flatMap((party) =>
      operations.map(
        (operation): Acl => ({
          resourceType,
          resourceName,
          operation,
          ...party,
          // The cluster resource has only one name, so a prefix makes no sense.
          patternType: resourceType === "cluster" ? "literal" : pattern,
        }),
      ),
    ),
  );
  io.out(sectionsOf(acls, "Adding ACLs for resource", " "));
  for (const { error } of await admin.createAcls(acls)) if (error !== null) throw error;
}

async function remove(admin: Admin, flags: AclsFlags, entries: readonly Entry[], pattern: PatternName): Promise<void> {
  if (flags.force !== true)
    throw new CliFailure("Are you sure you want to remove these ACLs?", "add --force: this command does not ask");
  const parties = partiesOf(flags);
  const filters = entries.flatMap((entry): AclFilter[] => {
    const resource = filterOf(entry, pattern);
    if (parties.length === 0) return [resource];
    return parties.flatMap((party) => entry.operations.map((operation) => ({ ...resource, ...party, operation })));
  });
  for (const { error } of await admin.deleteAcls(filters)) if (error !== null) throw error;
}

function filterOf({ resourceName, resourceType }: Resource, pattern: PatternName): AclFilter {
  return { resourceType, resourceName, ...(pattern === "any" ? {} : { patternType: pattern }) };
}

async function list(io: CliIo, admin: Admin, flags: AclsFlags, pattern: PatternName): Promise<void> {
  const resources = resourcesOf(flags);
  const filters = resources.length === 0 ? [{}] : resources.map((resource) => filterOf(resource, pattern));
  const found = (await Promise.all(filters.map((filter) => admin.describeAcls(filter)))).flat();
  const title = "Current ACLs for resource";
  const principals = valuesOf(flags.principal);
  if (principals.length === 0) return io.out(sectionsOf(found, title, ""));
  for (const principal of principals) {
    const own = found.filter((acl) => acl.principal === principal);
    io.out(`ACLs for principal \`${principal}\`\n${sectionsOf(own, title, "")}`);
  }
}

/** Formats the ACLs as text, with a section for each resource. */
function sectionsOf(acls: readonly Acl[], title: string, lead: string): string {
  const sections = new Map<string, string[]>();
  for (const { host, operation, patternType, permission, principal, resourceName, resourceType } of acls) {
    const resource = `ResourcePattern(resourceType=${upperName(resourceType)}, name=${resourceName}, patternType=${patternType.toUpperCase()})`;
    const lines = sections.get(resource) ?? [];
    sections.set(resource, lines);
    lines.push(
      `\t(principal=${principal}, host=${host}, operation=${upperName(operation)}, permissionType=${permission.toUpperCase()})\n`,
    );
  }
  return Array.from(
    sections,
    ([resource, lines]) => `${title} \`${resource}\`:${lead}\n${lead}${lines.join("")}\n`,
  ).join("");
}

function upperName(name: string): string {
  return name.toUpperCase().replaceAll("-", "_");
}
