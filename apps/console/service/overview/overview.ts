// `api/overview` and `api/checks`: problems that need attention, from the checks of `blum doctor`, the groups, the
// connectors, the SQL jobs and ksqlDB's queries.

import { sum } from "@blumfeld/core/base";
import type { Finding as Checked } from "@blumfeld/core/base/findings";
import { adviceOf } from "@blumfeld/operations/diagnosis/cause-words";
import { checkCluster } from "@blumfeld/operations/doctor/check-cluster";
import type { Checks, Finding, Overview, Part, Thing } from "../../contract/index.ts";
import { Cached, waitMsMax } from "../base/cached.ts";
import { ratesAt } from "../base/count-history.ts";
import { worstOf } from "../base/notices.ts";
import type { Neighbours } from "../requests/neighbours.ts";
import { type UserSource, usageOf } from "../usage/usage.ts";
import { noticeFaultOf, type UsageModel } from "../usage/usage-model.ts";
import { heldBackLabel } from "../usage/user-freshness.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import { certificateFindings } from "./certificate-findings.ts";
import { failedStarts } from "./failed-starts.ts";
import { shortened } from "./shortened-findings.ts";

/**
 * The shortest time between two checks of the cluster. For each partition, `checkMsOfPartition` is added to this time. So a large cluster is checked less
 * often, because a check asks for each partition.
 */
const checksMsMin = 60_000;
const checkMsOfPartition = 50;
/** How long the overview waits for what is still being read. It then shows what is known, and the page soon asks again for the rest. */
const overviewWaitMs = 300;
const furthestMax = 3;
/** How many findings of the same check the overview and the list of checks have at most. */
const findingsShown = { overview: 5, checks: 200 } as const;
const bootstrapOf = ({ parts }: ClusterView): string => [parts.options.bootstrapServers].flat().join(",");

const checks = new WeakMap<ClusterView, Cached<readonly Checked[]>>();

function checksOf(view: ClusterView): Cached<readonly Checked[]> {
  let cached = checks.get(view);
  if (cached === undefined) {
    cached = new Cached(view.parts, async () => {
      await view.firstLook();
      const found = await checkCluster(view.admin, bootstrapOf(view), {
        sampleMs: 0,
        isMasked: (topic) => view.isMasked(topic),
      });
      // The console watches the groups all the time, so `groupFindings` knows more than one sample.
      return found.filter(({ check }) => check !== "groups");
    });
    checks.set(view, cached);
  }
  return cached;
}

/** The broker, topic or other thing that the text of a finding names first, such as `broker 3` or `orders-7`. */
function aboutOf({ check, text }: Checked): Thing | null {
  if (check === "damage" || check === "scrubber") return { kind: "cluster", name: "damage" };
  const [, group] = check === "retention" ? (/ group (.*) (?:has not read|read them)/s.exec(text) ?? []) : [];
  if (group !== undefined) return { kind: "group", name: group };
  const [, broker] = /^broker (\d+)\b/.exec(text) ?? [];
  const [, letters] = check === "dead letters" ? (/^the topic (\S+)/.exec(text) ?? []) : [];
  if (letters !== undefined) return { kind: "topic", name: letters };
  if (broker !== undefined) return { kind: "broker", name: broker };
  const [, topic, partition] = /(?:^|: )([\w.-]+)-(\d+)(?=[,:]|$| and )/.exec(text) ?? [];
  if (topic !== undefined) return { kind: "topic", name: topic, partition: Number(partition) };
  return check === "quorum" || check === "features" ? { kind: "cluster", name: check } : null;
}

const findingOf = (checked: Checked): Finding => ({ ...checked, about: aboutOf(checked) });

/** Findings about groups that are behind for a reason that somebody can remove. The group that is furthest behind in time comes first. */
function groupFindings(model: UsageModel): Finding[] {
  const behind = model.users.flatMap((user) => {
    const fault = model.lagFaultOf(user);
    return fault === null ? [] : [{ fault, name: user.groups[0]!, ...model.groupOf(user)! }];
  });
  behind.sort((one, other) => other.behindMs! - one.behindMs!);
  return behind.map(({ cause, fault: { level, text }, name }) => ({
    level,
    check: "groups",
    text,
    nextStep: adviceOf(name, cause!),
    about: { kind: "group", name },
  }));
}

/** The connectors, jobs or queries that fail. A service that does not respond is a finding too. */
function serviceFindings({ check, told: { error, value } }: UserSource): Finding[] {
  if (check === "schemas") return [];
  const nextStep = check === "connectors" ? "look at its error, and restart it" : null;
  const found = (value?.users ?? []).flatMap(({ about, fault }): Finding[] =>
    fault === null ? [] : [{ level: fault.level, check, text: fault.text, nextStep, about }],
  );
  if (error === null || error.code === "NOT_SUPPORTED") return found;
  return [...found, { level: "warning", check, text: error.message, nextStep: error.nextStep, about: null }];
}

/** One finding for each connector, job or query that has notices. Those about missing data come first. */
function noticeFindings({ users }: UsageModel): Finding[] {
  const found = users.flatMap((user): Finding[] => {
    const fault = noticeFaultOf(user);
    if (fault === null) return [];
    const { repair } = worstOf(user.notices)!;
    const nextStep = repair === undefined ? null : `\`${repair}\` repairs it`;
    return [{ level: fault.level, check: "notices", text: fault.text, nextStep, about: user.about }];
  });
  return found.sort((one, other) => rank[one.level] - rank[other.level]);
}

