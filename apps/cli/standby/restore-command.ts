// `blum restore`: brings back a cluster or some topics from a backup. Without --yes it only shows what it would do.

import { counted } from "@blumfeld/core/base";
import { findServer } from "@blumfeld/host/transport";
import { durationText } from "@blumfeld/operations/base/duration-text";
import { Cluster, matchesAny, type Problem, type Selection, someNames, timeText } from "@blumfeld/standby/base";
import {
  type InterruptedRestore,
  interruptedRestores,
  missingLoginsRemark,
  planRestore,
  type RestorePlan,
  type RestoreTarget,
  restore,
  restoreTargets,
} from "@blumfeld/standby/restore";
import { planRole, type RoleRequest, restoreInRole } from "@blumfeld/standby/role";
import { type BackupStore, rememberingStore } from "@blumfeld/standby/stores";
import { allowLakeTakeOver } from "@blumfeld/standby/warehouse";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import { type ConnectionFlags, clientOptionsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags, withYes } from "@blumfeld/terminal/connection/flags";
import { timeOption } from "@blumfeld/terminal/connection/place-options";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { withProgress } from "../base/progress-bar.ts";
import { type SelectionFlags, type StoreFlags, selectionOf, withSelection, withStoreAt } from "./flags.ts";
import { withRestore } from "./restore-options.ts";
import { roleText } from "./run-role.ts";
import { exitIfProblems, problemText } from "./stored-status.ts";

const examples = `
Examples:
  blum restore /mnt/backups/shop --yes                       the whole cluster, into an empty one
  blum restore /mnt/backups/shop --topics orders --yes       a topic that was deleted
  blum restore s3://backups/shop --topics orders --as orders-before --at 2026-03-01T09:30:00Z --yes

A restore never overwrites a topic. If it is interrupted, the same command continues it.`;

const doubtText =
  "If the original runs out of reach, use --rehearsal, or run `blum standby role rehearsal --yes` at once.";

export interface RestoreFlags extends ConnectionFlags, SelectionFlags, StoreFlags, PlanFlags {
  readonly at?: string;
  readonly as?: string;
  readonly acceptLoss?: boolean;
  readonly verify?: boolean;
  readonly secretsKeyFile?: string;
  readonly rehearsal?: boolean;
  readonly takeOver?: boolean;
}

export function createRestoreCommand(io: CliIo): Command {
  const command = new Command("restore")
    .description("Bring back a cluster or topics from a backup, with their offsets and those of their groups.")
    .argument("<place>", "the backup's folder, or s3://BUCKET/PREFIX");
  return withYes(withRestore(withSelection(withConnection(command), "all, with the ACLs")))
    .option("--as <name>", "another name for the one topic that --topics names")
    .addHelpText("after", examples)
    .action((place: string, flags: RestoreFlags) =>
      withStoreAt(io, place, flags, async (store) => {
        const target = new Cluster(await clientOptionsOf(io, flags));
        const problems = await runRestore(io, rememberingStore(store), target, flags).finally(() => target.close());
        exitIfProblems(flags.acceptLoss === true ? [] : problems);
      }),
    );
}

export async function runRestore(
  io: CliIo,
  store: BackupStore,
  target: Cluster,
  flags: RestoreFlags,
): Promise<readonly Problem[]> {
  const { askedMs, selection } = choiceOf(flags);
  if (isConfirmed(flags) && !(await target.mayAlter()))
    throw new CliFailure(
      "a restore needs an administrator, because only a user with Alter on the cluster may write records with their old offsets",
      "nothing was changed; ask an administrator to run this command",
    );
  const begun = await begunRestore(target, selection, flags, askedMs);
  return await carryOut(io, store, target, flags, await planFor(io, store, flags, begun));
}

function choiceOf(flags: RestoreFlags): { readonly askedMs: number | null; readonly selection: Selection } {
  const selection = selectionOf(flags);
  const askedMs = flags.at === undefined ? null : timeOption("--at", flags.at);
  if (askedMs !== null && askedMs > Date.now())
    throw new CliFailure(
      `--at ${flags.at} is in the future; it is ${timeText(Date.now())} now`,
      "a time without a zone is in UTC",
      exitCode.usage,
    );
  if (flags.as !== undefined && (selection.topics.length !== 1 || selection.topics[0]?.includes("*")))
    throw new CliFailure("--as needs exactly one topic", "add --topics NAME", exitCode.usage);
  return { askedMs, selection };
}

export function planFor(
  io: CliIo,
  store: BackupStore,
  flags: RestoreFlags,
  begun?: InterruptedRestore,
): Promise<RestorePlan> {
  const { askedMs, selection } = choiceOf(flags);
  const request = {
    ...selection,
    acceptsLoss: flags.acceptLoss === true,
    checksAll: flags.verify === true,
    atMs: begun?.atMs ?? askedMs,
    within: begun?.within,
  };
  return withProgress(io, "reading the backup", (onProgress) => planRestore(store, { ...request, onProgress }));
}

export const roleRequestOf = (flags: RestoreFlags, { topics }: RestorePlan): RoleRequest => ({
  names: topics.map(({ name }) => flags.as ?? name),
  isWhole: flags.topics === undefined,
  wanted: flags.rehearsal === true ? "rehearsal" : flags.takeOver === true ? "primary" : null,
  findServer,
});

