// Finds the connectors and outbox relays of a project that differ from those of the Connect worker.

import {
  ConnectCallError,
  type ConnectClient,
  type ConnectorFile,
  pathOf,
  type ShownStatus,
} from "@blumfeld/connect/client";
import { sideBySide } from "@blumfeld/core/base";
import { projectSetting } from "@blumfeld/core/model";
import { hintWord } from "@blumfeld/host/system";
import { besideOthers } from "@blumfeld/operations/desired/change-batches";
import type { DesiredConnector } from "@blumfeld/operations/desired/desired-state";
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { outboxRelayConfig } from "@blumfeld/operations/outbox-relay";
import { withFullClasses } from "@blumfeld/operations/plugin-classes";
import { CliFailure } from "@blumfeld/terminal/failure";
import { configErrors, storeConnector, storedConfig } from "../connect/connector-calls.ts";
import { readConnectorFile } from "../connect/connector-file.ts";
import { despiteRebalances } from "../connect/despite-rebalances.ts";
import { clientOf } from "../connect/worker-flags.ts";
import { orObstacle } from "./obstacle.ts";
import { type Planning, type Project, pathIn } from "./project.ts";
import { type Draft, type PlannedTasks, planWithBudget } from "./task-budget.ts";

const taskCountOf = (config: ConnectorFile["config"] | null): number =>
  config === null ? 0 : Math.max(1, Number(config["tasks.max"]) || 1);

export async function connectorChanges(
  { flags, io, project }: Planning,
  tasks: PlannedTasks,
): Promise<PlannedChange[]> {
  if (project.connectors.size + project.outbox.size === 0) return [];
  const worker = await clientOf(io, flags);
  const entries = [
    ...Array.from(project.connectors, ([name, wanted]) => ({ kind: "connector", name, wanted })),
    ...Array.from(project.outbox, ([name, wanted]) => ({ kind: "outbox", name, wanted })),
  ];
  const deletions = await sideBySide(
    entries.filter(({ wanted }) => wanted === "absent"),
    ({ kind, name }) => orObstacle(kind, name, () => deletion(worker, kind, name, tasks)),
  );
  const relays = new Map<string, string>();
  const others = entries
    .filter(({ wanted }) => wanted !== "absent")
    .map(({ kind, name, wanted }) => {
      const read = () =>
        typeof wanted === "string" ? onlyRelayOf(name, wanted, relays) : connectorOf(project, name, wanted);
      return { kind, name, draft: async () => connectorDraft(worker, kind, ofProject(read(), project)) };
    });
  return [...deletions.flat(), ...(await planWithBudget(others, tasks))];
}

/** By this setting, a later plan finds the connectors that the project no longer declares. */
const ofProject = (connector: ConnectorFile, { name }: Project): ConnectorFile => ({
  ...connector,
  config: { ...connector.config, [projectSetting]: name },
});

function connectorOf(project: Project, name: string, wanted: DesiredConnector): ConnectorFile {
  const connector =
    "file" in wanted
      ? readConnectorFile(pathIn(project, wanted.file))
      : { name: wanted.config.name ?? name, config: wanted.config };
  if (connector.name === name) return connector;
  throw new CliFailure(`its settings have the name ${connector.name}`, "use the same name in both places");
}

/** `relays` has the names of the earlier relays by their databases. The worker knows only those that have run. */
export function onlyRelayOf(name: string, url: string, relays: Map<string, string>): ConnectorFile {
  const relay = relayOf(name, url);
  const { "database.dbname": database, "database.hostname": host, "database.port": port } = relay.config;
  const address = `${host!.toLowerCase().replace(/^(127\.0\.0\.1|::1)$/, "localhost")}:${port}/${database}`;
  const other = relays.get(address);
  if (other !== undefined)
    throw new CliFailure(
      `${other} is the relay of ${address} already, and sends the events of all topics`,
      "remove one of them",
    );
  relays.set(address, name);
  return relay;
}

function relayOf(name: string, url: string): ConnectorFile {
  try {
    return { name, config: outboxRelayConfig(name, url) };
  } catch (error) {
    throw new CliFailure((error as Error).message);
  }
}

async function deletion(
  worker: ConnectClient,
  kind: string,
  name: string,
  tasks: PlannedTasks,
): Promise<PlannedChange[]> {
  const stored = await storedConfig(worker, name);
  if (stored === null) return [];
  await worker.call("GET", `${pathOf(name)}?checkDelete=true`);
  tasks.count -= taskCountOf(stored);
  const make = (): Promise<void> => despiteRebalances(() => worker.call("DELETE", pathOf(name)));
  return [{ action: "delete", kind, name, details: ["its offsets stay"], ...besideOthers(make) }];
}

/** Empty unless the connector or one of its tasks has failed. */
async function failureOf(worker: ConnectClient, kind: string, name: string): Promise<PlannedChange[]> {
  const status = (await worker.call("GET", `${pathOf(name)}/status`).catch((error: unknown) => {
    // A connector that was stored a moment ago has no status yet.
    if (error instanceof ConnectCallError && error.status === 404) return null;
    throw error;
  })) as ShownStatus | null;
  const failed = status && [status.connector, ...status.tasks].find(({ state }) => state === "FAILED");
  if (!failed) return [];
  const cause = failed.trace ? ` (${failed.trace.split("\n")[0]})` : "";
  const failures = [`it has failed${cause}; see \`blum connector status ${hintWord(name)}\``];
  return [
    {
      action: "change",
      kind,
      name,
      details: [],
      isUnchanged: true,
      failures,
      ...besideOthers(() => Promise.resolve()),
    },
  ];
}

/** Its plan is empty if the worker runs these settings already. */
export async function connectorDraft(worker: ConnectClient, kind: string, connector: ConnectorFile): Promise<Draft> {
  const { config, name } = connector;
  const stored = await storedConfig(worker, name);
  // Where `blum` chooses the classes, the short names that an earlier release has stored are the same classes.
  const comparable = (settings: ConnectorFile["config"]) =>
    kind === "connector" ? settings : withFullClasses(settings);
  const before = comparable(stored ?? {});
  const after = comparable(config);
  // Only the names are shown, because a value may be a password.
  const changed = Object.keys({ ...stored, ...config })
    .filter((setting) => setting !== "name" && setting !== projectSetting && before[setting] !== after[setting])
    .map((setting) => (setting in config ? setting : `without ${setting}`));
  if (stored !== null && changed.length === 0) return { addedTasks: 0, plan: () => failureOf(worker, kind, name) };
  const addedTasks = taskCountOf(config) - taskCountOf(stored);
  const plan = async (taskCount: number): Promise<PlannedChange[]> => {
    const errors = await configErrors(worker, connector, "it", taskCount);
    if (errors.length > 0) throw new CliFailure(errors.join("\n"));
    // The connectors that give up tasks come first, because the others may need that room in the budget.
    const sent = besideOthers(() => despiteRebalances(() => storeConnector(worker, connector)), addedTasks < 0 ? 0 : 1);
    return stored === null
      ? [{ action: "create", kind, name, details: [], ...sent }]
      : [{ action: "change", kind, name, details: changed, ...sent }];
  };
  return { addedTasks, plan };
}
