// Routes that show connectors and tasks. Every worker answers them itself.

import { HttpError } from "@blumfeld/service";
import { type ShownNotice, withTexts } from "@blumfeld/service/notices";
import { existing } from "../herder/changes.ts";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import { connectorItem, taskItem } from "../herder/work.ts";
import type { Worker } from "../service/worker.ts";
import { runningConfigOf } from "../settings/source-default.ts";
import type { Status } from "../topics/status-records.ts";
import { jsonAnswer } from "./exact-json.ts";
import { noticesOf, withRepair } from "./notices.ts";
import { type Declare, isVisible, type RestParts, type RestRequest, viewerFor } from "./route.ts";
import { type Shown, shownTo } from "./shown-secrets.ts";
import { type Viewer, viewerOf } from "./viewer.ts";

export function declareReading(declare: Declare, parts: RestParts): void {
  const { worker } = parts;
  const named = (params: Readonly<Record<string, string>>): ConnectorEntry =>
    existing(worker.config, params.connector!);
  declare("GET", "/connectors", "reading", async ({ query, user }) => {
    const rights = await parts.rights.of(user, 0);
    const visible = [...worker.config.connectors.values()].filter(({ name }) => isVisible(parts, rights, name));
    const expansions = query.getAll("expand");
    if (expansions.length === 0) return visible.map(({ name }) => name);
    const hasStatus = expansions.includes("status");
    const viewer = await viewerOf(parts, user, rights, hasStatus ? visible : []);
    // For a moment, a new connector has no status yet. As in Java's worker, the list leaves it out until it has one.
    const shown = visible.filter(({ name }) => !hasStatus || worker.statuses.of(connectorItem(name)) !== null);
    return Object.fromEntries(
      shown.map((entry) => [
        entry.name,
        {
          ...(hasStatus ? { status: statusOf(parts, entry.name, viewer) } : {}),
          ...(expansions.includes("info") ? { info: infoOf(parts, entry, viewer) } : {}),
          // Java's worker ignores this expansion.
          ...(expansions.includes("topics") && parts.topicTracking.isOn
            ? { topics: worker.statuses.topicsOf(entry.name) }
            : {}),
        },
      ]),
    );
  });
  /** Declares a route below a connector for the users who may describe it. */
  const show = (path: string, handle: (params: RestRequest["params"], viewer: Viewer) => unknown): void =>
    declare("GET", `/connectors/:connector${path}`, "describe", async ({ params, user }) =>
      handle(params, await viewerFor(parts, user, params.connector!)),
    );
  const shown = ({ connector }: RestRequest["params"], viewer: Viewer): Shown =>
    shownTo(viewer, parts.plugins, worker.config.connectors.get(connector!));
  show("", (params, viewer) => infoOf(parts, named(params), viewer));
  show("/config", (params, viewer) => shown(params, viewer).config(named(params).config));
  show("/tasks", (params, viewer) => {
    const { name, taskConfigs } = named(params);
    return taskConfigs
      .map(shown(params, viewer).config)
      .map((config, task) => ({ id: { connector: name, task }, config }));
  });
  show("/status", (params, viewer) => statusOf(parts, params.connector!, viewer));
  show("/tasks/:task/status", (params, viewer) => {
    const id = { connector: params.connector!, task: taskNumber(params.task!) };
    const status = worker.statuses.of(taskItem(id));
    if (status === null) throw new HttpError(404, `No status found for task ${id.connector}-${id.task}`);
    return {
      ...taskStatus(id.task, status, shown(params, viewer)),
      ...noticesField(parts, id.connector, viewer, [id.task]),
    };
  });
  show("/topics", (params) => {
    if (!parts.topicTracking.isOn)
      throw new HttpError(403, "Topic tracking is off: set topic.tracking.enable=true in the worker's properties");
    return { [params.connector!]: { topics: worker.statuses.topicsOf(params.connector!) } };
  });
  show("/logs", (params, viewer) => {
    const { text } = shown(params, viewer);
    return parts.logs.of(params.connector!).map((line) => ({ ...line, message: text(line.message) }));
  });
  show("/offsets", async (params, viewer) => {
    const entry = named(params);
    const { config, name, owner } = entry;
    if (typeOf(parts.plugins, config) !== "sink" && !viewer.seesRecordsOf(entry)) {
      const nextStep =
        "the offsets of a source may have values of its records, so they need that, and read on its topics";
      throw parts.rights.refusal(viewer.rights, { operation: "write", type: "connector", name }, nextStep);
    }
    // A running source's offsets are outdated at once anyway. Users and `blum lake add` act on those of a stopped one.
    const part = entry.target === "STOPPED" ? "shared" : "recent";
    return jsonAnswer({ offsets: await worker.runtime.offsets(name, runningConfigOf(entry), owner, part) });
  });
}

