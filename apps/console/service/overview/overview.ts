// `api/overview` and `api/checks`: problems that need attention, from the checks of `blum doctor`, the groups, the connectors and ksqlDB's queries.

import { checkCluster } from "@blumfeld/operations/doctor/check-cluster";
import type { Finding as Checked } from "@blumfeld/operations/doctor/finding";
import type { Checks, Finding, Overview, Part, Thing } from "../../contract/index.ts";
import { Cached, waitMsMax } from "../base/cached.ts";
import { connectorRows } from "../connectors/connector-pages.ts";
import type { Neighbours } from "../requests/neighbours.ts";
import { causeText } from "../watch/cause-text.ts";
import type { ClusterView } from "../watch/cluster-view.ts";
import { shortened } from "./shortened-findings.ts";

/**
 * The shortest time between two checks of the cluster. For each partition, `checkMsOfPartition` is added to this time. So a large cluster is checked less
 * often, because a check asks for each partition.
 */
const checksMsMin = 60_000;
const checkMsOfPartition = 50;
const servicesMsMax = 4_000;
/** How long the overview waits for what is still being read. It then shows what is known, and the page soon asks again for the rest. */
const overviewWaitMs = 300;
const furthestMax = 3;
/** How many findings of the same check the overview and the list of checks have at most. */
const findingsShown = { overview: 5, checks: 200 } as const;
/** A group that is behind by less than this is not reported. */
const behindMsMin = 60_000;
const bootstrapOf = ({ parts }: ClusterView): string => [parts.options.bootstrapServers].flat().join(",");

const checks = new WeakMap<ClusterView, Cached<readonly Checked[]>>();

function checksOf(view: ClusterView): Cached<readonly Checked[]> {
  let cached = checks.get(view);
  if (cached === undefined) {
    cached = new Cached(view.parts, async () => {
      await view.firstLook();
      return checkCluster(view.admin, bootstrapOf(view));
    });
    checks.set(view, cached);
  }
  return cached;
}

/** The broker, topic or other thing that the text of a finding names first, such as `broker 3` or `orders-7`. */
function aboutOf({ check, text }: Checked): Thing | null {
  const [, broker] = /^broker (\d+)\b/.exec(text) ?? [];
  if (broker !== undefined) return { kind: "broker", name: broker };
  const [, topic, partition] = /(?:^|: )([\w.-]+)-(\d+)(?=[,:]|$| and )/.exec(text) ?? [];
  if (topic !== undefined) return { kind: "topic", name: topic, partition: Number(partition) };
  return check === "quorum" || check === "features" ? { kind: "cluster", name: check } : null;
}

const findingOf = (checked: Checked): Finding => ({ ...checked, about: aboutOf(checked) });

/** Findings about groups that are behind for a reason that somebody can remove. The group that is furthest behind in time comes first. */
function groupFindings(view: ClusterView): Finding[] {
  const behind = (view.groups.listed.value?.groups ?? []).flatMap(({ groupId: name }) => {
    const state = view.groups.stateOf(name);
    return state?.cause == null || (state.behindMs ?? 0) < behindMsMin ? [] : [{ name, state, cause: state.cause }];
  });
  behind.sort((one, other) => other.state.behindMs! - one.state.behindMs!);
  return behind.map(({ cause, name, state }) => {
    const isProblem = cause.kind === "stuck" || (cause.kind === "slow" && cause.caughtUpMs === null);
    return {
      level: isProblem ? "problem" : "warning",
      check: "groups",
      text: causeText(name, state),
      nextStep: null,
      about: { kind: "group", name },
    };
  });
}

async function connectorFindings({ connect }: Neighbours): Promise<Finding[]> {
  if (connect === null) return [];
  return (await connectorRows(connect)).flatMap(({ error, failedTasks, name, state }): Finding[] => {
    if (state !== "FAILED" && failedTasks === 0) return [];
    const text = `connector ${name} has stopped${error === null ? "" : `: ${error}`}`;
    return [
      {
        level: "problem",
        check: "connectors",
        text,
        nextStep: "look at its error, and restart it",
        about: { kind: "connector", name },
      },
    ];
  });
}

