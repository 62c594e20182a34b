// The answers about the cluster's machines: brokers with their disks, the metadata quorum, replicas that are being moved, transactions, features, and the
// clients of the gateways.

import { reportMoves } from "@blumfeld/balancer/cluster";
import type { Admin } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { callHttp } from "@blumfeld/host/http";
import type {
  BrokerRow,
  BrokersPage,
  ClientsPage,
  DiskRow,
  FeaturesPage,
  MovesPage,
  QuorumPage,
  TransactionRow,
  TransactionsPage,
} from "../../contract/index.ts";
import { type CachedPorts, partOf } from "../base/cached.ts";
import { ConsoleError, failureOf } from "../base/console-error.ts";
import { permissionOf } from "../base/permissions.ts";
import type { Neighbours, Target } from "../requests/neighbours.ts";
import type { ClusterView } from "../watch/cluster-view.ts";

const answerMsMax = 3_000;
const clusterResource = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;

export async function brokersPage(view: ClusterView): Promise<BrokersPage> {
  const { parts, topics } = view;
  const [cluster, described, disks] = await Promise.all([
    view.cluster.part(2_000),
    topics.described.part(10_000),
    view.disks.part(10_000),
  ]);
  const errors =
    cluster.value === null
      ? []
      : await Promise.all(cluster.value.nodes.map(({ nodeId }) => whyAway(parts.admin, nodeId)));
  const rows = cluster.value?.nodes.map(({ host, isFenced, nodeId, port, rack }, at): BrokerRow => {
    const share = described.value?.brokers.get(nodeId);
    const dirs = disks.value?.dirs.filter(({ brokerId, error }) => brokerId === nodeId && error === null);
    return {
      id: nodeId,
      host,
      port,
      rack,
      isController: cluster.value!.controllerId === nodeId,
      isFenced,
      leads: share?.leads ?? (described.value === null ? null : 0),
      replicas: share?.replicas ?? (described.value === null ? null : 0),
      behind: share?.behind ?? (described.value === null ? null : 0),
      bytes: dirs === undefined || dirs.length === 0 ? null : sum(dirs, ({ usedBytes }) => usedBytes),
      error: errors[at]!,
    };
  });
  // A cluster names its brokers in any order.
  rows?.sort((one, other) => one.id - other.id);
  const diskRows = disks.value?.dirs.map((dir): DiskRow => {
    const { brokerId: broker, error, path, replicas, totalBytes, usableBytes, usedBytes } = dir;
    const fullAtMs = view.diskFullAtMs(broker, path);
    return {
      broker,
      path,
      totalBytes,
      freeBytes: usableBytes,
      usedBytes,
      replicas,
      fullAtMs,
      error: error && failureOf(error),
    };
  });
  return {
    brokers: { ...cluster, value: rows ?? null },
    disks: { ...disks, value: diskRows ?? null },
    canChange: permissionOf(cluster.value?.authorizedOperations ?? null, parts.principal, {
      ...clusterResource,
      operation: "alter",
    }),
  };
}

async function whyAway(admin: Admin, nodeId: number) {
  try {
    await admin.describeFeatures({ nodeId, timeoutMs: 1_000 });
    return null;
  } catch (error) {
    return failureOf(error);
  }
}

export async function quorumPage({ parts }: ClusterView): Promise<QuorumPage> {
  const { highWatermark, leaderEpoch, leaderId, observers, voters } = await parts.admin.describeQuorum({
    timeoutMs: answerMsMax,
  });
  const end = voters.find(({ replicaId }) => replicaId === leaderId)?.logEndOffset ?? highWatermark;
  const node =
    (role: "voter" | "observer") =>
    ({ lastCaughtUpMs, logEndOffset, replicaId }: (typeof voters)[number]) => ({
      id: replicaId,
      role: replicaId === leaderId ? ("leader" as const) : role,
      end: logEndOffset,
      behind: Math.max(0, end - logEndOffset),
      caughtUpMs: lastCaughtUpMs < 0 ? null : lastCaughtUpMs,
    });
  const nodes = [...voters.map(node("voter")), ...observers.map(node("observer"))];
  return { leader: leaderId, epoch: leaderEpoch, committed: highWatermark, nodes };
}

export async function movesPage({ admin }: ClusterView): Promise<MovesPage> {
  const report = await reportMoves(admin);
  const moves = report.moves.map(({ addingReplicas, bytes, copiedBytes, removingReplicas, ...rest }) => ({
    ...rest,
    adding: addingReplicas,
    removing: removingReplicas,
    doneBytes: Math.min(bytes, copiedBytes),
    totalBytes: bytes,
  }));
  return { ...report, moves };
}

