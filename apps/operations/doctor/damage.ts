// Reports damaged replicas and metadata, recent repairs, stray folders, failed moves, and a scrubber that is off or overdue.
import type { QuorumDescription } from "@blumfeld/client";
import { counted, groupBy, someOf, sum } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { clusterMetadataTopic } from "@blumfeld/core/model";
import { durationText } from "../base/duration-text.ts";
import {
  type BrokerDamage,
  type BrokerRange,
  type DamageAdmin,
  type DamageSurvey,
  giveUpCommand,
  isUnreadable,
  lossesOf,
  offsetsText,
  partitionOf,
  rangesOf,
  surveyDamage,
} from "../damage/damage-survey.ts";
import { briefly } from "../diagnosis/sampling.ts";

const check = "damage";
const rangesShownMax = 10;
const rateSetting = "blumfeld.log.scrub.bytes.per.second";
const intervalSetting = "blumfeld.log.scrub.interval.ms";
/** At the default rate, a pass over 7.5 TB takes this long. The alert BlumfeldScrubOverdue has the same bound. */
const overdueMsMin = 14 * 86_400_000;
const listStep = "`blum cluster scrub --status` lists the offsets";

export async function checkDamage(admin: DamageAdmin, nowMs: number): Promise<Finding[]> {
  const survey = await surveyDamage(admin);
  // Other checks report stopped brokers.
  const unknown = survey.unchecked
    .filter(({ cause }) => cause === "failed")
    .map(({ brokerId, reason }) => warning(check, `broker ${brokerId} could not be asked: ${reason}`, "try again"));
  if (survey.unchecked.some(({ cause }) => cause === "denied"))
    unknown.push(
      warning(
        check,
        "could not be checked: this needs Describe on the cluster",
        "ask an administrator to run `blum doctor`",
      ),
    );
  const findings = [...(await damageFindings(admin, survey, nowMs)), ...unknown];
  if (findings.length > 0 || survey.brokers.length === 0) return findings;
  const others = survey.unchecked.length === 0 ? "" : `; ${survey.unchecked.length} more cannot tell`;
  return [ok(check, `no damage is known on ${counted(survey.brokers.length, "broker")}${others}`)];
}

/** Only brokers can be asked about damage. That is normal, so it is no warning. */
export function unaskedControllers(
  { voters }: Pick<QuorumDescription, "voters">,
  brokerIds: readonly number[],
): Finding[] {
  const ids = voters.map(({ replicaId }) => replicaId).filter((id) => !brokerIds.includes(id));
  if (ids.length === 0) return [];
  return [
    ok(
      check,
      `not checked: controller ${ids.join(", ")}; a node that is only a controller reports damage in its own log`,
    ),
  ];
}

/** What needs attention on the brokers that have responded. */
export async function damageFindings(admin: DamageAdmin, survey: DamageSurvey, nowMs: number): Promise<Finding[]> {
  const repairable = rangesOf(survey).filter((range) => isUnreadable(range) && range.state !== "lost");
  const unreadable = [...lossesOf(survey), ...repairable];
  const moreCount = unreadable.length - rangesShownMax;
  const scrubbers = await Promise.all(survey.brokers.map((broker) => checkScrubber(admin, broker, nowMs)));
  return [
    ...unreadable.slice(0, rangesShownMax).map(rangeFinding),
    ...(moreCount > 0 ? [problem(check, `${counted(moreCount, "more range")} cannot be read`, listStep)] : []),
    ...survey.brokers.flatMap((broker) => [...pastFindings(broker), ...strayFindings(broker), ...moveFindings(broker)]),
    ...scrubbers.flat(),
  ];
}

function rangeFinding(range: BrokerRange): Finding {
  const { brokerId, detail, state, topic } = range;
  if (topic === clusterMetadataTopic)
    return problem(
      check,
      `broker ${brokerId} has damaged metadata: ${detail}`,
      "it repairs itself while the controllers run; if a majority of them is lost, see `blum cluster recover --help`",
    );
  const what = `offsets ${offsetsText(range)} of ${partitionOf(range)}`;
  if (state === "lost")
    return problem(
      check,
      `${what} are lost, and readers stop there: ${detail}`,
      `look for the records in a backup or a standby; to continue without them: \`${giveUpCommand(range)}\``,
    );
  const text = `${what} are damaged on broker ${brokerId}`;
  if (state === "repairing") return problem(check, `${text}: ${detail}`, "wait: the broker is fetching a sound copy");
  return problem(
    check,
    `${text}, and the repair waits: ${detail}`,
    "remove that obstacle; the broker tries again each minute",
  );
}

function pastFindings({ brokerId, ranges }: BrokerDamage): Finding[] {
  const past = ranges.filter((range) => !isUnreadable(range));
  return [...groupBy(past, ({ state }) => state)].map(([state, same]) => {
    const what = `${state === "repaired" ? "repaired" : "given up"} ${counted(same.length, "damaged range")}`;
    return warning(
      check,
      `broker ${brokerId} has recently ${what}, in ${someOf([...new Set(same.map(partitionOf))])}`,
      `check its disk, and replace it if the damage recurs; ${listStep}`,
    );
  });
}

function strayFindings({ brokerId, strayFolders }: BrokerDamage): Finding[] {
  const folders = strayFolders.filter(({ sizeBytes }) => sizeBytes > 0);
  if (folders.length === 0) return [];
  const bytes = sum(folders, ({ sizeBytes }) => sizeBytes).toLocaleString("en-US");
  const paths = someOf(folders.map(({ path }) => path));
  return [
    warning(
      "stray folders",
      `broker ${brokerId} has ${bytes} bytes of records that the cluster does not use, in ${paths}`,
      "they may have the last copy of a missing topic, or of records that a topic has lost; before you delete them, stop the broker and see what `blum cluster recover --config FILE --adopt` lists",
    ),
  ];
}

function moveFindings({ brokerId, failedMoves }: BrokerDamage): Finding[] {
  return [...groupBy(failedMoves, ({ path }) => path)].map(([path, moves]) =>
    warning(
      "moves",
      `broker ${brokerId} could not move ${someOf(moves.map(partitionOf))} to ${path}: ${moves[0]!.reason}`,
      "the replicas stay where they were; remove the cause, and request the move again",
    ),
  );
}

async function checkScrubber(
  admin: DamageAdmin,
  { brokerId, lastPassMs }: BrokerDamage,
  nowMs: number,
): Promise<Finding[]> {
  const options = { ...briefly, keys: [rateSetting, intervalSetting] };
  // If the settings cannot be read, the age of the last pass decides alone.
  const [asked] = await Promise.allSettled([
    admin.describeConfigs([{ type: "broker", name: String(brokerId) }], options),
  ]);
  const entries = asked.status === "fulfilled" ? (asked.value[0]?.entries ?? []) : [];
  const settings = new Map(entries.map(({ name, value }) => [name, value]));
  if (settings.get(rateSetting) === "0")
    return [
      warning(
        "scrubber",
        `broker ${brokerId} does not look for damage, because ${rateSetting} is 0`,
        "remove that setting and restart the broker, or run `blum cluster scrub` regularly",
      ),
    ];
  const ageMs = nowMs - (lastPassMs ?? nowMs);
  if (ageMs <= Math.max(overdueMsMin, 2 * Number(settings.get(intervalSetting) ?? 0))) return [];
  return [
    warning(
      "scrubber",
      `broker ${brokerId} last finished checking its replicas ${durationText(ageMs)} ago`,
      `run \`blum cluster scrub\`, and raise ${rateSetting}`,
    ),
  ];
}
