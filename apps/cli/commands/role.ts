// `blum role`: gives users permissions by roles instead of single ACLs.

import type { Acl, Admin } from "@blumfeld/client";
import { hintWord } from "@blumfeld/host/system";
import {
  applyAccessChange,
  granting,
  protectionNote,
  readAccess,
  revoking,
} from "@blumfeld/operations/access/access-change";
import { operationOf, refuse } from "@blumfeld/operations/access/acl-text";
import { isResourceType, operationProblem, resourceTypeNames } from "@blumfeld/operations/access/platform-access";
import {
  definitionEntries,
  entriesOf,
  type Grant,
  grantNote,
  isSame,
  isScoped,
  partTexts,
  type Role,
  type RolePart,
  roleNamePattern,
  rolesIn,
} from "@blumfeld/operations/access/role";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";

const examples = `
Examples:
  blum role list
  blum role grant developer-read User:alice 'orders-*'     topics, groups … whose names begin with orders-
  blum role grant developer-write User:shop orders         what is called orders
  blum role grant developer-manage User:bob 'orders-*'     connectors, SQL jobs, subjects and lake tables
  blum role grant admin User:carol '*'                     everything
  blum role revoke developer-read User:alice 'orders-*'
  blum role create auditor topic:read,describe-configs group:describe connector:describe

A grant is written as ordinary access control entries: \`blum acl list\` shows them, Apache Kafka's nodes obey them.`;

interface GrantFlags extends ConnectionFlags {
  readonly host?: string;
}

export function createRoleCommand(io: CliIo): Command {
  const role = new Command("role").description("Roles: named sets of permissions.").addHelpText("after", examples);
  withConnection(role.command("list").description("list the roles and who has them")).action((flags: ConnectionFlags) =>
    list(io, flags),
  );
  withConnection(
    role
      .command("create <name> <type:operations...>")
      .description("create a role, such as topic:read,describe-configs"),
  ).action((name: string, parts: string[], flags: ConnectionFlags) => create(io, name, parts, flags));
  withConnection(role.command("delete <name>").description("delete a role that nobody has")).action(
    (name: string, flags: ConnectionFlags) => remove(io, name, flags),
  );
  const host = "only from this address";
  withConnection(
    role
      .command("grant <name> <principal> [scope]")
      .description("grant a role; the scope is a name, a prefix such as 'orders-*', or '*'"),
  )
    .option("--host <address>", host)
    .action((name: string, principal: string, scope: string | undefined, flags: GrantFlags) =>
      grant(io, { name, principal, scope }, flags),
    );
  withConnection(role.command("revoke <name> <principal> [scope]").description("revoke a role with the same scope"))
    .option("--host <address>", host)
    .action((name: string, principal: string, scope: string | undefined, flags: GrantFlags) =>
      revoke(io, { name, principal, scope }, flags),
    );
  return role;
}

type Known = ReturnType<typeof rolesIn>;

async function knownBy(admin: Admin): Promise<Known> {
  return rolesIn(await admin.describeAcls({ resourceType: "user" }));
}

async function list(io: CliIo, flags: ConnectionFlags): Promise<void> {
  const known = await withAdmin(io, flags, knownBy);
  report(io, flags, known, () => {
    const roles = textTable(
      [
        { title: "ROLE", cell: ({ name }) => name },
        { title: "MAY", cell: (role) => partTexts(role).join("  ") },
      ],
      known.roles,
    );
    return known.grants.length === 0 ? `${roles}\nno role is granted\n` : `${roles}\n${grantsTable(known.grants)}`;
  });
}

function grantsTable(grants: readonly Grant[]): string {
  return textTable(
    [
      { title: "PRINCIPAL", cell: ({ principal }) => principal },
      { title: "ROLE", cell: ({ role }) => role },
      { title: "ON", cell: ({ scope }) => (scope === "*" ? "everything" : scope) },
      { title: "FROM", cell: ({ host }) => (host === "*" ? "everywhere" : host) },
    ],
    grants,
  );
}

async function create(io: CliIo, name: string, texts: readonly string[], flags: ConnectionFlags): Promise<void> {
  if (!roleNamePattern.test(name))
    throw new CliFailure(`${name} is not a valid role name`, "use letters, digits, dots, dashes", exitCode.usage);
  const role: Role = { name, isBuiltIn: false, parts: texts.map(partOf) };
  await withAdmin(io, flags, async (admin) => {
    const { roles } = await knownBy(admin);
    if (roles.some((known) => known.name === name))
      throw new CliFailure(
        `the role ${name} already exists`,
        `blum role list shows it; choose another name`,
        exitCode.failed,
      );
    await write(admin, definitionEntries(role));
  });
  report(io, flags, role, () => `${name} may ${partTexts(role).join(" and ")}\n`);
}

