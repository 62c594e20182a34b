// Watches groups for a while and gathers the facts for `causeOf`, for `blum group why`, the doctor and the console.
import type { Admin, ListedGroup } from "@blumfeld/client";
import { sideBySide, someOf } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { hintWord } from "@blumfeld/host/system";
import { durationText } from "../base/duration-text.ts";
import { OperationFailure } from "../base/failure.ts";
import { partitionsOf } from "../groups/offsets.ts";
import { type Cause, causeOf } from "./cause.ts";
import { adviceOf, levelOf, reasonOf } from "./cause-words.ts";
import {
  type GroupSample,
  isBeyondEnd,
  isLate,
  lagOf,
  oldestOf,
  type Position,
  sampleGroups,
  totalLagOf,
  type Waiting,
  waitingIn,
} from "./group-sample.ts";
import { type Heat, heatFinding, hotPartitions, sumOf } from "./heat.ts";
import { Membership, memberText } from "./membership.ts";
import { openTransactionAt } from "./open-transaction.ts";
import { retentionKeys, retentionLeftMs } from "./retention.ts";
import { briefly, nameOf, offsetsByName, type SampleOptions, waitForSample } from "./sampling.ts";
import { isFlowing, readHeat, type TopicLoad } from "./topic-diagnosis.ts";
import { WaitingTimes } from "./waiting-times.ts";

export interface GroupDiagnosis {
  readonly group: string;
  readonly lag: number;
  /** The age of the oldest unread record. */
  readonly lagMs: number | null;
  readonly verdict: Cause | null;
  /** Why the partition is hot, if the verdict is `uneven`. */
  readonly heat: Heat | null;
  /** Null: never, or unknown; the findings say which. */
  readonly retentionLeftMs: number | null;
  readonly findings: readonly Finding[];
}

interface Watched extends GroupSample {
  readonly state: string;
  readonly type: string;
  readonly membership: Membership;
  readonly seconds: number;
  readonly waiting: readonly Waiting[];
  /** The same partition in the first sample. */
  earlier(position: Position): Position;
}

const dayMs = 86_400_000;
const agesReadMax = 200;

export async function diagnoseGroup(admin: Admin, group: string, options: SampleOptions): Promise<GroupDiagnosis> {
  const listed = (await admin.listGroups()).find(({ groupId }) => groupId === group);
  if (listed === undefined)
    throw new OperationFailure(`there is no group ${group}`, "`blum group list` shows those that you may see");
  return (await diagnoseGroups(admin, [listed], options))[0]!;
}

export const isShareGroup = ({ type }: ListedGroup): boolean => type.toLowerCase() === "share";

/** All groups are watched during the same sample. `times` may know some of their next records already. */
export async function diagnoseGroups(
  admin: Admin,
  groups: readonly ListedGroup[],
  options: SampleOptions,
  times = new WaitingTimes(admin),
): Promise<GroupDiagnosis[]> {
  const shared = groups.find(isShareGroup)?.groupId;
  if (shared !== undefined)
    throw new OperationFailure(
      `${shared} is a share group, which commits no offsets`,
      `\`blum share-group describe ${hintWord(shared)}\` shows its lag`,
    );
  const names = groups.map(({ groupId }) => groupId);
  const memberships = new Map(names.map((name) => [name, new Membership()]));
  const look = async (): Promise<void> => {
    for (const described of await admin.describeGroups(names, briefly))
      if (described.error === null) memberships.get(described.groupId)!.see(described);
      // That is the response for a streams group, and for one that only has offsets.
      else if (described.error.code !== "GROUP_ID_NOT_FOUND") throw described.error;
  };
  const described = () => [...memberships.values()].flatMap(({ last }) => last ?? []);
  const before = await sampleGroups(admin, names, look().then(described));
  const startedMs = performance.now();
  await waitForSample(options, look);
  const after = options.sampleMs === 0 ? before : await sampleGroups(admin, names, described());
  const seconds = Math.max(1, performance.now() - startedMs) / 1000;
  const waitingByGroup = await waitingIn(times, after, agesReadMax);
  return sideBySide(groups.entries(), ([at, { groupId, state, type }]) => {
    const first = before[at]!;
    const second = after[at]!;
    const error = first.error ?? second.error;
    if (error !== null) throw error;
    const old = new Map(first.positions.map((one) => [nameOf(one), one]));
    const earlier = (one: Position): Position => old.get(nameOf(one)) ?? one;
    const watched = { ...second, state, type, seconds, earlier, waiting: waitingByGroup[at]! };
    return judge(admin, { ...watched, membership: memberships.get(groupId)! }, options);
  });
}