export function taskNumber(text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new HttpError(404, "HTTP 404 Not Found");
}

/**
 * Returns what the REST API shows of a connector, also in answers to requests that create or change one. A new connector has no tasks in the answer, because
 * they are created later.
 */
export function infoOf({ plugins }: RestParts, entry: ConnectorEntry, viewer: Viewer) {
  const { config, name, owner, taskConfigs } = entry;
  const tasks = taskConfigs.map((_, task) => ({ connector: name, task }));
  const shown = shownTo(viewer, plugins, entry).config(config);
  return { name, config: shown, tasks, type: typeOf(plugins, config), ...(owner && { owner: `User:${owner.name}` }) };
}

const typeOf = (plugins: RestParts["plugins"], config: ConnectorEntry["config"]): string =>
  plugins.connector(config["connector.class"] ?? "")?.type ?? "unknown";

export interface ShownStatus {
  readonly name: string;
  readonly connector: ReturnType<typeof partStatus>;
  readonly tasks: readonly ReturnType<typeof taskStatus>[];
  readonly type: string;
  readonly notices?: readonly ShownNotice[];
}

export function statusOf(parts: RestParts, name: string, viewer: Viewer): ShownStatus {
  const { plugins, worker } = parts;
  const status = worker.statuses.of(connectorItem(name));
  const entry = worker.config.connectors.get(name);
  if (status === null || entry === undefined) throw new HttpError(404, `No status found for connector ${name}`);
  const tasks = worker.statuses.tasksOf(name).filter((task) => task < entry.taskConfigs.length);
  const shown = shownTo(viewer, plugins, entry);
  return {
    name,
    connector: partStatus(status, shown),
    tasks: tasks.map((task) => taskStatus(task, worker.statuses.of(taskItem({ connector: name, task }))!, shown)),
    type: typeOf(plugins, entry.config),
    ...noticesField(parts, name, viewer),
  };
}

/** Without notices, a status is exactly that of Java's worker. */
function noticesField(parts: RestParts, name: string, viewer: Viewer, tasks?: readonly number[]) {
  const { config, statuses } = parts.worker;
  const notices = noticesOf(parts.worker, name, tasks);
  if (notices.length === 0) return {};
  const { text } = shownTo(viewer, parts.plugins, config.connectors.get(name));
  const visible = [...config.connectors.values()].filter((entry) => isVisible(parts, viewer.rights, entry.name));
  const topicsOf = (connector: string) => statuses.topicsOf(connector);
  return { notices: notices.map((notice) => withRepair(withTexts(notice, text), visible, topicsOf)) };
}

const partStatus = ({ state, trace, version, workerId }: Status, shown: Shown) => ({
  state,
  worker_id: workerId,
  version,
  ...(trace === null ? {} : { trace: shown.text(trace) }),
});

const taskStatus = (id: number, status: Status, shown: Shown) => ({ id, ...partStatus(status, shown) });

/** Throws an error with status 404 if the worker knows no connector of this name. */
export function checkExists(worker: Worker, name: string): void {
  if (!worker.config.connectors.has(name)) throw new HttpError(404, `Unknown connector: ${name}`);
}