function partOf(text: string): RolePart {
  const [type = "", operations = "", ...more] = text.split(":");
  if (!isResourceType(type) || operations === "" || more.length > 0)
    throw new CliFailure(
      `${text} is not type:operations`,
      `write it as topic:read,describe; the types are ${resourceTypeNames.join(", ")}`,
      exitCode.usage,
    );
  const part = { resourceType: type, operations: operations.split(",").map(operationOf) };
  for (const operation of part.operations) refuse(operationProblem(type, operation));
  return part;
}

async function remove(io: CliIo, name: string, flags: ConnectionFlags): Promise<void> {
  await withAdmin(io, flags, async (admin) => {
    const known = await knownBy(admin);
    const role = roleBy(name, known);
    if (role.isBuiltIn)
      throw new CliFailure(`${name} is a built-in role`, "only roles that you created can be deleted", exitCode.usage);
    const holders = known.grants.filter((grant) => grant.role === name);
    if (holders.length > 0)
      throw new CliFailure(
        `${name} is granted to ${holders.map(({ principal }) => principal).join(", ")}`,
        "revoke it first: blum role revoke",
        exitCode.failed,
      );
    await erase(admin, definitionEntries(role));
  });
  report(io, flags, { name, deleted: true }, () => `the role ${name} was deleted\n`);
}

interface GrantWords {
  readonly name: string;
  readonly principal: string;
  readonly scope: string | undefined;
}

async function grant(io: CliIo, words: GrantWords, flags: GrantFlags): Promise<void> {
  const { entries, given, notes } = await withAdmin(io, flags, async (admin) => {
    const access = await readAccess(admin);
    const role = roleBy(words.name, access);
    const meant = grantOf(role, words, flags);
    const change = granting(access, role, meant);
    await applyAccessChange(admin, change);
    const denying = change.created.filter(({ permission }) => permission === "deny");
    const notes = [grantNote(role, meant), protectionNote(change)];
    return { given: meant, entries: [...entriesOf(role, meant), ...denying], notes };
  });
  report(io, flags, { grant: given, entries }, () => grantsTable([given]));
  for (const note of notes) if (note !== null) io.error(`${note}\n`);
}

async function revoke(io: CliIo, words: GrantWords, flags: GrantFlags): Promise<void> {
  const taken = await withAdmin(io, flags, async (admin) => {
    const known = await readAccess(admin);
    const meant = grantOf(roleBy(words.name, known), words, flags);
    if (!known.grants.some((one) => isSame(one, meant)))
      throw new CliFailure(
        `${meant.principal} does not have ${meant.role} on ${meant.scope}`,
        "blum role list shows all grants; give the same scope and --host",
        exitCode.failed,
      );
    await applyAccessChange(admin, revoking(known, meant));
    return meant;
  });
  report(io, flags, { revoked: taken }, () => `${taken.principal} no longer has ${taken.role} on ${taken.scope}\n`);
}

function roleBy(name: string, { roles }: Known): Role {
  const role = roles.find((known) => known.name === name);
  if (role !== undefined) return role;
  throw new CliFailure(
    `the role ${name} does not exist`,
    `the roles are ${roles.map((known) => known.name).join(", ")}`,
    exitCode.usage,
  );
}

function grantOf(role: Role, { principal, scope }: GrantWords, flags: GrantFlags): Grant {
  if (!/^[^:]+:.+$/.test(principal))
    throw new CliFailure(`${principal} is not a principal`, `write it as User:${principal}`, exitCode.usage);
  if (scope === undefined && isScoped(role))
    throw new CliFailure(
      `${role.name} needs a scope`,
      `blum role grant ${role.name} ${principal} ${hintWord("orders-*")}, or ${hintWord("*")} for everything`,
      exitCode.usage,
    );
  return { role: role.name, principal, scope: scope ?? "*", host: flags.host ?? "*" };
}

async function write(admin: Admin, acls: readonly Acl[]): Promise<void> {
  for (const { error } of await admin.createAcls(acls)) if (error !== null) throw error;
}

async function erase(admin: Admin, acls: readonly Acl[]): Promise<void> {
  for (const { error } of await admin.deleteAcls(acls)) if (error !== null) throw error;
}
