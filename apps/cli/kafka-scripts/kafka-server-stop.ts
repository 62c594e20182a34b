// `kafka-server-stop`: stops nodes on this machine. Each hands over its leadership first.

import { CliFailure } from "@blumfeld/terminal/failure";
import { Command } from "commander";
import { type LocalServer, localServers, propertiesOf } from "./local-servers.ts";

interface StopFlags {
  readonly processRole?: string;
  readonly nodeId?: string;
}

export function createKafkaServerStopCommand(): Command {
  return new Command("kafka-server-stop")
    .description("Stop the nodes on this machine.")
    .option("--process-role <role>", "only nodes with this role: broker or controller")
    .option("--node-id <id>", "only the node with this id")
    .action((flags: StopFlags) => {
      const chosen = localServers().filter((server) => matches(server, flags));
      if (chosen.length === 0) throw new CliFailure("No kafka server to stop");
      for (const { pid } of chosen) process.kill(pid, "SIGTERM");
    });
}

/** Whether the options select this node. If both a node id and a role are given, the node id decides and the role is ignored, as in Kafka's script. */
function matches(server: LocalServer, { nodeId, processRole }: StopFlags): boolean {
  if (nodeId === undefined && processRole === undefined) return true;
  const properties = propertiesOf(server);
  if (nodeId !== undefined) return properties["node.id"] === nodeId;
  return (properties["process.roles"] ?? "").split(/\s*,\s*/).includes(processRole!);
}
