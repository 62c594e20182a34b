// `blum team`: gives a team a prefix with everything that its work needs, and shares topics and tables between teams.
import { type Admin, KafkaError } from "@blumfeld/client";
import { commaList, someOf } from "@blumfeld/core/base";
import { hintWord } from "@blumfeld/host/system";
import {
  type AccessChange,
  applyAccessChange,
  type ClusterAccess,
  deletingTeam,
  protectionNote,
  readAccess,
  settingTeam,
} from "@blumfeld/operations/access/access-change";
import { belongsTo, emptyTeam, memberPrincipal, type Team, topicsOf } from "@blumfeld/operations/access/team";
import { differences } from "@blumfeld/operations/desired/team-changes";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { parseQuotas } from "./quota.ts";

const examples = `
Examples:
  blum team create payments --members ana,ben --hosts db.example:5432
  blum team add payments cem
  blum team update payments --quotas produce=10MB,fetch=50MB
  blum team share payments topic:payments-settled --with analytics
  blum team list

The members may do everything with the topics, groups, subjects, connectors, jobs, queries, lake tables and secrets whose
names begin with the team's prefix. A team is stored as ordinary ACLs and quotas, so only an administrator changes it.`;

interface TeamFlags extends ConnectionFlags {
  readonly prefix?: string;
  readonly members?: readonly string[];
  readonly hosts?: readonly string[];
  readonly folders?: readonly string[];
  readonly reads?: readonly string[];
  readonly quotas?: readonly string[];
  readonly ksqlServiceId?: string;
}

interface TeamParts {
  readonly io: CliIo;
  readonly connect: typeof withAdmin;
}

type ShareFlags = ConnectionFlags & { readonly with: string };

const appendEntries = (text: string, earlier: readonly string[] = []): string[] => [...earlier, ...commaList(text)];

function withTeamOptions(command: Command): Command {
  return withConnection(command)
    .option("--members <users>", "the users, separated by commas", appendEntries)
    .option("--prefix <prefix>", "the beginning of the team's names; default: the team's name")
    .option("--hosts <host:port,…>", "the servers to which its connectors and jobs may connect", appendEntries)
    .option(
      "--folders <paths>",
      "the folders on the services' machines that its connectors and jobs may use",
      appendEntries,
    )
    .option("--reads <resources>", "topics and tables of others that it may read, such as topic:orders", appendEntries)
    .option("--quotas <quota=value,…>", "quotas for each member, as in `blum quota set`", appendEntries)
    .option("--ksql-service-id <id>", "the ksql.service.id of the ksqlDB servers; default: default_");
}

