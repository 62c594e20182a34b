// `kafka-cluster`: shows the cluster's id and endpoints, and unregisters nodes that will not return.

import { parseWhole } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type KafkaToolFlags, padded, withBootstrap, withController, withOlderName } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import { printApiVersions } from "./kafka-broker-api-versions.ts";

export function createKafkaClusterCommand(io: CliIo): Command {
  const tool = new Command("kafka-cluster").description("The Kafka cluster tool.");
  withAddresses(tool.command("cluster-id").description("Get information about the ID of a cluster.")).action(
    async (flags: KafkaToolFlags) => {
      const { clusterId } = await withAdmin(io, flags, (admin) => admin.describeCluster());
      io.out(`Cluster ID: ${clusterId}\n`);
    },
  );
  withAddresses(tool.command("unregister").description("Unregister a broker."))
    .requiredOption("-i, --id <id>", "the broker's id")
    .action(async (flags: KafkaToolFlags & { readonly id: string }) => {
      const id = parseWhole("--id", flags.id, 0);
      await withAdmin(io, flags, (admin) => admin.unregisterBroker(id));
      io.out(`Broker ${id} is no longer registered.\n`);
    });
  withAddresses(tool.command("unregister-controller").description("Unregister a controller."))
    .requiredOption("-i, --id <id>", "the controller's id")
    .action(async (flags: KafkaToolFlags & { readonly id: string }) => {
      const id = parseWhole("--id", flags.id, 0);
      await withAdmin(io, flags, (admin) => admin.unregisterController(id));
      io.out(`Controller ${id} is no longer registered.\n`);
    });
  withAddresses(tool.command("api-versions").description("List the API versions of each node.")).action(
    (flags: KafkaToolFlags) => printApiVersions(io, flags),
  );
  withAddresses(tool.command("list-endpoints").description("List endpoints."))
    .option("--include-fenced-brokers", "include fenced brokers")
    .action((flags: KafkaToolFlags & { readonly includeFencedBrokers?: boolean }) => endpoints(io, flags));
  return tool;
}

/** Adds the options for the connection. Only this tool also has one-letter names for these options. */
function withAddresses(command: Command): Command {
  withController(withBootstrap(command));
  const letters = { "--bootstrap-server": "-b", "--bootstrap-controller": "-C", "--command-config": "-c" };
  for (const [name, letter] of Object.entries(letters))
    command.options.find(({ long }) => long === name)!.short = letter;
  return withOlderName(command, "--command-config", "--config");
}

async function endpoints(
  io: CliIo,
  flags: KafkaToolFlags & { readonly includeFencedBrokers?: boolean },
): Promise<void> {
  const includeFencedBrokers = flags.includeFencedBrokers === true;
  const { nodes } = await withAdmin(io, flags, (admin) => admin.describeCluster({ includeFencedBrokers }));
  const endpointType = (flags.bootstrapController ?? "") === "" ? "broker" : "controller";
  const widths = [10, Math.max(4, ...nodes.map(({ host }) => host.length)), 10, 10, 10, 15];
  const rows = nodes.map(({ host, isFenced, nodeId, port, rack }) => {
    return [nodeId, host, port, rack ?? "null", isFenced === true ? "fenced" : "unfenced", endpointType];
  });
  for (const row of [["ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE"], ...rows])
    io.out(`${padded(row, widths)}\n`);
}