const isWatchedLate = ({ group, membership, type, waiting }: Watched): boolean =>
  isLate(group, waiting, type.toLowerCase() === "streams" || membership.last?.assignor === "stream");

async function judge(admin: Admin, watched: Watched, options: SampleOptions): Promise<GroupDiagnosis> {
  const { group, positions, unknown, waiting } = watched;
  const lag = totalLagOf(waiting);
  const lagMs = oldestOf(waiting);
  const load = lag === 0 ? null : await loadOf(admin, watched, waiting[0]!.topic);
  const verdict = load === null ? null : await verdictOf(admin, watched, load, options.sampleMs);
  const heat = verdict?.kind === "uneven" ? await readHeat(admin, load!, options) : null;
  const behind = `group ${group} is ${lag} records${lagMs === null ? "" : ` and ${durationText(lagMs)}`} behind`;
  const beyond = positions.filter(isBeyondEnd);
  const findings: Finding[] = [];
  if (verdict !== null)
    findings.push({
      level: levelOf(verdict),
      check: "groups",
      text: `${behind}: ${reasonOf(verdict)}`,
      nextStep: adviceOf(group, verdict),
    });
  else if (options.sampleMs === 0 && isWatchedLate(watched))
    findings.push(warning("groups", behind, `\`blum group why ${hintWord(group)}\` watches it to find the cause`));
  else if (positions.length > 0 && beyond.length === 0) findings.push(quietFinding(watched, lag));
  if (beyond[0] !== undefined) findings.push(beyondEndFinding(group, beyond[0], beyond.length - 1));
  if (heat !== null) findings.push(heatFinding(load!.topic, heat));
  if (unknown.length > 0)
    findings.push(
      warning(
        "groups",
        `the lag of group ${group} is unknown in ${someOf(unknown)}`,
        "check that they exist and have leaders",
      ),
    );
  else if (positions.length === 0)
    findings.push(
      warning(
        "groups",
        `group ${group} has committed no offsets, so its lag is unknown`,
        "if it should have, look in its members' logs",
      ),
    );
  const lost = sumOf(positions.map((one) => one.lost));
  if (lost > 0)
    findings.push(
      problem(
        "retention",
        `${lost} records were deleted before group ${group} read them`,
        "raise the topic's retention; the group continues where auto.offset.reset says",
      ),
    );
  // Without a commit it is unknown whether the group wants the old records at all.
  const unread = waiting.filter(({ isCommitted }) => isCommitted);
  const isBehind = findings[0]?.level !== "ok";
  const retention = unread.length === 0 ? null : await retentionOf(admin, { ...watched, waiting: unread }, isBehind);
  if (retention !== null) findings.push(retention.finding);
  return { group, lag, lagMs, verdict, heat, retentionLeftMs: retention?.leftMs ?? null, findings };
}

/** The finding for a group without a verdict. Records that wait without any commit may be too young for one. */
function quietFinding({ group, waiting }: Watched, lag: number): Finding {
  const uncommitted = waiting.filter(({ isCommitted }) => !isCommitted).map(nameOf);
  if (uncommitted.length === 0) return ok("groups", `group ${group} keeps up, with a lag of ${lag}`);
  return ok("groups", `group ${group} has a lag of ${lag}, and has not committed yet in ${someOf(uncommitted)}`);
}

function beyondEndFinding(group: string, { end, offset, partition, topic }: Position, moreCount: number): Finding {
  const more = moreCount === 0 ? "" : `; ${moreCount} more of its offsets are beyond the end`;
  return problem(
    "offsets",
    `${topic}-${partition}: group ${group} has committed offset ${offset}, but the partition ends at ${end}${more}`,
    `records were lost, or the offset belongs to another topic or cluster, so a member may skip records; stop the members and run \`blum group reset ${hintWord(group)} --topic ${topic} --partition ${partition} --to POSITION --yes\``,
  );
}

async function loadOf(admin: Admin, { earlier, positions }: Watched, topic: string): Promise<TopicLoad> {
  const own = new Map(positions.filter((one) => one.topic === topic).map((one) => [one.partition, one]));
  const places = await partitionsOf(admin, [topic]);
  const each = (of: (one: Position) => number): number[] => places.map((_, at) => (own.has(at) ? of(own.get(at)!) : 0));
  const written = each((one) => one.end - earlier(one).end);
  return {
    topic,
    counts: isFlowing(written) ? written : each(({ end, first }) => end - first),
    ends: each(({ end }) => end),
  };
}

