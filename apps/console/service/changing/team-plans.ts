// Plans that create, change and delete teams, as `blum team` does.

import { someOf } from "@blumfeld/core/base";
import { defaultKsqlServiceId } from "@blumfeld/core/security";
import {
  applyAccessChange,
  deletingTeam,
  protectionNote,
  readAccess,
  settingTeam,
} from "@blumfeld/operations/access/access-change";
import { emptyTeam, memberPrincipal, type Team, topicsOf } from "@blumfeld/operations/access/team";
import { differences } from "@blumfeld/operations/desired/team-changes";
import type { TeamRow } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { info, one, type Planner, sheet, warning } from "./planned.ts";

const lists = ["members", "hosts", "folders", "reads"] as const;

function checked(team: TeamRow): TeamRow {
  const isTexts = (list: unknown): boolean => Array.isArray(list) && list.every((text) => typeof text === "string");
  if (!isTexts([team?.name, team?.prefix]) || !lists.every((list) => isTexts(team[list])))
    throw badRequest("a team needs a name, a prefix, and lists of members, hosts, folders and shared names");
  const { folders, hosts, members, name, prefix, reads } = team;
  return { name, prefix, members: members.map(memberPrincipal), hosts, folders, reads };
}

function commandOf(verb: "create" | "update", team: Team): string {
  const given = lists.filter((list) => verb === "update" || team[list].length > 0);
  // The console edits neither of these two, but the command that brings a deleted team back has to name them.
  const quotas = Object.entries(team.quotas).flatMap((quota) => ["--quotas", quota.join("=")]);
  const service = team.ksqlServiceId === defaultKsqlServiceId ? [] : ["--ksql-service-id", team.ksqlServiceId];
  return blum(
    "team",
    verb,
    team.name,
    "--prefix",
    team.prefix,
    ...given.flatMap((list) => [`--${list}`, team[list].join(",")]),
    ...(verb === "create" ? [...quotas, ...service] : []),
  );
}

export const planSetTeam: Planner<"team.set"> = async ({ view }, change) => {
  const wanted = checked(change.team);
  const access = await readAccess(view.admin);
  const former = access.teams.find(({ name }) => name === wanted.name);
  if (former !== undefined && change.isNew)
    throw badRequest(`the team ${wanted.name} exists already`, "edit it instead");
  const before = former ?? emptyTeam(wanted.name);
  const team = { ...before, ...wanted };
  const topics = former?.prefix === team.prefix ? [] : await view.admin.listTopics();
  const taken = topicsOf(
    team,
    topics.map(({ name }) => name),
    access.protectedResources,
  );
  const note = protectionNote(settingTeam(access, team));
  const changed = differences(before, team);
  const title = `${former === undefined ? "Create" : "Change"} the team ${team.name}`;
  return {
    sheet: sheet(title, {
      effects: [
        ...(taken.length === 0
          ? []
          : [warning(`These topics exist already, and become the team's: ${someOf(taken, 10)}.`)]),
        ...(note === null ? [] : [warning(note)]),
        info(
          `The members may do everything with topics, groups, connectors, jobs, queries, tables and secrets that begin with ${team.prefix}.`,
        ),
        ...changed.map(info),
      ],
      commands: [commandOf(former === undefined ? "create" : "update", team)],
      undo: former === undefined ? blum("team", "delete", team.name) : commandOf("update", former),
    }),
    audited: [`${title}: ${changed.join(", ")}`],
    apply: () =>
      one(
        team.name,
        async () => applyAccessChange(view.admin, settingTeam(await readAccess(view.admin), team)),
        `The team ${team.name} has the prefix ${team.prefix}.`,
      ),
  };
};

export const planDeleteTeam: Planner<"team.delete"> = async ({ view }, { name }) => {
  const team = (await readAccess(view.admin)).teams.find((other) => other.name === name);
  if (team === undefined) throw badRequest(`the team ${name} does not exist`);
  return {
    sheet: sheet(`Delete the team ${name}`, {
      effects: [
        warning(
          `${team.members.join(", ") || "Its members"} lose the team's permissions, so their connectors, jobs and queries stop.`,
        ),
        info("The team's topics, tables and secrets stay."),
      ],
      commands: [blum("team", "delete", name)],
      undo: commandOf("create", team),
    }),
    apply: () =>
      one(
        name,
        async () => applyAccessChange(view.admin, deletingTeam(await readAccess(view.admin), name)),
        `The team ${name} is deleted.`,
      ),
  };
};
