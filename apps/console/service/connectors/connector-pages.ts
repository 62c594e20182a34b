// The answers about connectors. They come from the REST API of any Connect worker: Blumfeld's own or Apache Kafka's.
import { createHash } from "node:crypto";
import { ConnectCallError, type ConnectClient, pathOf } from "@blumfeld/connect/client";
import { commaList, hiddenSecret, withoutSecret, withoutUrlSecrets } from "@blumfeld/core/base";
import type { ConnectorPage, ConnectorRow, ConnectorState, DataNotice } from "../../contract/index.ts";
import { partOf } from "../base/cached.ts";
import { ConsoleError } from "../base/console-error.ts";
import { noticeFault, shownNotices } from "../base/notices.ts";
import { allowed } from "../base/permissions.ts";
import type { UsageModel } from "../usage/usage-model.ts";
import type { ClusterView } from "../watch/cluster-view.ts";

interface PartStatus {
  readonly state: string;
  readonly worker_id: string;
  readonly trace?: string;
}

export interface Expanded {
  readonly status?: {
    readonly connector: PartStatus;
    readonly tasks: readonly (PartStatus & { readonly id: number })[];
    readonly type: string;
    readonly notices?: readonly DataNotice[];
  };
  readonly info?: {
    readonly config: Readonly<Record<string, string>>;
    readonly type?: string;
    readonly owner?: string;
  };
}

/** The page gets no secret, not even that of the user's own connector. It also hides what only may be one. */
export const shownValue = (name: string, value: string): string =>
  /token|credential|\bkey$/i.test(name) ? hiddenSecret : withoutSecret(name, value);

/**
 * Puts the secrets of an existing connector back into a configuration that comes from the page. `present`: the connector's configuration; null: there is no
 * such connector.
 */
export function withSecrets(
  config: Readonly<Record<string, string>>,
  present: Readonly<Record<string, string>> | null,
): Record<string, string> {
  const own = Object.entries(config).map(([key, value]): [string, string] => {
    const stored = present?.[key];
    // A page of an earlier release hides a secret with more stars.
    const isHidden = stored !== undefined && String(value).replace(/^\*{8}$/, hiddenSecret) === shownValue(key, stored);
    return [key, isHidden ? stored : value];
  });
  return Object.fromEntries(own);
}

/** The configuration of a connector; null if there is none of this name. */
export async function presentConfig(
  connect: ConnectClient,
  name: string,
): Promise<Readonly<Record<string, string>> | null> {
  try {
    return (await connect.call("GET", `${pathOf(name)}/config`)) as Readonly<Record<string, string>>;
  } catch (error) {
    if (error instanceof ConnectCallError && error.status === 404) return null;
    throw error;
  }
}

