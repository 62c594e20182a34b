// `blum cluster scrub`: checks the replicas now, shows damage and repairs, and gives lost offsets up.
import type { Admin } from "@blumfeld/client";
import { counted, errorMessage, sleep } from "@blumfeld/core/base";
import { type Finding, warning } from "@blumfeld/core/base/findings";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { type DamageSurvey, isUnreadable, rangesOf, surveyDamage } from "@blumfeld/operations/damage/damage-survey";
import { type GiveUpRequest, planGiveUp, unreadableIn } from "@blumfeld/operations/damage/give-up";
import { type ScrubProgress, scrubNow } from "@blumfeld/operations/damage/scrub-now";
import { briefly } from "@blumfeld/operations/diagnosis/sampling";
import { damageFindings, unaskedControllers } from "@blumfeld/operations/doctor/damage";
import { type ConnectionFlags, withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlanFlags, withYes } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { type Command, Option } from "commander";
import { type ShowProgress, withProgress } from "../base/progress-bar.ts";
import { givenUpText, previewText, surveyText, uncheckedText } from "./scrub-text.ts";

interface ScrubFlags extends ConnectionFlags, PlanFlags {
  readonly status?: boolean;
  readonly giveUp?: string;
  readonly offsets?: string;
  readonly force?: boolean;
}

const examples = `
Examples:
  blum cluster scrub                       read all replicas now, at the disks' full speed
  blum cluster scrub orders payments
  blum cluster scrub --status              what the brokers already know
  blum cluster scrub --give-up orders-0    shows the lost offsets; --yes lets readers pass over them

The exit code is ${exitCode.failed} if damage remains, or if a broker could not be checked.`;

export function addScrubCommand(io: CliIo, cluster: Command): void {
  const command = withConnection(cluster.command("scrub [topics...]"))
    .description("check the replicas for damage now, and show damage and repairs")
    .addOption(new Option("--status", "start no check").conflicts("giveUp"))
    .option("--give-up <topic-partition>", "drop the offsets of which no sound copy exists")
    .option("--offsets <first-last>", "with --give-up: only the damage within these offsets")
    .option(
      "--force",
      "with --give-up: also offsets that an unavailable replica or bucket may have, or lost transaction markers",
    );
  withYes(command)
    .addHelpText("after", examples)
    .action((topics: string[], flags: ScrubFlags) => {
      const request = giveUpRequestOf(topics, flags);
      return withAdmin(io, flags, (admin) =>
        request === null ? scrub(io, admin, topics, flags) : giveUp(io, admin, request, flags),
      );
    });
}

function giveUpRequestOf(topics: readonly string[], flags: ScrubFlags): GiveUpRequest | null {
  const { force: isForced = false, giveUp: partition, offsets } = flags;
  const wrongCall = (message: string) =>
    new CliFailure(message, "for example: blum cluster scrub --give-up orders-0 --offsets 100-149", exitCode.usage);
  if (partition === undefined) {
    if (isForced || offsets !== undefined || isConfirmed(flags))
      throw wrongCall("--offsets, --force and --yes need --give-up");
    return null;
  }
  if (topics.length > 0 || !/.-\d+$/.test(partition))
    throw wrongCall(`--give-up takes one partition, not ${[partition, ...topics].join(" ")}`);
  if (offsets === undefined) return { partition, isForced, startOffset: 0, endOffset: Number.POSITIVE_INFINITY };
  const [, first, last] = /^(\d+)-(\d+)$/.exec(offsets) ?? [];
  if (first === undefined || Number(first) > Number(last))
    throw wrongCall(`--offsets takes the first and the last offset, not ${offsets}`);
  return { partition, isForced, startOffset: Number(first), endOffset: Number(last) + 1 };
}

async function scrub(io: CliIo, admin: Admin, topics: readonly string[], flags: ScrubFlags): Promise<void> {
  if (topics.length > 0) for (const { error } of await admin.describeTopics(topics)) if (error !== null) throw error;
  const isChecked = flags.status !== true;
  const whole = isChecked
    ? await withProgress(io, "checking", (show) => check(admin, topics, show))
    : await surveyDamage(admin);
  const survey = topics.length === 0 ? whole : onlyOf(whole, topics);
  const nowMs = systemClock.wallMs();
  const findings = await damageFindings(admin, survey, nowMs);
  if (topics.length === 0 && survey.brokers.length > 0) findings.push(...(await controllerFindings(admin, survey)));
  report(io, flags, { ...survey, findings }, () => surveyText(survey, findings, { isChecked, nowMs }));
  if (survey.unchecked.length > 0 || rangesOf(survey).some(isUnreadable)) process.exitCode = exitCode.failed;
}

async function controllerFindings(admin: Admin, { brokers, unchecked }: DamageSurvey): Promise<Finding[]> {
  const brokerIds = [...brokers, ...unchecked].map(({ brokerId }) => brokerId);
  try {
    return unaskedControllers(await admin.describeQuorum(briefly), brokerIds);
  } catch (error) {
    return [warning("damage", `the controllers could not be listed: ${errorMessage(error)}`, "run `blum doctor`")];
  }
}

function check(admin: Admin, topics: readonly string[], show: ShowProgress): Promise<DamageSurvey> {
  const onProgress = ({ checkedBytes, repairingCount, totalBytes }: ScrubProgress): void =>
    show(checkedBytes, totalBytes, repairingCount === 0 ? undefined : `repairing ${counted(repairingCount, "range")}`);
  return scrubNow({ admin, onProgress, sleep: (delayMs) => sleep(systemTimers, delayMs) }, topics);
}

function onlyOf({ brokers, unchecked }: DamageSurvey, topics: readonly string[]): DamageSurvey {
  return {
    brokers: brokers.map((broker) => ({
      ...broker,
      ranges: broker.ranges.filter(({ topic }) => topics.includes(topic)),
    })),
    unchecked,
  };
}

async function giveUp(io: CliIo, admin: Admin, request: GiveUpRequest, flags: ScrubFlags): Promise<void> {
  const survey = await surveyDamage(admin);
  io.error(uncheckedText(survey));
  const ranges = planGiveUp(survey, request);
  if (!isConfirmed(flags)) return report(io, flags, { ranges, isDone: false }, () => previewText(ranges));
  for (const { brokerId, endOffset, partition, startOffset, topic } of ranges)
    await admin.giveUpRange(brokerId, { topic, partition, startOffset, endOffset }, { isForced: request.isForced });
  const [left] = unreadableIn(await surveyDamage(admin), request);
  if (left !== undefined)
    throw new CliFailure(
      `broker ${left.brokerId} still reports damage in ${request.partition}: ${left.detail}`,
      `\`blum cluster scrub ${left.topic}\` checks it again`,
    );
  report(io, flags, { ranges, isDone: true }, () => givenUpText(ranges));
}
