// `connect-internal-topics create`: creates the topics of Connect workers that may not create topics themselves.
import { connectServiceOf, createWorkerTopics } from "@blumfeld/connect";
import { createProcessLogger } from "@blumfeld/host/logging";
import { withVersion } from "@blumfeld/kafka-tools/base/kafka-tool";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";

export function createConnectInternalTopicsCommand(io: CliIo): Command {
  const command = withVersion(new Command("connect-internal-topics")).description(
    "Manage the topics in which Connect workers keep connectors, offsets and states.",
  );
  command
    .command("create")
    .description("Create those that are missing, and check the others.")
    .requiredOption("--worker-config <file>", "a worker's properties, which name the topics and the cluster")
    .action(async ({ workerConfig }: { readonly workerConfig: string }) => {
      const logger = createProcessLogger({ level: "warn", isTerminal: io.isTerminal });
      const sources = { propertiesFile: workerConfig, environment: io.environment };
      const topics = await createWorkerTopics(connectServiceOf([]), sources, logger);
      io.out(`The topics ${topics.join(", ")} are ready.\n`);
    });
  return command;
}
