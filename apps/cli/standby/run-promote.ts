// `blum standby promote` and `blum standby drill`.

import { counted } from "@blumfeld/core/base";
import {
  allTopics,
  asKafkaError,
  Cluster,
  CopyFailure,
  registryTopic,
  type Selection,
  someNames,
  unmatched,
} from "@blumfeld/standby/base";
import { appendsOf, behindCountOf } from "@blumfeld/standby/copy";
import type { Switched } from "@blumfeld/standby/role";
import { groupsToStop, movesServices, promoteWithServices, resumeServices, roleOf } from "@blumfeld/standby/role";
import {
  activeGroupsText,
  canFreeze,
  drill,
  type FollowerParts,
  inspect,
  promoteForced,
  standbyTopics,
  removedTopics as topicsToDelete,
  withOpenTransactions,
} from "@blumfeld/standby/standby";
import type { StateWriter } from "@blumfeld/standby/state";
import { isConfirmed, type PlanFlags } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { withProgress } from "../base/progress-bar.ts";
import { findingLine } from "../diagnosis/sample-output.ts";
import {
  type KeyFileFlags,
  keyFilesOf,
  namesSource,
  type SelectionFlags,
  type SourceFlags,
  selectionOf,
  sourceOptionsOf,
} from "./flags.ts";
import { lossText } from "./standby-status.ts";
import { exitIfProblems, problemsText, problemText, summariesOfKind, withState } from "./stored-status.ts";

export interface PromoteFlags extends SourceFlags, KeyFileFlags, SelectionFlags, PlanFlags {
  readonly force?: boolean;
  readonly ignoreConsumers?: boolean;
}

/** The registry's topic goes along with every standby, but is promoted with some topics only if it is named. */
function narrowed(flags: PromoteFlags, ofStandby: Selection): Selection {
  const { excluded, topics } = selectionOf(flags);
  const leavesRegistry = topics.length > 0 && unmatched(topics, [registryTopic]).length === topics.length;
  return {
    topics: topics.length > 0 ? topics : ofStandby.topics,
    excluded: [...ofStandby.excluded, ...excluded, ...(leavesRegistry ? [registryTopic] : [])],
  };
}

async function chosenTopics(target: Cluster, flags: PromoteFlags, sourceId?: string) {
  const selection = narrowed(flags, allTopics);
  const topics = (await standbyTopics(target, selection)).filter(
    ({ followed }) => followed.clusterId === (sourceId ?? followed.clusterId),
  );
  const lacking = unmatched(
    selection.topics,
    topics.map(({ name }) => name),
  );
  if (topics.length === 0 || lacking.length > 0)
    throw new CliFailure(
      `no topic ${lacking.length > 0 ? `${someNames(lacking)} ` : ""}follows ${sourceId ?? "another cluster"} at ${target.address}`,
      "a topic that is promoted already needs nothing more; otherwise name the standby with --bootstrap, and see its topics with `blum standby status`",
    );
  const sourceIds = [...new Set(topics.map(({ followed }) => followed.clusterId))];
  if (sourceIds.length > 1)
    throw new CliFailure(
      `the topics follow ${sourceIds.length} different clusters`,
      "choose those of one with --topics",
      exitCode.usage,
    );
  return { topics, sourceId: sourceIds[0] ?? "" };
}

/** Connects to the standby's source. */
async function withParts<Result>(
  io: CliIo,
  flags: PromoteFlags,
  target: Cluster,
  state: StateWriter,
  work: (parts: FollowerParts, copiesAcls: boolean) => Promise<Result>,
): Promise<Result> {
  const sourceId =
    flags.from === undefined && flags.fromProfile === undefined
      ? (await chosenTopics(target, flags)).sourceId
      : undefined;
  const source = new Cluster(await sourceOptionsOf(io, flags, state.tables.standby.get(sourceId ?? "")?.sourceAddress));
  try {
    await source.refresh().catch((error: unknown) => {
      const login = namesSource(flags) ? "" : "give its login with --from-config if it needs one; ";
      throw new CopyFailure(
        `the source at ${source.address} cannot be reached: ${asKafkaError(error).message}`,
        `${login}if it is gone, \`blum standby promote --force\` switches without it`,
      );
    });
    await chosenTopics(target, flags, source.id);
    const status = state.tables.standby.get(source.id);
    return await work(
      {
        source,
        target,
        state,
        keyFiles: keyFilesOf(flags),
        selection: narrowed(flags, status?.selection ?? allTopics),
      },
      status?.copiesAcls ?? true,
    );
  } finally {
    await source.close();
  }
}

export function runDrill(io: CliIo, flags: PromoteFlags): Promise<void> {
  return withState(io, flags, async (target, state) => {
    const findings = await withParts(io, flags, target, state, (parts, copiesAcls) =>
      drill(parts, copiesAcls, groupsToStop),
    );
    const wouldWork = findings.every(({ level }) => level !== "problem");
    const verdict = wouldWork
      ? "A switch would work. Nothing was changed."
      : "A switch would fail or lose data. Nothing was changed.";
    report(io, flags, { wouldWork, findings }, () => `${findings.map(findingLine).join("")}\n${verdict}\n`);
    if (!wouldWork) process.exitCode = exitCode.failed;
  });
}

