// Plans a whole project, and carries the plan out. Nothing is remembered between runs: each plan is the difference
// between the files and the servers, so the next run finishes one that was interrupted.

import type { Admin } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { aclChanges, quotaChanges, userChanges } from "@blumfeld/operations/desired/access-changes";
import { makeStep, stepsOf } from "@blumfeld/operations/desired/change-batches";
import { brokerLeftovers, labelTopics } from "@blumfeld/operations/desired/leftovers";
import { asUnchanged, type PlannedChange, type Warn } from "@blumfeld/operations/desired/planned-change";
import { settingChanges } from "@blumfeld/operations/desired/setting-changes";
import { teamChanges } from "@blumfeld/operations/desired/team-changes";
import { topicChanges } from "@blumfeld/operations/desired/topic-changes";
import { validated } from "@blumfeld/operations/desired/validation";
import { withAdmin } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { warningLine } from "../base/warning-line.ts";
import { failureText } from "./obstacle.ts";
import { printChanges, shownChanges } from "./plan-text.ts";
import type { Planning } from "./project.ts";

/** The code for the services is large, so it is not loaded with the command line. */
async function serviceChanges(planning: Planning, admin: Admin, ofBrokers: PlannedChange[]): Promise<PlannedChange[]> {
  return (await import("./service-changes.ts")).serviceChanges(planning, admin, ofBrokers);
}

const overNetwork = { brokerLeftovers, labelTopics, serviceChanges, topicChanges, withAdmin };

/** Returns the validated changes, in the order in which they have to be made. */
export async function planProject(planning: Planning, admin: Admin, cluster = overNetwork): Promise<PlannedChange[]> {
  const { io, project } = planning;
  const lists = await Promise.all([
    cluster.topicChanges(admin, project.topics, project.name),
    settingChanges(admin, "broker", project.brokers),
    settingChanges(admin, "group", project.groups),
    userChanges(admin, project.users, io.environment),
    teamChanges(admin, project.teams),
    aclChanges(admin, project.acls, project.absentAcls),
    quotaChanges(admin, project.quotas),
  ]);
  const ofBrokers = lists.flat();
  const [ofServices, checked, leftovers] = await Promise.all([
    cluster.serviceChanges(planning, admin, ofBrokers),
    validated(admin, ofBrokers),
    cluster.brokerLeftovers(admin, project, project.name),
  ]);
  // A connector is deleted before its topics, which it would create again otherwise.
  const deletions = ofServices.filter(({ action }) => action === "delete");
  return [
    ...deletions,
    ...(deletions.length === 0 ? checked : checked.map(withoutAttempt)),
    ...ofServices.filter(({ action }) => action !== "delete"),
    ...leftovers.map(asUnchanged),
  ];
}

/** Only the first change of a run may find out by an attempt whether it is permitted. */
function withoutAttempt(change: PlannedChange): PlannedChange {
  const obstacle =
    "you have no Delete permission on it; if you have that on the cluster, delete the connectors in an earlier run";
  return change.mayBeDenied === true ? { ...change, obstacle } : change;
}

/** Ends after the first step in which a change has failed. */
async function makeChanges(admin: Admin, changes: readonly PlannedChange[], warn: Warn): Promise<void> {
  let doneCount = 0;
  for (const step of stepsOf(changes)) {
    // After a failure or an interruption, the next plan would no longer have these warnings.
    for (const warning of step.flatMap(({ warnings = [] }) => warnings)) warn(warning);
    const refusals = await makeStep(admin, step, warn);
    doneCount += shownChanges(step.filter((change) => !refusals.has(change))).length;
    if (refusals.size === 0) continue;
    // A request that has failed as a whole is reported once, for its first change.
    const byError = groupBy(
      step.filter((change) => refusals.has(change)),
      (change) => refusals.get(change),
    );
    throw new CliFailure(
      Array.from(byError, ([error, [first]]) => `${first!.kind} ${first!.name}: ${failureText(error)}`).join("\n"),
      `${doneCount} of ${shownChanges(changes).length} changes were made; apply the file again after correcting this`,
    );
  }
}

export async function applyProject(planning: Planning, cluster = overNetwork): Promise<void> {
  const { flags, io, project } = planning;
  await cluster.withAdmin(io, flags, async (admin) => {
    const changes = await planProject(planning, admin, cluster);
    const hindered = changes.filter(({ obstacle }) => obstacle !== undefined);
    if (hindered.length > 0)
      throw new CliFailure(
        hindered.map(({ kind, name, obstacle }) => `${kind} ${name}: ${obstacle}`).join("\n"),
        "nothing was changed; `blum plan` shows everything that differs",
      );
    if (flags.yes !== true && changes.some(({ needsYes }) => needsYes)) {
      printChanges(io, flags, changes, "needed");
      throw new CliFailure(
        "a script drops something, or has warnings",
        "nothing was changed; read the plan, and carry it out with `blum apply --yes`",
      );
    }
    await Promise.all([
      makeChanges(admin, changes, (warning) => io.error(warningLine(warning))),
      cluster.labelTopics(admin, project, project.name),
    ]);
    const made = flags.json === true ? changes : changes.map((change) => ({ ...change, warnings: [] }));
    printChanges(io, flags, made, "made");
  });
}