async function queryFindings({ targets }: Neighbours): Promise<Finding[]> {
  return targets.ksql === null ? [] : (await import("../ksql/pages.ts")).failedQueries(targets.ksql);
}

/** The checks of the services around the cluster, by their names. */
const serviceChecks = { connectors: connectorFindings, queries: queryFindings };
const cachedChecks = new WeakMap<Neighbours, ReadonlyMap<string, Cached<readonly Finding[]>>>();

/** A service that does not respond is a finding too. */
async function serviceFindings(view: ClusterView, neighbours: Neighbours, waitMs: number): Promise<Finding[]> {
  const checks =
    cachedChecks.get(neighbours) ??
    new Map(
      Object.entries(serviceChecks).map(([name, find]) => [
        name,
        new Cached<readonly Finding[]>(view.parts, () => find(neighbours)),
      ]),
    );
  cachedChecks.set(neighbours, checks);
  const found = [...checks].map(async ([check, cached]): Promise<readonly Finding[]> => {
    const { error, value } = await cached.part(servicesMsMax, waitMs);
    if (error === null || error.code === "READING") return value ?? [];
    return [...(value ?? []), { level: "warning", check, text: error.message, nextStep: error.nextStep, about: null }];
  });
  return (await Promise.all(found)).flat();
}

async function findings(
  view: ClusterView,
  neighbours: Neighbours,
  waitMs = waitMsMax,
): Promise<Part<readonly Finding[]>> {
  const [own, services] = await Promise.all([
    checksOf(view).part(
      checksMsMin + (view.topics.described.value?.topics.partitionCount ?? 0) * checkMsOfPartition,
      waitMs,
    ),
    serviceFindings(view, neighbours, waitMs),
  ]);
  const all = [...(own.value ?? []).map(findingOf), ...groupFindings(view), ...services];
  return { ...own, value: all };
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
  const written = [null, ...topics.total.rates("written")].slice(-topics.total.timesMs.length);
  const { hasRecord, hasTopic } = ownTopics(view);
  // Until the offsets were read for the first time, even topics with records look empty.
  const isRead =
    described.value !== null && groups.listed.value !== null && (!hasTopic || topics.total.timesMs.length > 0);
  return {
    needs: { ...all, value: shortened(needs, findingsShown.overview) },
    fine: all.value!.length - needs.length,
    rates: { atMs: topics.total.timesMs, written, read: readRates(view) },
    furthest: { ...list, value: groups.listed.value === null ? null : furthest },
    keepingUp: rows.length === 0 && groups.listed.value === null ? null : rows.length - late.length,
    brokers: cluster.value?.nodes.length ?? null,
    partitions: table?.partitionCount ?? null,
    partitionsInSync: table?.partitionsInSync ?? null,
    bytes: disks.value === null ? null : disks.value.dirs.reduce((sum, { usedBytes }) => sum + usedBytes, 0),
    firstSteps: !isRead || (hasRecord && rows.length > 0) ? null : { hasTopic, hasRecord, hasReader: rows.length > 0 },
  };
}

/** The number of records that all groups together have read per second. The values are for the same moments as the rates of written records. */
function readRates({ groups, topics }: ClusterView): (number | null)[] {
  const { length } = topics.total.timesMs;
  const rates = groups.done.totalRates().slice(-length);
  return [...Array.from({ length: length - rates.length }, () => null), ...rates];
}

/** Whether there is a topic that is not an internal one, and whether a record was ever written to such a topic. */
function ownTopics({ topics }: ClusterView): { readonly hasTopic: boolean; readonly hasRecord: boolean } {
  const table = topics.described.value?.topics;
  let hasTopic = false;
  for (const [row, name] of table?.names.entries() ?? []) {
    if (table!.isInternal(row) || name.startsWith("_")) continue;
    hasTopic = true;
    const known = topics.offsets?.table.rowOf(name);
    if (known !== undefined && topics.offsets!.writtenIn(known) > 0) return { hasTopic, hasRecord: true };
  }
  return { hasTopic, hasRecord: false };
}