export function createTeamCommand(io: CliIo, connect = withAdmin): Command {
  const parts = { io, connect };
  const team = new Command("team")
    .description("Teams: a prefix, and the users who work on it.")
    .addHelpText("after", examples);
  withConnection(team.command("list").description("list the teams and their members")).action(
    (flags: ConnectionFlags) =>
      withTeams(parts, flags, async (_, { teams }) => report(io, flags, { teams }, () => teamsTable(teams))),
  );
  withTeamOptions(team.command("create <name>").description("create a team")).action((name: string, flags: TeamFlags) =>
    change(parts, flags, ({ teams }) => {
      if (teams.some((other) => other.name === name))
        throw new CliFailure(`the team ${name} exists already`, `change it with blum team update ${name}`);
      return withOptions(emptyTeam(name), flags);
    }),
  );
  withTeamOptions(
    team.command("update <name>").description("replace what the options name, and restore missing ACLs"),
  ).action((name: string, flags: TeamFlags) =>
    change(parts, flags, (access) => withOptions(teamBy(name, access), flags)),
  );
  withConnection(team.command("add <name> <users...>").description("add members")).action(
    (name: string, users: string[], flags: ConnectionFlags) =>
      change(parts, flags, (access) => withItems(teamBy(name, access), "members", users.map(memberPrincipal))),
  );
  withConnection(
    team.command("remove <name> <users...>").description("remove members; their running work stops"),
  ).action((name: string, users: string[], flags: ConnectionFlags) =>
    change(parts, flags, (access) => withoutItems(teamBy(name, access), "members", users.map(memberPrincipal))),
  );
  withConnection(
    team.command("share <name> <resource>").description("let another team read a topic or a table of this one"),
  )
    .requiredOption("--with <team>", "the team that may read it")
    .action((name: string, resource: string, flags: ShareFlags) =>
      change(parts, flags, (access) =>
        withItems(teamBy(flags.with, access), "reads", [ownOf(teamBy(name, access), resource)]),
      ),
    );
  withConnection(team.command("unshare <name> <resource>").description("end what `share` has begun"))
    .requiredOption("--with <team>", "the team that may no longer read it")
    .action((name: string, resource: string, flags: ShareFlags) =>
      change(parts, flags, (access) =>
        withoutItems(teamBy(flags.with, access), "reads", [ownOf(teamBy(name, access), resource)]),
      ),
    );
  withConnection(team.command("delete <name>").description("take the permissions away; topics and tables stay")).action(
    (name: string, flags: ConnectionFlags) =>
      withTeams(parts, flags, async (admin, access) => {
        await applyAccessChange(admin, deletingTeam(access, teamBy(name, access).name));
        report(
          io,
          flags,
          { name, deleted: true },
          () => `the team ${name} was deleted; its topics, tables and secrets stay\n`,
        );
      }),
  );
  return team;
}

async function withTeams(
  { connect, io }: TeamParts,
  flags: ConnectionFlags,
  work: (admin: Admin, access: ClusterAccess) => Promise<void>,
): Promise<void> {
  try {
    await connect(io, flags, async (admin) => work(admin, await readAccess(admin)));
  } catch (error) {
    const code = error instanceof KafkaError ? error.code : null;
    if (code === "SECURITY_DISABLED")
      throw new CliFailure("this cluster has no authorizer, so it has no teams", "start one with blum start --secure");
    if (code !== "CLUSTER_AUTHORIZATION_FAILED") throw error;
    throw new CliFailure(
      "teams are stored as ACLs, which this user may not see or change",
      "ask an administrator to run this command",
    );
  }
}

/** Stores the team that `decide` returns, and tells what has changed. */
function change(parts: TeamParts, flags: ConnectionFlags, decide: (access: ClusterAccess) => Team): Promise<void> {
  const { io } = parts;
  return withTeams(parts, flags, async (admin, access) => {
    const team = decide(access);
    const former = access.teams.find(({ name }) => name === team.name);
    const entries = settingTeam(access, team);
    const replaced = await replacedQuotas(admin, access, entries);
    await applyAccessChange(admin, entries);
    const changes = differences(former ?? emptyTeam(team.name), team);
    report(io, flags, { team, changes }, () => teamsTable([team]));
    const notes = [protectionNote(entries), ...replaced, ...(await notesOn(admin, access, team, former))];
    for (const note of notes) if (note !== null) io.error(`${note}\n`);
  });
}

/** A user has one quota of each kind, so a team's takes the place of one that was set by hand. */
async function replacedQuotas(admin: Admin, { teams }: ClusterAccess, { quotas }: AccessChange): Promise<string[]> {
  const all = quotas.length === 0 ? [] : await admin.describeQuotas();
  return quotas.flatMap(({ user, values }) => {
    const own = all.find(({ entity }) => entity.user === user && Object.keys(entity).length === 1)?.values ?? {};
    const isOfTeam = (name: string, value: number): boolean =>
      teams.some((team) => team.members.includes(`User:${user}`) && team.quotas[name] === value);
    return Object.entries(own)
      .filter(([name, value]) => name in values && values[name] !== value && !isOfTeam(name, value))
      .map(([name, value]) => `This replaces the quota ${name}=${value} that was set for User:${user} alone.`);
  });
}

