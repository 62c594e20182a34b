// A worker shows the offsets of a source only while it exists, so commands create a stopped one for a moment. It has a
// mark, because a killed command leaves it behind, and it must then not pass for a source that has filled the tables.
import { type ConnectClient, pathOf } from "@blumfeld/connect/client";
import type { PlannedConnector } from "./database-connectors.ts";

export const standInMark = "lake.stand-in";

export interface ConnectorInfo extends PlannedConnector {
  readonly tasks: readonly unknown[];
}

export async function createStandIn(worker: ConnectClient, name: string, config: object): Promise<void> {
  const marked = { ...config, [standInMark]: "true" };
  await worker.call("POST", "/connectors", { name, config: marked, initial_state: "STOPPED" });
}

/** Resolves with whether it was one. A stand-in that somebody has resumed has tasks, and is a real source. */
export async function deleteIfStandIn(worker: ConnectClient, { config, name, tasks }: ConnectorInfo): Promise<boolean> {
  if (config[standInMark] === undefined || tasks.length > 0) return false;
  await worker.call("DELETE", pathOf(name));
  return true;
}