async function verdictOf(admin: Admin, watched: Watched, load: TopicLoad, sampleMs: number): Promise<Cause | null> {
  const { earlier, membership, positions, seconds, waiting } = watched;
  const nowMs = Date.now();
  const rate = (of: (one: Position) => number): number =>
    sumOf(positions.map((one) => Math.max(0, of(one) - of(earlier(one))))) / seconds;
  const committedOf = ({ isCommitted, lost, offset }: Position): number => (isCommitted ? offset - lost : -1);
  // A first commit says nothing about the speed, because it is unknown where the member began.
  const done = rate((one) => (earlier(one).isCommitted ? committedOf(one) : -1));
  const stands = (one: Position): boolean =>
    earlier(one) !== one && committedOf(earlier(one)) === committedOf(one) && lagOf(earlier(one)) > 0;
  const stable = await offsetsByName(admin, waiting.filter(stands), "stable");
  const held = waiting.find((one) => (stable.get(nameOf(one)) ?? Infinity) <= (one.next?.offset ?? one.offset));
  const transaction = held === undefined ? null : await openTransactionAt(admin, held, held.offset);
  const hot = new Set(hotPartitions(load.counts));
  const rebalancesMin = 2;
  const cause = causeOf(
    {
      nowMs,
      // Consumers that assign partitions to themselves commit without being members.
      state: membership.hadMembers || done > 0 ? "Stable" : watched.state,
      emptySinceMs: null,
      rebalances: Math.max(membership.rebalances, membership.isUnsettled && done === 0 ? rebalancesMin : 0),
      behind: waiting.map((one) => ({
        topic: one.topic,
        partition: one.partition,
        behind: lagOf(one),
        committed: one.next?.offset ?? one.offset,
        isUncommitted: !one.isCommitted,
        awaitsDatabase: one.awaitsDatabase,
        stillSinceMs: stands(one) ? nowMs - sampleMs : nowMs,
        transaction: one === held ? transaction : null,
        isHot: one.topic === load.topic && hot.has(one.partition),
      })),
      members: membership.last?.members.map((member) => ({ name: memberText(member), partitions: member.assignment })),
      partitionCount: positions.length,
      written: rate(({ end }) => end),
      done,
    },
    { stillMsMin: sampleMs, rebalancesMin },
  );
  if (cause?.kind === "nobody") return cause;
  if (sampleMs === 0) return null;
  if (cause?.kind === "rebalancing") return { ...cause, members: [...membership.leavers], isEager: membership.isEager };
  return isWatchedLate(watched) ? cause : null;
}

/** A short retention is no problem for a group that keeps up. */
async function retentionOf(
  admin: Admin,
  { earlier, group, seconds, waiting }: Watched,
  isBehind: boolean,
): Promise<{ readonly leftMs: number | null; readonly finding: Finding }> {
  const read = waiting.slice(0, agesReadMax);
  const topics = [...new Set(read.map(({ topic }) => topic))];
  const configs = await admin.describeConfigs(
    topics.map((name) => ({ type: "topic" as const, name })),
    { ...briefly, keys: retentionKeys },
  );
  const times = read.map((one) => {
    const settings = new Map(configs[topics.indexOf(one.topic)]!.entries.map(({ name, value }) => [name, value]));
    const size = one.next?.storedBytes ?? 0;
    const bytesPerSecond = (size * Math.max(0, one.end - earlier(one).end)) / seconds;
    return retentionLeftMs(settings, { ageMs: one.ageMs, bytes: size * lagOf(one), bytesPerSecond });
  });
  const leftMs = Math.min(...times.map((ms) => ms ?? Infinity));
  if (leftMs === Infinity) {
    const text = times.includes(null)
      ? "the time until retention deletes unread records is unknown: their timestamps or the topic's settings could not be read"
      : "retention does not threaten the unread records";
    return { leftMs: null, finding: ok("retention", text) };
  }
  const place = read[times.indexOf(leftMs)]!;
  const when = leftMs === 0 ? "at any moment" : `in ${durationText(leftMs)}`;
  const text = `${when}, retention may delete records of ${nameOf(place)} that group ${group} has not read`;
  const nextStep = `raise retention.ms or retention.bytes until it has caught up: \`blum topic alter ${place.topic} --set NAME=VALUE\``;
  return { leftMs, finding: isBehind && leftMs < dayMs ? problem("retention", text, nextStep) : ok("retention", text) };
}
