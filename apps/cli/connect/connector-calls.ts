// Reads, validates and stores a connector's settings, for `blum connector` and `blum apply`.

import { ConnectCallError, type ConnectClient, type ConnectorFile, pathOf } from "@blumfeld/connect/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { CliFailure } from "@blumfeld/terminal/failure";

interface Validation {
  readonly configs: readonly { readonly value: { readonly name: string; readonly errors: readonly string[] } }[];
}

/** Null if there is no such connector. */
export async function storedConfig(client: ConnectClient, name: string): Promise<ConnectorFile["config"] | null> {
  try {
    return (await client.call("GET", `${pathOf(name)}/config`)) as ConnectorFile["config"];
  } catch (error) {
    if (error instanceof ConnectCallError && error.status === 404) return null;
    throw error;
  }
}

/**
 * `origin` says in a message where the settings come from. With `plannedTasks`, our worker also checks that the user may
 * store them after other changes have added so many tasks.
 */
export async function configErrors(
  client: ConnectClient,
  { config, name }: ConnectorFile,
  origin: string,
  plannedTasks?: number,
) {
  const kind = config["connector.class"] ?? "";
  if (kind === "") throw new CliFailure(`${origin} names no connector.class`, "`blum connector plugins` lists all");
  const query = plannedTasks === undefined ? "" : `?plannedTasks=${plannedTasks}`;
  const path = `/connector-plugins/${encodeURIComponent(kind)}/config/validate${query}`;
  const { configs } = (await client.call("PUT", path, { ...config, name })) as Validation;
  return [...new Set(configs.flatMap(({ value }) => value.errors))];
}

/** Creates or changes the connector. Resolves with whether it is new. */
export async function storeConnector(client: ConnectClient, connector: ConnectorFile): Promise<boolean> {
  const isNew = (await storedConfig(client, connector.name)) === null;
  if (isNew) await client.call("POST", "/connectors", connector);
  else await client.call("PUT", `${pathOf(connector.name)}/config`, connector.config);
  return isNew;
}

const pollMs = 250;
const pollsMax = 240;

export async function untilStopped(connector: string, isStopped: () => Promise<boolean>): Promise<void> {
  for (let poll = 0; poll < pollsMax; poll++) {
    if (await isStopped()) return;
    await sleep(systemTimers, pollMs);
  }
  throw new CliFailure(`${connector} has not stopped within ${(pollsMax * pollMs) / 1000} s`, "run this again");
}

/** A task that still runs would make its slot, topics and tables again. */
export async function stopConnector(worker: ConnectClient, connector: string): Promise<void> {
  await worker.call("PUT", `${pathOf(connector)}/stop`);
  await untilStopped(connector, async () => {
    try {
      const { state } = (await worker.call("GET", `${pathOf(connector)}/tasks/0/status`)) as { state: string };
      return state === "FAILED" || state === "UNASSIGNED";
    } catch (error) {
      if (error instanceof ConnectCallError && error.status === 404) return true;
      throw error;
    }
  });
}
