// Picks the topics and groups of a cluster that are worth a diagnosis, within bounds, and returns their findings.
import type { Admin, ListedGroup } from "@blumfeld/client";
import { mebibyte, sideBySide, someOf } from "@blumfeld/core/base";
import { type Finding, ok, warning } from "@blumfeld/core/base/findings";
import { consumerOffsetsTopic } from "@blumfeld/core/model";
import { diagnoseGroups, isShareGroup } from "../diagnosis/group-diagnosis.ts";
import { isBeyondEnd, isLate, sampleGroups, totalLagOf, waitingIn } from "../diagnosis/group-sample.ts";
import { byteHeats, type Heat, heatFinding, hotPartitions } from "../diagnosis/heat.ts";
import { bytesOf, diskBytesByName, type Extent, recordBytesByName } from "../diagnosis/partition-bytes.ts";
import { briefly, nameOf, offsetsByName, type SampleOptions } from "../diagnosis/sampling.ts";
import { readHeat } from "../diagnosis/topic-diagnosis.ts";
import { WaitingTimes } from "../diagnosis/waiting-times.ts";
import { undoGroupPrefix } from "../groups/undo.ts";
import type { SeenPartitions } from "./partitions.ts";

/** A smaller partition is not worth a warning, however uneven its topic is. */
const hotRecordsMin = 5_000;
const hotBytesMin = 4 * mebibyte;
const topicsDiagnosedMax = 10;
const groupsMax = 1_000;
const groupsAtOnceMax = 500;
const groupsDiagnosedMax = 20;
/** A group without members is looked at from this lag on, however young the records are. */
const unattendedRecordsMin = 1_000;
const partitionsAgedMax = 10;

export async function checkHotTopics(admin: Admin, seen: SeenPartitions, options: SampleOptions): Promise<Finding[]> {
  const check = "hot topics";
  // The keys of Kafka's and the services' own topics are not the user's choice.
  const topics = seen.wholeTopics.filter(
    ({ partitions, topic }) => partitions > 1 && !/^_|connect-(cluster-)?(offsets|status)|\.internal$/.test(topic),
  );
  const lists = topics.map(({ partitions: length, topic }) =>
    Array.from({ length }, (_, partition) => ({ topic, partition })),
  );
  const [firsts, lasts] = await Promise.all([
    offsetsByName(admin, lists.flat(), "earliest"),
    offsetsByName(admin, lists.flat(), "latest"),
  ]);
  const known = lists.filter((places) => places.every((one) => firsts.has(nameOf(one)) && lasts.has(nameOf(one))));
  const hot = known
    .map((places) => {
      const ends = places.map((one) => lasts.get(nameOf(one))!);
      const counts = places.map((one, at) => ends[at]! - firsts.get(nameOf(one))!);
      return { topic: places[0]!.topic, counts, ends, most: counts[hotPartitions(counts)[0] ?? -1] ?? 0 };
    })
    .filter(({ most }) => most >= hotRecordsMin)
    .sort((one, other) => other.most - one.most);
  const extents = known.map((places) =>
    places.map((one) => ({ ...one, first: firsts.get(nameOf(one))!, end: lasts.get(nameOf(one))! })),
  );
  const [findings, large] = await Promise.all([
    sideBySide(hot.slice(0, topicsDiagnosedMax), async (load) =>
      heatFinding(load.topic, (await readHeat(admin, load, options))!),
    ),
    hotByBytes(admin, extents),
  ]);
  findings.push(...large.slice(0, topicsDiagnosedMax).map(({ heat, topic }) => heatFinding(topic, heat)));
  const more = [
    ...new Set([...hot.slice(topicsDiagnosedMax), ...large.slice(topicsDiagnosedMax)].map(({ topic }) => topic)),
  ];
  if (more.length > 0)
    findings.push(warning(check, `hot partitions are also in ${someOf(more)}`, "`blum topic hot TOPIC` says why"));
  const left = seen.topicCount - seen.wholeTopics.length + lists.length - known.length;
  if (left > 0)
    return [
      ...findings,
      ok(check, `${seen.topicCount - left} topics were checked for hot partitions; ${left} were not`),
    ];
  return findings.length > 0 ? findings : [ok(check, "no large partition is hot")];
}

