// The connectors of a Connect cluster as users of topics, and the worker itself with its three topics.

import { ConnectCallError, type ConnectClient, pathOf, waitReasonOf } from "@blumfeld/connect/client";
import { commaList, sideBySide } from "@blumfeld/core/base";
import type { Lag } from "../../contract/index.ts";
import { shownNotices } from "../base/notices.ts";
import { connectorRowOf, type Expanded, groupOf } from "../connectors/connector-pages.ts";
import { icebergTable, systemOfConnector } from "./outer-systems.ts";
import { connectService } from "./own-topics.ts";
import { faultOf, matching, type OuterSystem, type Told, type User, unique, userOf } from "./user.ts";

type Config = Readonly<Record<string, string>>;

const workerCommitMs = 60_000;

export async function connectorUsers(connect: ConnectClient, topics: readonly string[]): Promise<Told> {
  const [all, worker] = (await Promise.all([
    connect.call("GET", "/connectors?expand=status&expand=info&expand=topics"),
    connect.call("GET", "/?expand=topics"),
  ])) as [Record<string, Expanded & { readonly topics?: string[] }>, { readonly topics?: string[] } | null];
  const entries = Object.entries(all).sort(([one], [other]) => (one < other ? -1 : 1));
  const hasCdc = entries.some(([, { info }]) => info?.config["topic.prefix"] !== undefined);
  const lags = hasCdc ? await cdcLags(connect) : new Map<string, Lag>();
  const users = await sideBySide(entries, async ([name, expanded]): Promise<User> => {
    // Apache Kafka's worker tells the topics of one connector at a time.
    const active = expanded.topics ?? (await activeTopics(connect, name));
    return { ...connectorUser(name, expanded, active, topics), lag: lags.get(name) ?? null };
  });
  return { users: [...users, { ...connectService, keeps: worker?.topics ?? [] }], isWhole: true };
}

/** The topics that the worker has seen the connector use. None if it does not track them, or if the connector is gone. */
async function activeTopics(connect: ConnectClient, name: string): Promise<readonly string[]> {
  try {
    const answer = (await connect.call("GET", `${pathOf(name)}/topics`)) as Record<string, { topics?: string[] }>;
    return answer[name]?.topics ?? [];
  } catch (error) {
    if (error instanceof ConnectCallError && (error.status === 403 || error.status === 404)) return [];
    throw error;
  }
}

export function connectorUser(
  name: string,
  expanded: Expanded,
  active: readonly string[],
  topics: readonly string[],
): User {
  const config = expanded.info?.config ?? {};
  const { error, failedTasks, state, type } = connectorRowOf(name, expanded);
  const system = systemOfConnector(config);
  const hasFailed = state === "FAILED" || failedTasks > 0;
  const waitReason = waitReasonOf(expanded.status?.tasks ?? []);
  const wait = waitReason === null ? null : faultOf("problem", "waiting", `connector ${name} stands still`, waitReason);
  const common = {
    id: `connector ${name}`,
    kind: "connector",
    role: `${type} connector`,
    name,
    about: { kind: "connector", name },
    idle: state === "RUNNING" || hasFailed ? null : state.toLowerCase(),
    fault: hasFailed ? faultOf("problem", "failed", `connector ${name} has stopped`, error) : wait,
    notices: shownNotices(expanded.status?.notices),
  } as const;
  if (type === "source")
    return userOf({
      ...common,
      reads: commaList(config["signal.kafka.topic"]),
      writes: writtenBy(config, active, topics),
      keeps: commaList(config["schema.history.internal.kafka.topic"] ?? config["database.history.kafka.topic"]).concat(
        commaList(config["offsets.storage.topic"]),
      ),
      sources: system === null ? [] : [system],
    });
  // The worker goes on listing a topic that was taken out of a sink's settings, so the settings count.
  const pattern = config["topics.regex"]?.trim();
  const writes = commaList(config["errors.deadletterqueue.topic.name"]);
  return userOf({
    ...common,
    reads: pattern ? (matching(pattern, topics) ?? active) : unique(commaList(config.topics)),
    writes,
    deadLetters: writes[0] ?? null,
    groups: [groupOf(name, config)],
    commitIntervalMs: commitIntervalOf(config),
    sinks: icebergTablesOf(common.id, config) ?? (system === null ? [] : [system]),
  });
}

/** A worker commits once a minute, and only what its sink has written. Some sinks write much more rarely. */
function commitIntervalOf(config: Config): number {
  const ofIceberg = config["connector.class"]?.includes("IcebergSink") ? "300000" : undefined;
  const own = [
    config["iceberg.control.commit.interval-ms"] ?? ofIceberg,
    config["rotate.schedule.interval.ms"],
    config["rotate.interval.ms"],
  ];
  return workerCommitMs + Math.max(0, ...own.map((ms) => Number(ms) || 0));
}

/** Null for other connectors than the Iceberg sink. */
function icebergTablesOf(id: string, config: Config): OuterSystem[] | null {
  if (!config["connector.class"]?.includes("IcebergSink")) return null;
  const named = unique(commaList(config["iceberg.tables"])).map((table) => icebergTable(id, table));
  return named.length > 0 ? named : [{ ...icebergTable(id, "named by the records"), isPlaceholder: true }];
}

/** Transforms may route records to any topic, so the settings count only if the worker has seen none, or without transforms. */
function writtenBy(config: Config, active: readonly string[], topics: readonly string[]): string[] {
  const named = commaList(config.topic ?? config["kafka.topic"]);
  if (active.length > 0) return unique([...active, ...(config.transforms ? [] : named)]).sort();
  const prefix = config["topic.prefix"];
  // Debezium's connectors put a dot behind the prefix, and the JDBC source does not.
  const start = config["database.hostname"] === undefined ? prefix : `${prefix}.`;
  return unique([...named, ...(prefix ? topics.filter((topic) => topic.startsWith(start!)) : [])]);
}

const cdcMetric = /^blumfeld_cdc_(slot_lag_bytes|delay_seconds)\{.*?\bconnector="((?:[^"\\]|\\.)*)".*\} (\S+)$/gm;

/** How far CDC connectors are behind their databases. Only Blumfeld's worker tells, and only for its own tasks. */
async function cdcLags(connect: ConnectClient): Promise<Map<string, Lag>> {
  const text = await connect.call("GET", "/metrics").catch(() => "");
  return new Map(
    [...String(text).matchAll(cdcMetric)].map(([, metric, name, value]) => {
      const isBytes = metric === "slot_lag_bytes";
      const lag = { records: null, ms: isBytes ? null : Number(value) * 1000, bytes: isBytes ? Number(value) : null };
      return [name!.replace(/\\(.)/g, "$1"), lag];
    }),
  );
}
