// `blum start --env`: starts a node as the container image apache/kafka would with the same variables.
import { devNull } from "node:os";
import { parseUuid } from "@blumfeld/core/base";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { configureNode, formatStorage, type StartOptions } from "blumfeld";
import { imageVariablesIn } from "./image-variables.ts";

/** The id that the image gives a cluster if CLUSTER_ID is not set, so that nodes agree on one. */
const imageClusterId = "5L6g3nShT-eMCtK--X86sw";

/** Returns the options with the variables' settings. Formats new data directories if the cluster's id is given. */
export function withImageVariables(io: CliIo, options: StartOptions): StartOptions {
  const { forJava, settings } = imageVariablesIn(io.environment);
  if (forJava.length > 0) io.error(`blum: there is no JVM, so these variables have no effect: ${forJava.join(", ")}\n`);
  // Variables that name the node's roles replace a properties file. An empty file turns the defaults of a single node
  // off.
  const isWhole = settings.has("process.roles") && options.propertiesFile === undefined;
  const given: StartOptions = {
    ...options,
    ...(isWhole ? { propertiesFile: devNull } : {}),
    properties: { ...options.properties, ...Object.fromEntries(settings) },
  };
  const id = io.environment.CLUSTER_ID || (isWhole ? imageClusterId : null);
  if (id === null || options.storage === "memory") return given;
  const clusterId = parseUuid(id);
  if (clusterId === null)
    throw new CliFailure(
      `CLUSTER_ID=${id} is not a Kafka uuid`,
      "generate one with `blum storage random-uuid`",
      exitCode.usage,
    );
  const found = formatStorage(configureNode(given).settings, { clusterId, ignoreFormatted: true }).clusterId;
  if (io.environment.CLUSTER_ID && found !== clusterId)
    throw new CliFailure(
      `CLUSTER_ID is ${id}, but the data belongs to the cluster ${found}`,
      "correct the variable, or choose an empty data directory",
    );
  return given;
}