export async function connectorRows(
  connect: ConnectClient,
  view: ClusterView,
  model: UsageModel,
): Promise<ConnectorRow[]> {
  const all = (await connect.call("GET", "/connectors?expand=status&expand=info")) as Readonly<
    Record<string, Expanded>
  >;
  return Object.entries(all)
    .map(([name, expanded]) => withFlow(connectorRowOf(name, expanded, view), view, model).row)
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** Adds the topics that a connector really uses, and its figures. */
function withFlow(
  row: ConnectorRow,
  view: ClusterView,
  model: UsageModel,
): Pick<ConnectorPage, "row" | "lag" | "topics"> {
  const user = model.users.find(({ id }) => id === `connector ${row.name}`);
  if (user === undefined) return { row, lag: null, topics: [] };
  const { lag, rate } = model.flowOf(view, user);
  const used = row.type === "sink" ? user.reads : user.writes;
  const isSeen = (topic: string): boolean => view.topics.described.value?.topics.has(topic) === true;
  // A sink has no offsets before its first commit, but it cannot be behind in topics that never had a record.
  const hasNothingToRead =
    row.type === "sink" &&
    used.length > 0 &&
    used.every((topic) => view.topics.offsets?.wasEverWritten(topic) === false);
  return {
    // The settings are shown too, so a topic that they name is no secret.
    row: { ...row, rate, topics: used.filter((topic) => isSeen(topic) || row.topics.includes(topic)) },
    lag: hasNothingToRead ? { records: 0, ms: 0, bytes: null } : lag,
    topics: used.filter(isSeen).map((name) => ({ name, rate: view.topics.written.rate(name) })),
  };
}

export function connectorRowOf(name: string, { info, status }: Expanded, view?: ClusterView): ConnectorRow {
  const config = info?.config ?? {};
  const tasks = status?.tasks ?? [];
  const trace = status?.connector.trace ?? tasks.find(({ state }) => state === "FAILED")?.trace ?? null;
  const type = (status?.type ?? info?.type) === "sink" ? "sink" : "source";
  const topics = commaList(config.topics ?? config.topic);
  return {
    name,
    type,
    class: config["connector.class"] ?? "",
    state: (status?.connector.state ?? "UNASSIGNED") as ConnectorState,
    tasks: tasks.length,
    failedTasks: tasks.filter(({ state }) => state === "FAILED").length,
    topics,
    error: trace === null ? null : firstLine(trace),
    notice: noticeFault("it", shownNotices(status?.notices)),
    behind: type === "sink" ? (view?.groups.stateOf(groupOf(name, config))?.behind ?? null) : null,
    rate: null,
  };
}

const shownTrace = (trace: string | undefined): string | null => (trace == null ? null : withoutUrlSecrets(trace));

export const groupOf = (name: string, config: Readonly<Record<string, string>>): string =>
  config["consumer.override.group.id"] ?? `connect-${name}`;

/** The first line of an error of Java or Node.js, without the name of its class. If the error has causes, the innermost one is taken, because it says most. */
function firstLine(trace: string): string {
  const causes = trace.split("\n").filter((line) => line.startsWith("Caused by: "));
  const line = (causes.at(-1) ?? trace.split("\n")[0]!).replace(/^Caused by: /, "");
  return withoutUrlSecrets(line.replace(/^[\w.$]+(Exception|Error): /, "")).slice(0, 500);
}

export async function connectorPage(
  connect: ConnectClient,
  view: ClusterView,
  model: UsageModel,
  name: string,
): Promise<ConnectorPage> {
  const [status, info] = (await Promise.all([connect.status(name), connect.call("GET", pathOf(name))])) as [
    NonNullable<Expanded["status"]>,
    NonNullable<Expanded["info"]>,
  ];
  const row = connectorRowOf(name, { status, info }, view);
  const deadLetters = info.config["errors.deadletterqueue.topic.name"] ?? null;
  const [offsets, log] = await Promise.all([
    partOf(view.parts, () => offsetsOf(connect, name)),
    partOf(view.parts, () => logOf(connect, name)),
  ]);
  return {
    ...withFlow(row, view, model),
    notices: shownNotices(status.notices),
    owner: info.owner ?? null,
    tasks: status.tasks.map(({ id, state, trace, worker_id: worker }) => ({
      id,
      state: state as ConnectorState,
      worker,
      trace: shownTrace(trace),
    })),
    trace: shownTrace(status.connector.trace),
    config: Object.fromEntries(Object.entries(info.config).map(([key, value]) => [key, shownValue(key, value)])),
    offsets,
    group: row.type === "sink" ? groupOf(name, info.config) : null,
    deadLetters: await partOf(view.parts, () => lettersIn(view, deadLetters)),
    log,
    canChange: allowed,
  };
}

async function offsetsOf(connect: ConnectClient, name: string) {
  const { offsets } = (await connect.call("GET", `${pathOf(name)}/offsets`)) as {
    readonly offsets: readonly { readonly partition: object; readonly offset: object | null }[];
  };
  return offsets.map(({ offset, partition }) => ({
    partition: fieldsText(partition),
    offset: offset === null ? "" : fieldsText(offset),
  }));
}

const fieldsText = (fields: object): string =>
  Object.entries(fields)
    .map(([key, value]) => `${key}=${typeof value === "object" ? JSON.stringify(value) : value}`)
    .join(" ");

async function logOf(connect: ConnectClient, name: string) {
  try {
    const lines = (await connect.call("GET", `${pathOf(name)}/logs`)) as readonly {
      readonly time: string;
      readonly level: string;
      readonly message: string;
    }[];
    return lines.map(({ level, message, time }) => ({
      atMs: Date.parse(time),
      level,
      text: withoutUrlSecrets(message),
    }));
  } catch (error) {
    if (error instanceof ConnectCallError && error.status === 404)
      throw new ConsoleError(
        "NOT_SUPPORTED",
        "this Connect worker does not tell what it logs",
        "look into the worker's own log",
      );
    throw error;
  }
}

async function lettersIn(view: ClusterView, topic: string | null) {
  if (topic === null) return null as never;
  const [described] = await view.admin.describeTopics([topic], { timeoutMs: 5_000 });
  if (described!.error !== null) return { topic, count: 0 };
  const places = described!.partitions.map(({ partition }) => ({ topic, partition }));
  const [firsts, ends] = await Promise.all(
    (["earliest", "latest"] as const).map((spec) =>
      view.admin.findOffsets(places.map((place) => ({ ...place, spec }))),
    ),
  );
  return { topic, count: ends!.reduce((sum, { offset }, at) => sum + Math.max(0, offset - firsts![at]!.offset), 0) };
}

/** A hash of each connector's configuration. It shows that something has changed, but no passwords. */
export async function connectorDigests(connect: ConnectClient): Promise<Record<string, string>> {
  const all = (await connect.call("GET", "/connectors?expand=info")) as Readonly<Record<string, Expanded>>;
  return Object.fromEntries(
    Object.entries(all).map(([name, { info }]) => [
      name,
      createHash("sha256")
        .update(JSON.stringify(info?.config ?? {}))
        .digest("base64url")
        .slice(0, 16),
    ]),
  );
}