/** Restores by the plan, or without --yes shows it. Returns what the restored data lacks or may lack. */
export async function carryOut(
  io: CliIo,
  store: BackupStore,
  target: Cluster,
  flags: RestoreFlags,
  plan: RestorePlan,
): Promise<readonly Problem[]> {
  const nameOf = (name: string): string => flags.as ?? name;
  const role = await planRole(target, plan, store, roleRequestOf(flags, plan));
  const targets = await restoreTargets(target, plan, nameOf, role.replaced);
  const omissions: string[] = [];
  const options = {
    onRemark: (text: string) => void omissions.push(text),
    acceptsLoss: flags.acceptLoss === true,
    secretsKeyFile: flags.secretsKeyFile,
  };
  const write = async () => {
    // This refuses a service's topic that somebody has used since the plan was made.
    const free = await restoreTargets(target, plan, nameOf);
    const found = await withProgress(io, "restoring", (onProgress) =>
      restore(store, target, plan, free, { ...options, onProgress }),
    );
    if (flags.takeOver === true) await allowLakeTakeOver(target);
    return found;
  };
  const executed = isConfirmed(flags);
  const loginsRemark = await missingLoginsRemark(
    target,
    plan,
    targets.map(({ name }) => name),
  );
  if (loginsRemark !== null) io.error(`${plainText(loginsRemark)}\n`);
  const problems = executed ? await restoreInRole(target, role, write) : plan.problems;
  const isAssumed =
    role.role === "primary" && role.stopsServices && flags.takeOver !== true && plan.clusterId !== target.id;
  const remarks = [
    ...plan.remarks,
    ...(executed ? omissions : plan.omissions),
    ...retentionRemarks(targets),
    ...(role.replaced.length > 0
      ? [`The backup replaces ${someNames(role.replaced)}, which nobody has used here.`]
      : []),
    ...(isAssumed
      ? [`${roleText("primary", executed ? "is" : "would be", "its original was not found")} ${doubtText}`]
      : []),
    ...(role.role === "rehearsal" ? [roleText(role.role, executed ? "is" : "would be", role.reason)] : []),
    ...(targets.some(({ state }) => state === "begun") ? ["This continues a restore that was interrupted."] : []),
  ];
  const topics = targets.map(({ name, retentionMs, topic }) => ({
    name,
    formerName: topic.name,
    retentionMs,
    partitions: topic.partitions.map(({ endOffset, startOffset }, partition) => ({
      partition,
      startOffset,
      endOffset,
    })),
  }));
  const groups = plan.groups.map(({ id }) => id);
  const json = {
    executed,
    at: timeText(plan.atMs),
    topics,
    groups,
    aclCount: plan.acls.length,
    role: role.role,
    remarks,
    notices: problems,
  };
  report(io, flags, json, () =>
    [
      topicsText(targets),
      ...remarks.map((remark) => `${plainText(remark)}\n`),
      ...problems.map((one) => problemText(one)),
      outcomeText(plan, executed),
    ].join(""),
  );
  return problems;
}

/** The interrupted restore of these topics. A command whose --at names another moment does not continue it. */
async function begunRestore(
  target: Cluster,
  { excluded, topics }: Selection,
  flags: RestoreFlags,
  askedMs: number | null,
): Promise<InterruptedRestore | undefined> {
  const isMeant = (name: string): boolean =>
    flags.as === undefined
      ? (topics.length === 0 || matchesAny(topics, name)) && !matchesAny(excluded, name)
      : name === flags.as;
  return [...(await interruptedRestores(target))].find(
    ([name, { atMs }]) => isMeant(name) && atMs === (askedMs ?? atMs),
  )?.[1];
}

function retentionRemarks(targets: readonly RestoreTarget[]): string[] {
  const extended = targets.filter(({ retentionMs }) => retentionMs !== null);
  const [first] = extended;
  if (first === undefined) return [];
  const which = extended.length === 1 ? first.name : `${extended.length} topics, such as ${first.name},`;
  return [
    `So that the restored records do not expire at once, retention.ms of ${which} is raised by their age, to ${durationText(first.retentionMs ?? 0)}. Lower it when you are done.`,
  ];
}

function topicsText(targets: readonly RestoreTarget[]): string {
  return textTable<RestoreTarget>(
    [
      { title: "TOPIC", cell: ({ name, topic }) => (name === topic.name ? name : `${topic.name} as ${name}`) },
      { title: "PARTITIONS", align: "right", cell: ({ partitionCount }) => partitionCount },
      {
        title: "OFFSETS",
        align: "right",
        cell: ({ topic }) => topic.partitions.reduce((sum, one) => sum + one.endOffset - one.startOffset, 0),
      },
    ],
    targets,
  );
}

function outcomeText({ acls, atMs, files, groups, topics }: RestorePlan, executed: boolean): string {
  const what = `${counted(topics.length, "topic")}, the offsets of ${counted(groups.length, "group")} and ${counted(acls.length, "ACL")} as of ${timeText(atMs)}`;
  if (executed) return `Restored ${what}.\n`;
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  return `This would read ${bytesText(bytes)}, and restore ${what}. Nothing was changed. Add --yes to restore.\n`;
}