/** The steps that are not current for a reason of their own. The pipeline shows which others they hold back. */
function freshnessFindings(model: UsageModel): Finding[] {
  return model.users.flatMap((user) => {
    const fault = model.freshnessFaultOf(user);
    if (fault === null || fault.label === heldBackLabel) return [];
    return { level: fault.level, check: "freshness", text: fault.text, nextStep: null, about: user.about };
  });
}

async function findings(
  view: ClusterView,
  neighbours: Neighbours,
  waitMs = waitMsMax,
): Promise<Part<readonly Finding[]>> {
  const usage = usageOf(view, neighbours);
  const [own, certificates, starts] = await Promise.all([
    checksOf(view).part(
      checksMsMin + (view.topics.described.value?.topics.partitionCount ?? 0) * checkMsOfPartition,
      waitMs,
    ),
    certificateFindings(view, neighbours, waitMs),
    failedStarts(view, Object.values(neighbours.targets), waitMs),
    usage.read(waitMs),
  ]);
  const model = usage.model;
  const all = [
    ...(own.value ?? []).map(findingOf),
    ...[...(starts.value ?? []), ...certificates].map((found) => ({ ...found, about: null })),
    ...noticeFindings(model),
    ...freshnessFindings(model),
    ...groupFindings(model),
    ...usage.sources.flatMap(serviceFindings),
  ];
  // Until each service has answered or failed, nobody can say that all is well.
  const reading = model.gaps.find(({ code }) => code === "READING") ?? (starts.value === null ? starts.error : null);
  return reading === null ? { ...own, value: all } : { value: all, atMs: 0, error: own.error ?? reading };
}

const rank = { problem: 0, warning: 1, ok: 2 } as const;

export async function checksPage(view: ClusterView, neighbours: Neighbours): Promise<Checks> {
  const { atMs, value } = await findings(view, neighbours);
  const sorted = [...value!].sort((one, other) => rank[one.level] - rank[other.level]);
  return { findings: shortened(sorted, findingsShown.checks), atMs };
}

export async function overviewPage(
  view: ClusterView,
  neighbours: Neighbours,
  waitMs = overviewWaitMs,
): Promise<Overview> {
  const { groups, topics } = view;
  const [all, list, described, cluster, disks] = await Promise.all([
    findings(view, neighbours, waitMs),
    groups.listed.part(5_000, waitMs),
    topics.described.part(10_000, waitMs),
    view.cluster.part(10_000, waitMs),
    view.disks.part(60_000, waitMs),
  ]);
  const needs = all
    .value!.filter(({ level }) => level !== "ok")
    .sort((one, other) => rank[one.level] - rank[other.level]);
  const rows = [...view.groupRows()];
  const late = rows.filter(({ cause }) => cause !== null);
  const furthest = [...rows]
    .filter(({ behind }) => behind !== null)
    .sort((one, other) => (other.behindMs ?? 0) - (one.behindMs ?? 0) || other.behind! - one.behind!)
    .slice(0, furthestMax);
  const table = described.value?.topics ?? null;
  const { hasRecord, hasTopic } = ownTopics(view, usageOf(view, neighbours).model);
  // Until the offsets were read for the first time, even topics with records look empty.
  const isRead =
    described.value !== null && groups.listed.value !== null && (!hasTopic || topics.total.timesMs.length > 0);
  return {
    needs: { ...all, value: shortened(needs, findingsShown.overview) },
    fine: all.value!.length - needs.length,
    rates: ratesOf(view),
    furthest: { ...list, value: groups.listed.value === null ? null : furthest },
    keepingUp: rows.length === 0 && groups.listed.value === null ? null : rows.length - late.length,
    brokers: cluster.value?.nodes.length ?? null,
    partitions: table?.partitionCount ?? null,
    partitionsInSync: table?.partitionsInSync ?? null,
    bytes: disks.value === null ? null : sum(disks.value.dirs, ({ usedBytes }) => usedBytes),
    firstSteps: !isRead || (hasRecord && rows.length > 0) ? null : { hasTopic, hasRecord, hasReader: rows.length > 0 },
  };
}

/** How many records were written per second, and how many all groups together have read. */
function ratesOf({ groups, topics }: ClusterView) {
  const total = topics.total.upToNow();
  const atMs = total.timesMs;
  return {
    atMs,
    written: ratesAt(atMs, total.rates("written")),
    read: ratesAt(atMs, groups.done.upToNow().totalRates()),
  };
}

/** Whether there is a topic that is not an internal one, and whether a record was ever written to such a topic. */
function ownTopics(
  { topics }: ClusterView,
  model: UsageModel,
): { readonly hasTopic: boolean; readonly hasRecord: boolean } {
  const table = topics.described.value?.topics;
  let hasTopic = false;
  for (const [row, name] of table?.names.entries() ?? []) {
    if (table!.isInternal(row) || name.startsWith("_") || model.ownerOf(name)) continue;
    hasTopic = true;
    const known = topics.offsets?.table.rowOf(name);
    if (known !== undefined && topics.offsets!.writtenIn(known) > 0) return { hasTopic, hasRecord: true };
  }
  return { hasTopic, hasRecord: false };
}
