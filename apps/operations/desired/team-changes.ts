// Finds the teams that differ between the file with the desired state and the cluster.
import type { Admin } from "@blumfeld/client";
import {
  type AccessChange,
  accessAfter,
  applyAccessChanges,
  deletingTeam,
  readAccess,
  settingTeam,
} from "../access/access-change.ts";
import { emptyTeam, type Team } from "../access/team.ts";
import { OperationFailure } from "../base/failure.ts";
import { inBatch } from "./change-batches.ts";
import type { Absent } from "./desired-state.ts";
import type { Batch, PlannedChange } from "./planned-change.ts";

const teamBatch: Batch<AccessChange> = {
  // The teams of a stage go into one batch, because a later one may need an ACL that an earlier one gives up.
  recordsOf: () => 0,
  make: applyAccessChanges,
};

export async function teamChanges(
  admin: Admin,
  wanted: ReadonlyMap<string, Partial<Team> | Absent>,
): Promise<PlannedChange[]> {
  if (wanted.size === 0) return [];
  let access = await readAccess(admin);
  const changes: PlannedChange[] = [];
  // Deletions come first, because a new team may take the prefix of a deleted one.
  const inOrder = [...wanted].sort(([, one], [, other]) => Number(other === "absent") - Number(one === "absent"));
  for (const [name, given] of inOrder) {
    const former = access.teams.find((one) => one.name === name);
    const team = given === "absent" ? given : { ...(former ?? emptyTeam(name)), ...given };
    const action = team === "absent" ? "delete" : former === undefined ? "create" : "change";
    try {
      const change = team === "absent" ? deletingTeam(access, name) : settingTeam(access, team);
      if (change.created.length + change.deleted.length + change.quotas.length === 0) continue;
      const details = team === "absent" ? [] : differences(former ?? emptyTeam(name), team);
      if (action === "change" && details.length === 0) details.push(`${change.created.length} of its ACLs are missing`);
      changes.push({ action, kind: "team", name, details, ...inBatch(teamBatch, change, team === "absent" ? 0 : 1) });
      access = accessAfter(access, change);
    } catch (error) {
      if (!(error instanceof OperationFailure)) throw error;
      const obstacle = `${error.message}; ${error.nextStep}`;
      changes.push({ action, kind: "team", name, details: [], obstacle, make: () => Promise.reject(error) });
    }
  }
  return changes;
}

/** What changes, such as `+User:ana` or `prefix pay → payments`. */
export function differences(before: Team, after: Team): string[] {
  const items = (team: Team): string[] => [
    ...team.members,
    ...team.hosts.map((host) => `host:${host}`),
    ...team.folders.map((folder) => `folder:${folder}`),
    ...team.reads,
    ...Object.entries(team.quotas).map((quota) => quota.join("=")),
  ];
  const had = items(before);
  const has = items(after);
  return [
    ...(["prefix", "ksqlServiceId"] as const)
      .filter((field) => before[field] !== after[field])
      .map((field) => `${field} ${before[field]} → ${after[field]}`),
    ...has.filter((item) => !had.includes(item)).map((item) => `+${item}`),
    ...had.filter((item) => !has.includes(item)).map((item) => `-${item}`),
  ];
}