const describedMax = 200;

export async function transactionsPage({ parts }: ClusterView): Promise<TransactionsPage> {
  const { admin } = parts;
  const { nodes } = await admin.describeCluster({ timeoutMs: answerMsMax });
  const asked = await Promise.allSettled(
    nodes.map(({ nodeId }) => admin.listTransactions({ coordinatorIds: [nodeId] }, { timeoutMs: answerMsMax })),
  );
  const listed = asked.flatMap((one) => (one.status === "fulfilled" ? one.value : []));
  const reasons = asked.flatMap((one): unknown[] => (one.status === "rejected" ? [one.reason] : []));
  // If no broker has listed its transactions, there is nothing to show. So the whole request fails, with the first broker's error.
  if (reasons.length === nodes.length) throw reasons[0];
  // Open transactions come first, because consumers may be waiting for them to end.
  const isOpen = (state: string): boolean => /^(Ongoing|Prepare)/.test(state);
  const sorted = [...listed].sort((one, other) => Number(isOpen(other.state)) - Number(isOpen(one.state)));
  const transactions = await Promise.all(
    sorted.map(async ({ coordinatorId, producerId, state, transactionalId }, at): Promise<TransactionRow> => {
      const row = { id: transactionalId, state, producerId: String(producerId), coordinator: coordinatorId };
      const nothing = { startedMs: null, timeoutMs: null, partitions: [], error: null };
      if (at >= describedMax || !isOpen(state)) return { ...row, ...nothing };
      try {
        const { partitions, startMs, timeoutMs } = await admin.describeTransaction(transactionalId, {
          timeoutMs: answerMsMax,
        });
        return { ...row, startedMs: startMs, timeoutMs, partitions, error: null };
      } catch (error) {
        return { ...row, ...nothing, error: failureOf(error) };
      }
    }),
  );
  return { transactions, errors: reasons.map(failureOf) };
}

export async function featuresPage({ parts }: ClusterView): Promise<FeaturesPage> {
  const { features } = await parts.admin.describeFeatures({ timeoutMs: answerMsMax });
  return {
    features: features.map(({ finalized, name, supported }) => {
      return { name, level: finalized, min: supported?.min ?? null, max: supported?.max ?? null };
    }),
  };
}

/** Which metrics of the MQTT gateway the console shows, and what it calls them. */
const mqttFigures: Readonly<Record<string, string>> = {
  blumfeld_mqtt_connections: "connected clients",
  blumfeld_mqtt_sessions: "sessions",
  blumfeld_mqtt_subscriptions: "subscriptions",
  blumfeld_mqtt_retained_messages: "retained messages",
  blumfeld_http_connections: "open connections",
};
const restFigures: Readonly<Record<string, string>> = {
  blumfeld_http_connections: "open connections",
  blumfeld_rest_consumer_instances: "consumer instances",
  blumfeld_rest_streams: "open streams",
};

export async function clientsPage(ports: CachedPorts, { targets }: Neighbours): Promise<ClientsPage> {
  const figuresOf = (target: Target | null, names: Readonly<Record<string, string>>) =>
    target === null
      ? null
      : partOf(ports, async () => {
          if (await target.isDormant?.()) return { figures: Object.values(names).map((name) => ({ name, value: 0 })) };
          return { figures: figuresIn(await metricsOf(target), names) };
        });
  const [mqtt, rest] = await Promise.all([figuresOf(targets.mqtt, mqttFigures), figuresOf(targets.rest, restFigures)]);
  return { mqtt, rest };
}

async function metricsOf({ fetch, url }: Target): Promise<string> {
  const response = await callHttp(`${url}/metrics`, { fetch, timeoutMs: answerMsMax });
  if (!response.ok)
    throw new ConsoleError("SERVICE_AWAY", `${url} has refused its metrics with status ${response.status}`);
  return response.text();
}

function figuresIn(text: string, names: Readonly<Record<string, string>>) {
  return Object.entries(names).flatMap(([metric, name]) => {
    const values = [...text.matchAll(new RegExp(`^${metric}(?:\\{[^}]*\\})? (\\S+)`, "gm"))].map(([, value]) =>
      Number(value),
    );
    return values.length === 0 ? [] : [{ name, value: sum(values) }];
  });
}
