// Reads the properties of MirrorMaker 2's dedicated mode, which describe several clusters and the flows between them. Makes of them what each flow needs: the
// settings of a Connect worker at the target, and the configurations of its connectors. Does no IO.
//
//   clusters = east, west
//   east.bootstrap.servers = east1:9092      a setting of every client of this cluster; also of the workers that write to it
//   east->west.enabled = true                a setting of this flow's connectors
//   topics = orders.*                        a setting of all connectors

import { type Config, sourceConnectorSettings } from "@blumfeld/connect";
import { commaList } from "@blumfeld/core/base";
import { optionRulesOf, problem, type SettingProblem, SettingsRefused } from "@blumfeld/core/settings";
import { mirrorCheckpoint, mirrorHeartbeat, mirrorSource } from "../index.ts";

export interface MirrorFlow {
  readonly source: string;
  readonly target: string;
  /** The properties of the Connect worker that mirrors from `source` to `target`. The worker belongs to the target cluster. */
  readonly worker: Config;
  /** The configurations of the connectors that mirror from `source` to `target`, by the connectors' names. */
  readonly connectors: Readonly<Record<string, Config>>;
}

export interface MirrorPlan {
  readonly flows: readonly MirrorFlow[];
  /** Warnings about properties that the user has probably not meant as they are. Mirroring can begin all the same. */
  readonly warnings: readonly string[];
}

const connectors = [mirrorSource, mirrorCheckpoint, mirrorHeartbeat];
/**
 * The names of the settings that apply to all connectors if they are written without a prefix. `name` and `connector.class` are not among them, because each
 * connector has its own.
 */
const commonNames = new Set(
  [sourceConnectorSettings, ...connectors.map(({ settings }) => settings)]
    .flatMap((settings) => [...Object.keys(settings), ...optionRulesOf(settings).map(({ name }) => name)])
    .filter((name) => name !== "name" && name !== "connector.class"),
);
/** Matches the settings that apply to the clients of all clusters if they are written without a prefix. */
const clientSetting = /^(bootstrap\.servers|(security|sasl|ssl)\..+)$/;
/**
 * Matches the settings of MirrorMaker's Connect workers. There is one worker for each pair of clusters between which MirrorMaker copies. A setting without a
 * prefix applies to all of these workers.
 */
const workerSetting =
  /^((offset|config|status)\.storage|(key|value|header)\.converter|task|worker|replication\.policy|config\.providers|blumfeld)\b/;
/** Matches the settings for the REST API of the workers. They are used only if other nodes of the same mirror need this API. */
const restSetting = /^(listeners|rest\.advertised|access\.control|response\.http|admin\.listeners)\b/;
const forOneKind = /^(consumer|producer|admin)\./;
const isTrue = (text: string | undefined): boolean => text?.trim().toLowerCase() === "true";

/**
 * Makes the flows that these properties describe. `targets`: makes only the flows to these clusters, for a node that runs near them; null: all flows. Throws a
 * SettingsRefused that names all problems.
 */
export function planMirror(properties: ReadonlyMap<string, string>, targets: readonly string[] | null): MirrorPlan {
  const clusters = namesIn(properties.get("clusters"));
  const problems: SettingProblem[] = [];
  if (clusters.length < 2) {
    const complaint = properties.has("clusters") ? "names fewer than two clusters" : "is not set";
    problems.push(problem("clusters", properties.get("clusters") ?? null, complaint, "write it as clusters=east,west"));
  }
  for (const name of (targets ?? []).filter((each) => !clusters.includes(each)))
    problems.push(problem("--clusters", name, "is not in `clusters`", `there are ${clusters.join(", ")}`));
  const pairs = clusters
    .flatMap((source) => clusters.map((target) => ({ source, target })))
    .filter(({ source, target }) => source !== target && (targets === null || targets.includes(target)));
  const flows = pairs.flatMap(({ source, target }) => {
    const own = behind(properties, `${source}->${target}.`);
    // Heartbeats show that mirroring from west to east works. They are written to west by the opposite flow, from east to west, even if that flow is not
    // enabled.
    const heartbeats = own["emit.heartbeats.enabled"] ?? properties.get("emit.heartbeats.enabled") ?? "true";
    return isTrue(own.enabled) || isTrue(heartbeats) ? [flowOf(properties, source, target, own)] : [];
  });
  for (const name of new Set(flows.flatMap(({ source, target }) => [source, target])))
    if ((clusterSettings(properties, name)["bootstrap.servers"] ?? "").trim() === "")
      problems.push(
        problem(`${name}.bootstrap.servers`, null, "is not set", "name the cluster's brokers as HOST:PORT"),
      );
  if (problems.length > 0) throw new SettingsRefused(problems);
  return { flows, warnings: warningsFor(properties, clusters, flows) };
}