/** `topics`: all partitions of each topic, in order. */
async function hotByBytes(admin: Admin, topics: readonly Extent[][]): Promise<{ topic: string; heat: Heat }[]> {
  const disk = await diskBytesByName(admin, topics.flat());
  const large = topics.filter((extents) => extents.some((one) => (disk.get(nameOf(one)) ?? 0) >= hotBytesMin));
  const recordBytes = await recordBytesByName(admin, large.flat(), disk);
  return large.flatMap((extents) => {
    const counts = extents.map(({ end, first }) => end - first);
    const [heat] = byteHeats(counts, bytesOf(extents, counts, recordBytes), hotBytesMin);
    return heat === undefined ? [] : { topic: extents[0]!.topic, heat };
  });
}

/** Waits for a second sample only if a group seems to be behind. */
export async function checkGroups(admin: Admin, options: SampleOptions): Promise<Finding[]> {
  const check = "groups";
  const [groups, [offsets]] = await Promise.all([
    admin.listGroups(briefly),
    admin.describeTopics([consumerOffsetsTopic], briefly),
  ]);
  const all = groups.filter((one) => !isShareGroup(one) && !one.groupId.startsWith(undoGroupPrefix));
  const listed = new Map(all.slice(0, groupsMax).map((one) => [one.groupId, one]));
  const names = [...listed.keys()];
  let left = all.length - names.length;
  const times = new WaitingTimes(admin);
  const behind: { readonly group: ListedGroup; readonly lag: number; readonly isOutOfRange: boolean }[] = [];
  for (let at = 0; at < names.length; at += groupsAtOnceMax) {
    const some = names.slice(at, at + groupsAtOnceMax);
    const attended = some.filter((name) => listed.get(name)?.state !== "Empty");
    const samples = await sampleGroups(
      admin,
      some,
      attended.length === 0 ? [] : admin.describeGroups(attended, briefly),
    );
    const waitingBySample = await waitingIn(times, samples, partitionsAgedMax);
    for (const [index, sample] of samples.entries()) {
      const lag = totalLagOf(sample.positions);
      const isOutOfRange = sample.positions.some((one) => one.lost > 0 || isBeyondEnd(one));
      if (lag === 0 && !isOutOfRange && (sample.error !== null || sample.unknown.length > 0)) left++;
      const group = listed.get(sample.group)!;
      const waiting = waitingBySample[index]!;
      const isUnattended = group.state === "Empty" && totalLagOf(waiting) >= unattendedRecordsMin;
      if (isOutOfRange || isUnattended || isLate(sample.group, waiting)) behind.push({ group, lag, isOutOfRange });
    }
  }
  // An offset out of range is a problem whatever the lag, so such groups are the last to be left out.
  behind.sort((one, other) => Number(other.isOutOfRange) - Number(one.isOutOfRange) || other.lag - one.lag);
  const suspects = behind.map(({ group }) => group);
  const more = suspects.splice(groupsDiagnosedMax).map(({ groupId }) => groupId);
  const diagnoses = suspects.length === 0 ? [] : await diagnoseGroups(admin, suspects, options, times);
  const findings = diagnoses.flatMap((one) => one.findings).filter(({ level }) => level !== "ok");
  if (more.length > 0) findings.push(warning(check, `also behind: ${someOf(more)}`, "`blum group why GROUP` says why"));
  // No broker lists the groups of a partition without a leader.
  const leaderless = offsets!.partitions.filter(({ leader }) => leader < 0);
  if (leaderless.length > 0) {
    const names = someOf(leaderless.map(({ partition }) => `${consumerOffsetsTopic}-${partition}`));
    findings.push(
      warning(check, `the groups in ${names} have no coordinator, and were not checked`, "start the missing brokers"),
    );
  }
  if (left > 0) return [...findings, ok(check, `${all.length - left} groups were checked; ${left} were not`)];
  return findings.length > 0 ? findings : [ok(check, "no group is behind")];
}
