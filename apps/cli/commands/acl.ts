// `blum acl`: lists, adds and removes ACLs, and shows who may do something.
import { type Acl, type AclFilter, aclOperations, aclResourceTypes } from "@blumfeld/client";
import { Command, Option } from "commander";
import { askedOf, operationOf, patternOf, resourceText } from "../access/acl-text.ts";
import { authorizerOf } from "../access/authorizer-of.ts";
import { CliFailure } from "../base/failure.ts";
import { type CliIo, exitCode, report } from "../base/io.ts";
import { textTable } from "../base/text-table.ts";
import { type ConnectionFlags, withAdmin, withConnection } from "../connection/connection.ts";
import { collect } from "../connection/flags.ts";

const examples = `
Examples:
  blum acl list
  blum acl list topic:orders                              every ACL that applies to this topic       
  blum acl add allow User:alice read,describe topic:orders
  blum acl add allow User:app write 'topic:orders-*'      every topic whose name begins with orders-
  blum acl add deny User:bob all 'group:*' --host 10.0.0.7
  blum acl remove topic:orders --principal User:alice
  blum acl who-can read topic:orders`;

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
  return acl;
}

type AddFlags = ConnectionFlags & { readonly host: readonly string[] };

async function list(io: CliIo, resource: string | undefined, flags: FilterFlags): Promise<void> {
  const filter = filterOf(flags);
  const named = resource === undefined ? {} : askedOf(resource);
  const acls = await withAdmin(io, flags, (admin) => admin.describeAcls({ ...filter, ...named }));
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
  const pattern = patternOf(resource);
  const acls = operations
    .split(",")
    .flatMap((operation) =>
      hosts.map((host): Acl => ({ ...pattern, principal, host, operation: operationOf(operation), permission })),
    );
  const created = await withAdmin(io, flags, (admin) => admin.createAcls(acls));
  for (const { error } of created) if (error !== null) throw error;
  showAcls(io, flags, acls);
}

async function remove(io: CliIo, resource: string | undefined, flags: FilterFlags): Promise<void> {
  const filter: AclFilter = { ...filterOf(flags), ...(resource === undefined ? {} : patternOf(resource)) };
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
  const { resourceName, resourceType } = askedOf(resource);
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

function showAcls(io: CliIo, flags: ConnectionFlags, acls: readonly Acl[]): void {
  report(io, flags, { acls }, () =>
    textTable(
      [
        { title: "RESOURCE", cell: resourceText },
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
