// `api/session`: who uses the page, what this user may do, which cluster the page shows, and which features that cluster lacks.
import type { ClusterFacts, MissingFeature, ServiceFacts, Session } from "../../contract/index.ts";
import { Cached } from "../base/cached.ts";
import { permissionsOf, unknownPermission } from "../base/permissions.ts";
import { auditTopic } from "../overview/who-changed.ts";
import type { Neighbours } from "../requests/neighbours.ts";
import type { ClusterView } from "../watch/cluster-view.ts";

export interface SessionOptions {
  readonly version: string;
  readonly label: string | null;
  readonly environment: string | null;
  readonly logins: Session["logins"];
  readonly isReadOnly: boolean;
  readonly clusters: Session["clusters"];
}

interface Software {
  readonly name: ClusterFacts["software"];
  readonly missing: readonly MissingFeature[];
}

const softwareMsMax = 600_000;
/** How long the answer about the session waits at most to learn which software the cluster runs. */
const softwareWaitMs = 200;
/** A setting that only Blumfeld's brokers have, by which they are recognized. */
const auditSetting = "blumfeld.audit.enable";
const known = new WeakMap<ClusterView, Cached<Software>>();

const cluster = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;
const operations = {
  createTopic: "create",
  changeSettings: "alter-configs",
  changeAccess: "alter",
  moveReplicas: "alter",
  seeAccess: "describe",
  seeCluster: "describe",
} as const;

export const loginNeeded = ({ clusters, isReadOnly, logins, version }: SessionOptions, nowMs: number): Session => ({
  nowMs,
  consoleVersion: version,
  isLoginNeeded: true,
  logins,
  isReadOnly,
  principal: null,
  cluster: null,
  clusters,
  services: { registry: null, catalog: null, connect: null, sql: null, ksql: null, rest: null, mqtt: null },
  can: Object.fromEntries(Object.keys(operations).map((action) => [action, unknownPermission])) as Session["can"],
  missing: [],
});

export async function sessionPage(
  view: ClusterView,
  neighbours: Neighbours,
  options: SessionOptions,
  waitMs = softwareWaitMs,
): Promise<Session> {
  const { principal, clock } = view.parts;
  let cached = known.get(view);
  if (cached === undefined) {
    cached = new Cached(view.parts, () => softwareOf(view));
    known.set(view, cached);
  }
  const [{ error, value }, software] = await Promise.all([
    view.cluster.part(2_000),
    cached.part(softwareMsMax, waitMs),
  ]);
  if (error !== null && error.code !== "READING") view.awaySinceMs ??= clock.wallMs();
  else if (error === null) view.awaySinceMs = null;
  const service = (target: object | null): ServiceFacts | null => (target === null ? null : { error: null });
  const { catalog, connect, ksql, mqtt, registry, rest, sql } = neighbours.targets;
  return {
    nowMs: clock.wallMs(),
    consoleVersion: options.version,
    isLoginNeeded: false,
    logins: options.logins,
    isReadOnly: options.isReadOnly,
    principal,
    cluster: {
      id: value?.clusterId ?? "",
      label: options.label,
      environment: options.environment,
      bootstrap: [view.parts.options.bootstrapServers].flat().join(","),
      software: software.value?.name ?? null,
      awaySinceMs: view.awaySinceMs,
      brokerCount: value?.nodes.length ?? 0,
    },
    clusters: options.clusters,
    services: {
      registry: service(registry),
      catalog: service(catalog),
      connect: service(connect),
      sql: service(sql),
      ksql: service(ksql),
      rest: service(rest),
      mqtt: service(mqtt),
    },
    can: permissionsOf(value?.authorizedOperations ?? null, principal, cluster, operations),
    missing: software.value?.missing ?? [],
  };
}

async function softwareOf(view: ClusterView): Promise<Software> {
  const [{ features }, isBlumfeld, [audit]] = await Promise.all([
    view.admin.describeFeatures({ timeoutMs: 5_000 }),
    isBlumfeldsBroker(view),
    view.admin.describeTopics([auditTopic], { timeoutMs: 5_000 }),
  ]);
  const hasAudit = audit!.error === null;
  const levelOf = (feature: string): number => features.find(({ name }) => name === feature)?.finalized ?? 0;
  const missing: MissingFeature[] = [];
  if (levelOf("share.version") === 0)
    missing.push({ feature: "shareGroups", reason: "Share groups are off in this cluster (share.version is 0)." });
  if (levelOf("streams.version") === 0)
    missing.push({
      feature: "streamsGroups",
      reason: "Streams groups are off in this cluster (streams.version is 0).",
    });
  if (!hasAudit)
    missing.push({
      feature: "whoChanged",
      reason: "Nobody records here who changes what. Blumfeld's brokers do if blumfeld.audit.enable is set.",
    });
  return { name: isBlumfeld || hasAudit ? "Blumfeld" : null, missing };
}

/** Whether the cluster's brokers are Blumfeld's. False also if the user may not see the brokers' settings. */
async function isBlumfeldsBroker(view: ClusterView): Promise<boolean> {
  const [node] = (await view.cluster.part(60_000)).value?.nodes ?? [];
  if (node === undefined) return false;
  const resource = { type: "broker", name: String(node.nodeId) } as const;
  const [described] = await view.admin.describeConfigs([resource], { keys: [auditSetting], timeoutMs: 5_000 });
  return described?.entries.some(({ name }) => name === auditSetting) === true;
}