export function runPromote(io: CliIo, flags: PromoteFlags): Promise<void> {
  return withState(io, flags, async (target, state) => {
    if (isConfirmed(flags) && (await finishesPromotion(target, state)))
      return report(
        io,
        flags,
        { executed: true, topics: [], problems: [], role: "primary" },
        () => `${startingText}\n`,
      );
    const promoted = await (flags.force === true
      ? forced(io, flags, target, state)
      : withParts(io, flags, target, state, (parts, copiesAcls) => planned(io, flags, parts, copiesAcls)));
    if (promoted === null) return;
    const hasResumed = await resumeServices(target);
    const role = await roleOf(target);
    const { groupCount, isSourceReadOnly, problems, remarks = [], removedTopics = [], topics } = promoted;
    const lines = [
      `${counted(topics.length, "topic is", "topics are")} writable at ${target.address}: ${someNames(topics)}.`,
      flags.force !== true &&
        `They have all records of the source, and the offsets of ${counted(groupCount, "group")}.`,
      isSourceReadOnly
        ? "The source's topics are read-only now."
        : "The source's topics are still writable. Make sure that no producer writes there again.",
      removedTopics.length > 0 &&
        `The source had deleted ${someNames(removedTopics)}, so their copies are deleted too.`,
      ...remarks.map(({ text }) => plainText(text)),
      hasResumed && startingText,
      role === "standby" && "The services wait until their topics are promoted too.",
      `Start the clients with bootstrap.servers=${target.address}.`,
    ];
    report(
      io,
      flags,
      { executed: true, ...promoted, role },
      () => `${lines.filter(Boolean).join("\n")}\n${problems.map((one) => problemText(one)).join("")}`,
    );
    // The loss of a forced switch is what was asked for.
    if (flags.force !== true) exitIfProblems(problems.filter(({ kind }) => kind === "missing"));
  });
}

const startingText = "The cluster is the primary now, and its services start.";

/** Takes the last step of a promotion that was interrupted after its topics had become writable. */
async function finishesPromotion(target: Cluster, state: StateWriter): Promise<boolean> {
  const isWritable = state.tables.promotion.size > 0 && (await standbyTopics(target, allTopics)).length === 0;
  return isWritable && (await resumeServices(target));
}

const unconfirmed = "Nothing was changed. Add --yes to switch.\n";

/** Null if it was only shown. */
async function planned(
  io: CliIo,
  flags: PromoteFlags,
  parts: FollowerParts,
  copiesAcls: boolean,
): Promise<Switched | null> {
  const inspection = await inspect(parts);
  const { cursors, follower, groups, obstacles } = inspection;
  const behindCount = behindCountOf(cursors);
  if (isConfirmed(flags))
    return await withProgress(io, "copying the last records", (show) =>
      promoteWithServices(parts, inspection, {
        copiesAcls,
        ignoresConsumers: flags.ignoreConsumers === true,
        onProgress: (leftCount) => show(Math.max(0, behindCount - leftCount), behindCount),
      }),
    );
  const topics = follower.comparison.pairs.map(({ source }) => source.name);
  const activeGroups = await groupsToStop(parts, inspection);
  const stopsServices = await movesServices(parts);
  const removedTopics = (await topicsToDelete(parts, follower.comparison.orphans)).map(({ name }) => name);
  const removal = `It would also delete ${removedTopics.join(", ")}, as the source has. To keep one, name it in --topics.`;
  const freezesSource = await canFreeze(parts.source, topics, parts.target.id);
  const lines = [
    `A planned switch of ${counted(topics.length, "topic")} (${someNames(topics)}) would`,
    ...(stopsServices ? [`  stop the services at ${parts.source.address},`] : []),
    freezesSource
      ? `  make them read-only at ${parts.source.address},`
      : `  check that nobody writes to them at ${parts.source.address}, which cannot be made read-only,`,
    `  copy the last ${counted(behindCount, "record")} and the offsets of ${counted(groups.groups.length, "group")},`,
    `  and make them writable at ${parts.target.address}.`,
    ...(removedTopics.length > 0 ? [removal] : []),
    ...(activeGroups.length > 0 ? [`${activeGroupsText(activeGroups)}. Stop them first.`] : []),
  ];
  const preview = {
    executed: false,
    topics,
    lagRecords: behindCount,
    removedTopics,
    freezesSource,
    stopsServices,
    activeGroups,
    problems: obstacles,
  };
  report(
    io,
    flags,
    preview,
    () => `${lines.join("\n")}\n${obstacles.map((one) => problemText(one)).join("")}${unconfirmed}`,
  );
  exitIfProblems(obstacles);
  return null;
}

async function forced(io: CliIo, flags: PromoteFlags, target: Cluster, state: StateWriter): Promise<Switched | null> {
  const { sourceId, topics } = await chosenTopics(target, flags);
  if (isConfirmed(flags)) return await promoteForced(target, state, topics);
  const names = topics.map(({ name }) => name);
  const status = state.tables.standby.get(sourceId);
  const summary = summariesOfKind(state, "standby").find(({ owner }) => owner === sourceId);
  const open = await withOpenTransactions(target, appendsOf(topics));
  const lines = [
    `A forced switch would make ${counted(names.length, "topic")} (${someNames(names)}) writable at ${target.address}, without asking the source.`,
    status ? lossText(status, false) : "The standby has not reported how far it has got.",
    ...(open.length > 0 ? [`It would abort the transactions that are open in ${someNames(open)}.`] : []),
  ];
  const preview = {
    executed: false,
    topics: names,
    lagRecords: status?.behindCount ?? null,
    lagSeconds: summary?.lagSeconds ?? null,
    openTransactionsIn: open,
  };
  report(io, flags, preview, () => `${lines.join("\n")}\n${summary ? problemsText(summary) : ""}${unconfirmed}`);
  return null;
}