function warningsFor(
  properties: ReadonlyMap<string, string>,
  clusters: readonly string[],
  flows: readonly MirrorFlow[],
): string[] {
  const unknown = [...properties.keys()].filter((name) => {
    const ends = /^(.+?)->(.+?)\./.exec(name)?.slice(1) ?? [];
    return ends.length > 0 && !clusters.some((one) => clusters.some((other) => name.startsWith(`${one}->${other}.`)));
  });
  const warnings = unknown.map((name) => `${name} has no effect: it names a cluster that is not in clusters`);
  const isMirroring = flows.some(({ connectors: own }) => isTrue(own[mirrorSource.name]?.enabled));
  const [one, other] = clusters;
  if (!isMirroring)
    warnings.push(`no flow to these clusters is enabled; ${one}->${other}.enabled=true would enable one`);
  return warnings;
}

function flowOf(properties: ReadonlyMap<string, string>, source: string, target: string, own: Config): MirrorFlow {
  const ends: Record<string, string> = {};
  for (const [end, cluster] of [
    ["source", source],
    ["target", target],
  ] as const)
    for (const [name, value] of Object.entries(clusterSettings(properties, cluster)))
      ends[forOneKind.test(name) ? `${end}.${name}` : `${end}.cluster.${name}`] = value;
  const common = {
    enabled: "false",
    ...chosen(properties, (name) => commonNames.has(name) || /^(config\.providers|replication\.policy)\b/.test(name)),
    ...ends,
    "source.cluster.alias": source,
    "target.cluster.alias": target,
    ...own,
  };
  const configOf = ({ name, otherNames }: (typeof connectors)[number]): Config => ({
    name,
    // The name of the connector's class in Java. With this name in the configuration, Apache Kafka's MirrorMaker 2 can take over the mirror later.
    "connector.class": otherNames![0]!,
    ...common,
  });
  return {
    source,
    target,
    worker: workerOf(properties, source, target),
    connectors: Object.fromEntries(connectors.map((connector) => [connector.name, configOf(connector)])),
  };
}

function workerOf(properties: ReadonlyMap<string, string>, source: string, target: string): Config {
  const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter";
  const isReachable = isTrue(properties.get("dedicated.mode.enable.internal.rest"));
  return {
    "client.id": `${source}->${target}`,
    "group.id": `${source}-mm2`,
    "config.storage.topic": `mm2-configs.${source}.internal`,
    "offset.storage.topic": `mm2-offsets.${source}.internal`,
    "status.storage.topic": `mm2-status.${source}.internal`,
    "key.converter": bytes,
    "value.converter": bytes,
    "header.converter": bytes,
    ...(isReachable ? { listeners: "http://:8083" } : {}),
    ...clusterSettings(properties, target),
    ...chosen(properties, (name) => workerSetting.test(name) || (isReachable && restSetting.test(name))),
  };
}

/**
 * The settings of a cluster: those that have the cluster's name as a prefix, which is removed, and those of Kafka's clients that are the same for all clusters.
 */
function clusterSettings(properties: ReadonlyMap<string, string>, cluster: string): Config {
  return { ...chosen(properties, (name) => clientSetting.test(name)), ...behind(properties, `${cluster}.`) };
}

function chosen(properties: ReadonlyMap<string, string>, isWanted: (name: string) => boolean): Config {
  return Object.fromEntries([...properties].filter(([name]) => isWanted(name)));
}

function behind(properties: ReadonlyMap<string, string>, prefix: string): Config {
  const found = [...properties].filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(found.map(([name, value]) => [name.slice(prefix.length), value]));
}

function namesIn(text = ""): string[] {
  return [...new Set(commaList(text))];
}