/** What the administrator may not expect. */
async function notesOn(admin: Admin, access: ClusterAccess, team: Team, former: Team | undefined): Promise<string[]> {
  const notes: string[] = [];
  const topics = (await admin.listTopics()).map(({ name }) => name);
  const taken = former?.prefix === team.prefix ? [] : topicsOf(team, topics, access.protectedResources);
  if (taken.length > 0) notes.push(`These topics exist already, and belong to the team now: ${someOf(taken, 10)}.`);
  for (const resource of team.reads.filter((one) => /^topic:[^*]+$/.test(one) && !former?.reads.includes(one)))
    if (!topics.includes(resource.slice("topic:".length))) notes.push(`${resource} does not exist yet.`);
  const left = former?.members.filter((member) => !team.members.includes(member)) ?? [];
  if (left.length > 0)
    notes.push(`The team's work that runs as ${left.join(" or ")} stops within 30 s. Then blum doctor names it.`);
  const joined = team.members.filter((member) => member.startsWith("User:") && !former?.members.includes(member));
  const users = joined.length === 0 ? [] : (await admin.describeUsers()).map(({ name }) => `User:${name}`);
  // A cluster without any password has its users elsewhere, for example at an identity provider.
  for (const member of users.length === 0 ? [] : joined.filter((principal) => !users.includes(principal)))
    notes.push(`${member} has no password yet: blum user set ${hintWord(member.slice("User:".length))}`);
  return notes;
}

function withOptions(team: Team, flags: TeamFlags): Team {
  const unique = (list: readonly string[]): string[] => [...new Set(list)];
  return {
    name: team.name,
    prefix: flags.prefix ?? team.prefix,
    members: unique(flags.members?.map(memberPrincipal) ?? team.members),
    hosts: unique(flags.hosts ?? team.hosts),
    folders: unique(flags.folders ?? team.folders),
    reads: unique(flags.reads ?? team.reads),
    quotas: flags.quotas === undefined ? team.quotas : parseQuotas(flags.quotas),
    ksqlServiceId: flags.ksqlServiceId ?? team.ksqlServiceId,
  };
}

const withItems = (team: Team, list: "members" | "reads", items: readonly string[]): Team => ({
  ...team,
  [list]: [...new Set([...team[list], ...items])],
});

function withoutItems(team: Team, list: "members" | "reads", items: readonly string[]): Team {
  const missing = items.find((item) => !team[list].includes(item));
  if (missing !== undefined)
    throw new CliFailure(`the team ${team.name} does not have ${missing}`, "blum team list shows the teams");
  return { ...team, [list]: team[list].filter((item) => !items.includes(item)) };
}

function ownOf(team: Team, written: string): string {
  const resource = written.includes(":") ? written : `topic:${written}`;
  if (belongsTo(team, resource)) return resource;
  throw new CliFailure(
    `${resource} does not belong to the team ${team.name}`,
    `its names begin with ${team.prefix}`,
    exitCode.usage,
  );
}

function teamBy(name: string, { teams }: ClusterAccess): Team {
  const team = teams.find((other) => other.name === name);
  if (team !== undefined) return team;
  const nextStep =
    teams.length === 0
      ? "create it with blum team create"
      : `the teams are ${teams.map((other) => other.name).join(", ")}`;
  throw new CliFailure(`the team ${name} does not exist`, nextStep, exitCode.usage);
}

function teamsTable(teams: readonly Team[]): string {
  if (teams.length === 0) return "there is no team; blum team create makes one\n";
  const listed = (items: readonly string[]): string => items.join(", ") || "-";
  return textTable(
    [
      { title: "TEAM", cell: ({ name }) => name },
      { title: "NAMES", cell: ({ prefix }) => `${prefix}*` },
      { title: "MEMBERS", cell: ({ members }) => listed(members.map((member) => member.replace(/^User:/, ""))) },
      { title: "ALSO USES", cell: ({ folders, hosts, reads }) => listed([...reads, ...hosts, ...folders]) },
      { title: "QUOTAS", cell: ({ quotas }) => listed(Object.entries(quotas).map((quota) => quota.join("="))) },
    ],
    teams,
  );
}
