// Shows and removes what standbys and backups have reported to a cluster.
import { counted } from "@blumfeld/core/base";
import { durationText } from "@blumfeld/operations/base/duration-text";
import { Cluster, type Problem, stateTopic, timeText } from "@blumfeld/standby/base";
import { type CopySummary, dismissCommand, StateWriter, summariesOf } from "@blumfeld/standby/state";
import { colors } from "@blumfeld/terminal/colors";
import { type ConnectionFlags, clientOptionsOf, withConnection } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import type { Command } from "commander";

type Kind = "standby" | "backup";

export async function withState<Result>(
  io: CliIo,
  flags: ConnectionFlags,
  work: (cluster: Cluster, state: StateWriter) => Promise<Result>,
): Promise<Result> {
  const cluster = new Cluster(await clientOptionsOf(io, flags));
  const state = new StateWriter(cluster);
  try {
    await Promise.all([cluster.refresh(), state.read()]);
    if (state.presence === "hidden")
      throw new CliFailure(
        "this user may not see standbys and backups",
        `it needs the permission to read the topic ${stateTopic}`,
      );
    return await work(cluster, state);
  } finally {
    await Promise.all([cluster.close(), state.close()]);
  }
}

/** The notices of restores are shown with the backups. */
export const summariesOfKind = (state: StateWriter, kind: Kind): CopySummary[] =>
  summariesOf(state, Date.now()).filter((summary) => (summary.kind === "standby") === (kind === "standby"));

export const secondsText = (seconds: number): string =>
  seconds < 60 ? `${seconds.toFixed(1)} s` : durationText(seconds * 1000);

export function problemText({ kind, repair, text }: Problem, dismiss: string | null = null): string {
  const head = kind !== "doubtful" ? colors.red(`data is ${kind}:`) : colors.yellow("needs attention:");
  const lines = [
    `${head} ${plainText(text)}`,
    repair && `  repair: ${plainText(repair)}`,
    dismiss && `  dismiss: ${plainText(dismiss)}`,
  ];
  return `${lines.filter(Boolean).join("\n")}\n`;
}

export const problemsText = (summary: CopySummary): string =>
  summary.problems
    .map((problem) => problemText(problem, problem.sinceMs === null ? null : dismissCommand(summary, problem)))
    .join("");

export function headText({ isRunning, status, title }: CopySummary): string {
  const state = status === null ? "" : isRunning ? " is running" : ` has not run since ${timeText(status.updatedMs)}`;
  const completeMs = status?.completeMs ?? null;
  const complete = completeMs === null ? "" : ` It is complete up to ${timeText(completeMs)}.`;
  return `${colors.bold(plainText(title.replace(/^./, (first) => first.toUpperCase())))}${state}.${complete}\n`;
}

export function exitIfProblems(problems: readonly Problem[]): void {
  if (problems.length > 0) process.exitCode = exitCode.failed;
}

export function addStateCommands(parent: Command, io: CliIo, kind: Kind): void {
  withConnection(parent.command("dismiss [subject]").description("remove a notice whose cause is repaired or accepted"))
    .option("--all", "all notices")
    .action((subject: string | undefined, flags: ConnectionFlags & { readonly all?: boolean }) => {
      if ((subject === undefined) !== (flags.all === true))
        throw new CliFailure(
          "name either a subject or --all",
          `\`blum ${kind} status\` prints the command`,
          exitCode.usage,
        );
      return withState(io, flags, async (_, state) => {
        const dismissed: string[] = [];
        for (const { owner } of summariesOfKind(state, kind))
          dismissed.push(...(await state.withdraw(owner, (one) => one === (subject ?? one))));
        if (dismissed.length === 0 && subject !== undefined)
          throw new CliFailure(
            `there is no notice ${subject} that can be dismissed`,
            `\`blum ${kind} status\` prints the command for each that can`,
          );
        report(
          io,
          flags,
          { dismissed },
          () => `${counted(dismissed.length, "notice was", "notices were")} dismissed.\n`,
        );
      });
    });
  const what = kind === "standby" ? "the source's address or cluster id" : "the backup's place";
  withConnection(parent.command("forget").argument("[which]", `${what}, if there are several`))
    .description(`remove the status and the notices of a ${kind} that has ended for good; no data is deleted`)
    .action((which: string | undefined, flags: ConnectionFlags) =>
      withState(io, flags, async (_, state) => {
        const ended = summariesOfKind(state, kind).filter(({ isRunning, status }) => status !== null && !isRunning);
        const chosen = ended.filter(
          ({ owner, title }) => which === undefined || owner === which || title.endsWith(` ${which}`),
        );
        const [summary] = chosen;
        if (summary === undefined || chosen.length > 1)
          throw new CliFailure(
            summary === undefined ? `no such ${kind} has ended` : `${chosen.length} of them have ended`,
            summary === undefined
              ? `stop it first; \`blum ${kind} status\` shows all`
              : `name one: ${chosen.map(({ owner }) => owner).join(", ")}`,
          );
        await state.withdraw(summary.owner, () => true);
        await state.write(kind, [[summary.owner, null]]);
        report(
          io,
          flags,
          { forgotten: summary.owner },
          () => `The cluster no longer shows ${plainText(summary.title)}.\n`,
        );
      }),
    );
}
