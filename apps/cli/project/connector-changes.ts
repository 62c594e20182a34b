// Finds the connectors and outbox relays of a project that differ from those of the Connect worker.
import { type ConnectClient, type ConnectorFile, pathOf } from "@blumfeld/connect/client";
import type { DesiredConnector } from "@blumfeld/operations/desired/desired-state";
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { outboxRelayConfig } from "@blumfeld/operations/outbox-relay";
import { CliFailure } from "@blumfeld/terminal/failure";
import { configErrors, storeConnector, storedConfig } from "../connect/connector-calls.ts";
import { readConnectorFile } from "../connect/connector-file.ts";
import { clientOf } from "../connect/worker-flags.ts";
import { orObstacle } from "./obstacle.ts";
import { type Planning, type Project, pathIn } from "./project.ts";

export async function connectorChanges({ flags, io, project }: Planning): Promise<PlannedChange[]> {
  if (project.connectors.size + project.outbox.size === 0) return [];
  const worker = await clientOf(io, flags);
  const changes: PlannedChange[] = [];
  for (const [name, wanted] of project.connectors) {
    const plan = () =>
      wanted === "absent"
        ? deletion(worker, "connector", name)
        : connectorChange(worker, "connector", connectorOf(project, name, wanted));
    changes.push(...(await orObstacle("connector", name, plan)));
  }
  for (const [name, url] of project.outbox) {
    const plan = () =>
      url === "absent" ? deletion(worker, "outbox", name) : connectorChange(worker, "outbox", relayOf(name, url));
    changes.push(...(await orObstacle("outbox", name, plan)));
  }
  return changes;
}

function connectorOf(project: Project, name: string, wanted: DesiredConnector): ConnectorFile {
  const connector =
    "file" in wanted
      ? readConnectorFile(pathIn(project, wanted.file))
      : { name: wanted.config.name ?? name, config: wanted.config };
  if (connector.name === name) return connector;
  throw new CliFailure(`its settings have the name ${connector.name}`, "use the same name in both places");
}

function relayOf(name: string, url: string): ConnectorFile {
  try {
    return { name, config: outboxRelayConfig(name, url) };
  } catch (error) {
    throw new CliFailure((error as Error).message);
  }
}

async function deletion(worker: ConnectClient, kind: string, name: string): Promise<PlannedChange[]> {
  if ((await storedConfig(worker, name)) === null) return [];
  const make = async (): Promise<void> => void (await worker.call("DELETE", pathOf(name)));
  return [{ action: "delete", kind, name, details: ["its offsets stay"], make }];
}

/** Empty if the worker has these settings already. Rejects if the worker would refuse them. */
export async function connectorChange(
  worker: ConnectClient,
  kind: string,
  connector: ConnectorFile,
): Promise<PlannedChange[]> {
  const { config, name } = connector;
  const stored = await storedConfig(worker, name);
  // Only the names are shown, because a value may be a password.
  const changed = Object.keys({ ...stored, ...config })
    .filter((setting) => setting !== "name" && stored?.[setting] !== config[setting])
    .map((setting) => (setting in config ? setting : `without ${setting}`));
  if (stored !== null && changed.length === 0) return [];
  const errors = await configErrors(worker, connector, "it", stored === null);
  if (errors.length > 0) throw new CliFailure(errors.join("\n"));
  const make = async (): Promise<void> => void (await storeConnector(worker, connector));
  return stored === null
    ? [{ action: "create", kind, name, details: [], make }]
    : [{ action: "change", kind, name, details: changed, make }];
}
