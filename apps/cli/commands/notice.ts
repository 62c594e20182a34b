// `blum notice`: lists and dismisses the notices of connectors, SQL jobs, ksqlDB's queries, standbys, backups and partitions.
import { commandConfigVariable, profileOption } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { Command, Option } from "commander";
import { exitIfNoticed, named, noticesText } from "../base/notice-text.ts";
import { type LossHolder, lossHolders } from "../notices/loss-notices.ts";
import {
  holderKinds,
  isClusterAsked,
  type NoticeFlags,
  type NoticeSurvey,
  type Holder as ServiceHolder,
  servicesOf,
  survey,
  withNoticeServices,
} from "../notices/notice-services.ts";
import { type CopyHolder, copyHolders, copyKinds } from "../standby/copy-notices.ts";

const examples = `
Examples:
  blum notice list                              of all connectors, jobs, queries, standbys, backups and partitions
  blum notice list lake-events --json
  blum notice dismiss lake-events gap:events-0  the list prints this command for each notice
  blum notice dismiss lake-events --all

A list has the exit code ${exitCode.failed} if it shows a notice. If flags name services, only those are asked.`;

type Holder = ServiceHolder | CopyHolder | LossHolder;

interface Flags extends NoticeFlags {
  readonly all?: boolean;
  readonly of?: Holder["kind"];
}

export function createNoticeCommand(io: CliIo): Command {
  const notice = new Command("notice")
    .description(
      "Notices: what connectors, SQL jobs, queries, standbys and backups know to be missing, repeated or doubtful.",
    )
    .addHelpText("after", examples);
  const add = (text: string, description: string): Command =>
    withNoticeServices(notice.command(text).description(description))
      .addOption(
        new Option("--of <kind>", "only those of this kind").choices([...holderKinds, ...copyKinds, "partition"]),
      )
      .option(
        "--command-config <file>",
        `take the login and the certificates from this file ($${commandConfigVariable})`,
      )
      .addOption(profileOption())
      .option("--json", "the result as JSON, for programs");
  add("list [name]", "all notices, or those of one connector, job or query").action(
    (name: string | undefined, flags: Flags) => list(io, name, flags),
  );
  add("dismiss <name> [subject]", "remove a notice whose cause is repaired or accepted")
    .option("--all", "all notices of this connector, job or query")
    .action((name: string, subject: string | undefined, flags: Flags) => dismiss(io, name, subject ?? null, flags));
  return notice;
}

async function ask(
  io: CliIo,
  flags: Flags,
): Promise<{ holders: readonly Holder[]; failures: NoticeSurvey["failures"] }> {
  const services = servicesOf(io, flags).filter(({ kind }) => kind === (flags.of ?? kind));
  const wants = (kinds: readonly Holder["kind"][]): boolean =>
    isClusterAsked(io, flags, services) && kinds.some((kind) => kind === (flags.of ?? kind));
  const [found, copies, losses] = await Promise.all([
    survey(io, flags, services),
    wants(copyKinds) ? copyHolders(io, flags) : null,
    wants(["partition"]) ? lossHolders(io, flags) : null,
  ]);
  const ofCluster = [...(copies ?? []), ...(losses ?? [])].filter(({ kind }) => kind === (flags.of ?? kind));
  // A standby cluster often runs no service. But "no notices" must not stand for services that were not reached.
  const hasAnswer =
    found.answered.length > 0 ||
    ofCluster.some(({ notices }) => notices.length > 0) ||
    ((copies ?? losses) !== null && services.length === 0);
  if (!hasAnswer && found.refusal !== undefined) throw found.refusal;
  for (const { message, service } of found.failures)
    io.error(`${plainText(`the notices of ${service.url} are unknown: ${message}`)}\n`);
  if (hasAnswer) return { holders: [...found.holders, ...ofCluster], failures: found.failures };
  throw new CliFailure(
    `no service has responded at ${services.map(({ url }) => url).join(", ") || "any address"}`,
    "name a Connect worker with --worker, a SQL gateway with --gateway, or a ksqlDB server with --ksql",
  );
}

function withName(holders: readonly Holder[], name: string): Holder[] {
  const found = holders.filter((holder) => holder.name === name || holder.title === name);
  if (found.length > 0) return found;
  throw new CliFailure(`there is no connector, job or query ${name}`, "`blum notice list` shows those with notices");
}

async function list(io: CliIo, name: string | undefined, flags: Flags): Promise<void> {
  const { failures, holders } = await ask(io, flags);
  const rows = (name === undefined ? holders : withName(holders, name)).flatMap((holder) =>
    named(holder.name, holder.notices).map((notice) => ({ of: holder.kind, ...notice })),
  );
  report(io, flags, rows, () => (rows.length === 0 ? "no notices\n" : noticesText(rows).slice(1)));
  if (failures.length > 0) process.exitCode = exitCode.failed;
  exitIfNoticed(rows);
}

async function dismiss(io: CliIo, name: string, subject: string | null, flags: Flags): Promise<void> {
  if ((subject === null) !== (flags.all === true))
    throw new CliFailure("name either a subject or --all", "`blum notice list` prints the command", exitCode.usage);
  const isWanted = (notice: Holder["notices"][number]): boolean => notice.subject === (subject ?? notice.subject);
  const holders = withName((await ask(io, flags)).holders, name).filter(({ notices }) => notices.some(isWanted));
  if (holders.length > 1)
    throw new CliFailure(
      `${name} may be ${holders.map((holder) => `the ${holder.kind} ${holder.name}`).join(" or ")}`,
      "choose one with --of, or by its id",
      exitCode.usage,
    );
  const dismissed = (await holders[0]?.dismiss(subject)) ?? [];
  if (dismissed.length === 0 && holders[0]?.notices.some((notice) => isWanted(notice) && notice.isPassing))
    throw new CliFailure(
      `a task of ${name} reports this while it lasts, so it cannot be dismissed`,
      "remove its cause",
    );
  if (dismissed.length === 0 && subject !== null)
    throw new CliFailure(`${name} has no notice ${subject}`, "`blum notice list` shows the subjects");
  report(io, flags, { name, dismissed }, () =>
    dismissed.length === 0 ? "no notices\n" : dismissed.map((one) => `dismissed ${plainText(one)}\n`).join(""),
  );
}
