// All of Kafka's tools by name: those of apps/kafka-tools, and the scripts that set up, start and stop this
// installation's servers. A tool's module is loaded only when the tool is called.
import { clientTools } from "@blumfeld/kafka-tools";
import type { CommandRow } from "@blumfeld/terminal/command-row";
import type { CliIo } from "@blumfeld/terminal/io";

export const kafkaToolTable: readonly CommandRow[] = [
  ...clientTools,
  {
    name: "kafka-server-start",
    summary: "start a node from a server.properties file",
    load: async (io) => (await import("./kafka-server-start.ts")).createKafkaServerStartCommand(io),
  },
  {
    name: "kafka-server-stop",
    summary: "stop the nodes on this machine",
    load: async () => (await import("./kafka-server-stop.ts")).createKafkaServerStopCommand(),
  },
  {
    name: "connect-distributed",
    summary: "start a Connect worker that shares its work with others",
    load: async (io) => (await import("./connect-workers.ts")).createConnectDistributedCommand(io),
  },
  {
    name: "connect-standalone",
    summary: "start a standalone Connect worker, with connectors from files",
    load: async (io) => (await import("./connect-workers.ts")).createConnectStandaloneCommand(io),
  },
  {
    name: "connect-internal-topics",
    summary: "create the topics of Connect workers that may not create them",
    load: async (io) => (await import("./connect-internal-topics.ts")).createConnectInternalTopicsCommand(io),
  },
  {
    name: "connect-mirror-maker",
    summary: "mirror topics between several clusters, with an mm2.properties",
    load: async (io) => (await import("./connect-mirror-maker.ts")).createConnectMirrorMakerCommand(io),
  },
  {
    name: "ksql-server-start",
    summary: "start a ksqlDB server from a ksql-server.properties file",
    load: async (io) => (await import("./ksql-server-start.ts")).createKsqlServerStartCommand(io),
  },
  {
    name: "ksql-migrations",
    summary: "the same as `blum ksql migrations`",
    load: async (io) => (await import("../ksql/migrations-command.ts")).createMigrationsCommand(io),
  },
  ...["ksql-test-runner", "run-ksql-test"].map((name) => ({
    name,
    summary: "the same as `blum ksql test`",
    load: async (io: CliIo) => (await import("../ksql/test-command.ts")).createTestCommand(io),
  })),
  {
    name: "kafka-storage",
    summary: "format and inspect data directories; generate a random id",
    load: async (io) => (await import("../commands/storage.ts")).createStorageCommand(io),
  },
];

/** Kafka's tools that would have no use with Blumfeld, and what to use instead. */
export const toolsWithoutCounterpart: ReadonlyMap<string, string> = new Map([
  [
    "kafka-jmx",
    "Blumfeld has no JMX: `blum start --metrics HOST:PORT` serves the same metrics under the names of the JMX exporter",
  ],
  ["kafka-run-class", "Java classes cannot run here: each of Kafka's tools is a command, such as `blum kafka-topics`"],
]);
