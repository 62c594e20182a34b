// `blum start --env`: starts a node as the container images of Apache Kafka and Confluent would with the same variables.

import { accessSync, constants, existsSync, statSync } from "node:fs";
import { devNull } from "node:os";
import { parseUuid } from "@blumfeld/core/base";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { configureNode, formatStorage, type StartOptions } from "blumfeld";
import { formatPlanIn } from "./image-format.ts";
import { addOwnController, deriveListeners, removeZooKeeper } from "./image-listeners.ts";
import { readJaasFile, readKeyStores } from "./image-secrets.ts";
import { imageVariablesIn, topicsIn } from "./image-variables.ts";

/** The id that the image gives a cluster if CLUSTER_ID is not set, so that nodes agree on one. */
const imageClusterId = "5L6g3nShT-eMCtK--X86sw";

/** Of Confluent's own settings, a node follows only those that lead it to a Schema Registry. */
const ofConfluentServer = /^(CONFLUENT_|KAFKA_CONFLUENT_(?!SCHEMA_REGISTRY_|BASIC_AUTH_))/;

/** Returns the options with the variables' settings. Formats new data directories if the cluster's id is given. */
export function withImageVariables(io: CliIo, options: StartOptions): StartOptions {
  const settings = settingsOf(io, options);
  // Variables that name the node's roles replace a properties file. An empty file turns the defaults of a single node
  // off.
  const isWhole = settings.has("process.roles") && options.propertiesFile === undefined;
  const given: StartOptions = {
    ...options,
    ...(isWhole ? { propertiesFile: devNull } : {}),
    topics: [...(options.topics ?? []), ...topicsIn(io.environment)],
    properties: { ...options.properties, ...Object.fromEntries(settings) },
  };
  if (options.storage === "memory") return given;
  // The address of --listen says nothing about the directories, and what it advertises is not known yet.
  const { settings: ofNode } = configureNode({ ...given, host: undefined, port: undefined });
  checkOwners(ofNode.shape.logDirectories);
  // Nodes that name their voters must agree on the id, also if their roles are in a file.
  const id = io.environment.CLUSTER_ID || (isWhole || settings.has("controller.quorum.voters") ? imageClusterId : null);
  if (id === null) return given;
  const clusterId = parseUuid(id);
  if (clusterId === null)
    throw new CliFailure(
      `CLUSTER_ID=${id} is not a Kafka uuid`,
      "generate one with `blum storage random-uuid`",
      exitCode.usage,
    );
  const found = formatStorage(ofNode, {
    ...formatPlanIn(io.environment, ofNode),
    clusterId,
    ignoreFormatted: true,
  }).clusterId;
  if (io.environment.CLUSTER_ID && found !== clusterId)
    throw new CliFailure(
      `CLUSTER_ID is ${id}, but the data belongs to the cluster ${found}`,
      "correct the variable, or choose an empty data directory",
    );
  return given;
}

function settingsOf({ environment, error }: CliIo, options: StartOptions): ReadonlyMap<string, string> {
  const { forJava, settings: named } = imageVariablesIn(environment);
  if (forJava.length > 0) error(`blum: there is no JVM, so these variables have no effect: ${forJava.join(", ")}\n`);
  const ofConfluent = Object.keys(environment).filter((name) => ofConfluentServer.test(name));
  if (ofConfluent.length > 0)
    error(`blum: these variables of Confluent Server have no effect: ${ofConfluent.join(", ")}\n`);
  const settings = new Map(named);
  const warning = removeZooKeeper(settings);
  if (warning !== null) error(`blum: ${warning}\n`);
  const hasFile = options.propertiesFile !== undefined;
  if (!hasFile && options.port === undefined && options.properties?.listeners === undefined) deriveListeners(settings);
  if (!hasFile && !settings.has("process.roles")) addOwnController(settings);
  readKeyStores(settings);
  readJaasFile(settings, environment.KAFKA_OPTS ?? "");
  return settings;
}

/** A volume that another image has filled belongs to that image's user. */
function checkOwners(directories: readonly string[]): void {
  for (const path of directories.filter((each) => existsSync(each))) {
    const own = existsSync(`${path}/meta.properties`) ? `${path}/meta.properties` : path;
    try {
      accessSync(own, constants.W_OK);
    } catch (error) {
      const { uid } = statSync(own);
      if ((error as NodeJS.ErrnoException).code !== "EACCES" || uid === process.getuid?.()) continue;
      const asOwner = uid === 0 ? "" : `run the container with user: "${uid}", or `;
      throw new CliFailure(
        `${path} belongs to the user ${uid}, and this process runs as ${process.getuid?.()}`,
        `${asOwner}change the owner: chown -R ${process.getuid?.()} ${path}`,
      );
    }
  }
}
