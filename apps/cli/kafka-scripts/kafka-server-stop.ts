// `kafka-server-stop`: stops nodes on this machine. Each hands over its leadership first.

import { CliFailure } from "@blumfeld/terminal/failure";
import { Command } from "commander";
import { type NodeSelection, stopNodes } from "./stop-nodes.ts";

export function createKafkaServerStopCommand(): Command {
  return new Command("kafka-server-stop")
    .description("Stop the nodes on this machine.")
    .option("--process-role <role>", "only nodes with this role: broker or controller")
    .option("--node-id <id>", "only the node with this id")
    .action(async (selection: NodeSelection) => {
      if ((await stopNodes(selection)) === 0) throw new CliFailure("No kafka server to stop");
    });
}
