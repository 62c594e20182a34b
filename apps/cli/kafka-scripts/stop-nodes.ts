// Both ends of `kafka-server-stop`: which nodes it means, and how the request reaches them on each system.
import { StopPipes } from "@blumfeld/host/process";
import { raiseStopSignal } from "@blumfeld/host/stop-signals";
import { processRulesOf } from "@blumfeld/host/system";
import type { CliIo } from "@blumfeld/terminal/io";
import { supervisedVariable } from "../base/supervised.ts";
import { type LocalServer, localServers, propertiesOf } from "./local-servers.ts";

export type NodeSelection = {
  readonly processRole?: string;
  readonly nodeId?: string;
};

/** Null where `ps` and SIGTERM do the job. */
const systemPipes = (): StopPipes | null =>
  processRulesOf().canSendSignals ? null : new StopPipes("\\\\.\\pipe\\blumfeld-node");

/** Asks the selected nodes of this machine to stop, and returns how many they are. */
export async function stopNodes(selection: NodeSelection, pipes = systemPipes()): Promise<number> {
  if (pipes !== null) return pipes.ask(String(new URLSearchParams(selection)));
  const chosen = localServers().filter((server) => matches(server, selection));
  for (const { pid } of chosen) process.kill(pid, "SIGTERM");
  return chosen.length;
}

/** Lets `stopNodes` reach this process. A supervised node is left to its supervisor. */
export async function listenForStop(io: CliIo, propertiesFile: string | null, pipes = systemPipes()): Promise<void> {
  if (pipes === null || io.environment[supervisedVariable] === "1") return;
  const isMeant = (request: string): boolean =>
    matches({ pid: process.pid, propertiesFile }, Object.fromEntries(new URLSearchParams(request)));
  await pipes.listen(isMeant, raiseStopSignal).catch((error: Error) => {
    io.error(`blum: kafka-server-stop will not find this node, so stop it with Ctrl+C: ${error.message}\n`);
  });
}

/** If both a node id and a role are given, the node id decides and the role is ignored, as in Kafka's script. */
function matches(server: LocalServer, { nodeId, processRole }: NodeSelection): boolean {
  if (nodeId === undefined && processRole === undefined) return true;
  const properties = propertiesOf(server);
  if (nodeId !== undefined) return properties["node.id"] === nodeId;
  return (properties["process.roles"] ?? "").split(/\s*,\s*/).includes(processRole!);
}
