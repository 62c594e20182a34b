// `blum start --env`: starts a node as the container images of Apache Kafka and Confluent would with the same variables.

import { existsSync } from "node:fs";
import { devNull } from "node:os";
import { type BrokerSettings, typeOfBrokerSetting } from "@blumfeld/core/model/settings";
import { systemRandom } from "@blumfeld/host/process";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { configureNode, firstAccessRecords, formatStorage, type StartOptions } from "blumfeld";
import { clusterIdOf } from "../cluster/cluster-id.ts";
import { bitnamiNodeIn } from "./image-bitnami.ts";
import { defaultPassword, type Login } from "./image-bitnami-logins.ts";
import { formatPlanIn } from "./image-format.ts";
import {
  addOwnController,
  deriveListeners,
  refuseFirstOfSeveral,
  removeZooKeeper,
  secureProtocol,
} from "./image-listeners.ts";
import { ownSettingsOf } from "./image-own-settings.ts";
import { readJaasFile, readKeyStores } from "./image-secrets.ts";
import { imageVariablesIn, setDefault, topicsIn } from "./image-variables.ts";
import { checkOwners, refuseNestedData } from "./image-volumes.ts";

/** The id that the image gives a cluster if CLUSTER_ID is not set, so that nodes agree on one. */
const imageClusterId = "5L6g3nShT-eMCtK--X86sw";

/** Of Confluent's own settings, a node follows only those that lead it to a Schema Registry. */
const ofConfluentServer = /^(CONFLUENT_|KAFKA_CONFLUENT_(?!SCHEMA_REGISTRY_|BASIC_AUTH_))/;

/** The authorizers of the ZooKeeper era judge ACLs as today's does. */
const formerAuthorizer = /^kafka\.security\.(authorizer\.AclAuthorizer|auth\.SimpleAclAuthorizer)$/;
/** The settings of Confluent Server, and those of the authorizer, which the node's own list does not have. */
const knownElsewhere = /^(confluent\.|super\.users$|allow\.everyone\.if\.no\.acl\.found$)/;
/** Old properties files still have these, which never protected a listener. */
const ofZooKeeperEra = /^(zookeeper|password\.encoder)\./;
const isOff = /^(|false|PLAINTEXT)$/i;
const aboutLogins = /(^|\.)(users?|passwords?)$/;
const aboutRights = /(^|\.)(acls?|authoriz\w*|authoris\w*)(\.|$)/;
const aboutSecurity = /(^|\.)(sasl|ssl|tls|jaas|acls?|auth\w*|users?|passwords?|security)(\.|$)/;

/** Returns the options with the variables' settings. Formats new data directories if the cluster's id is given. */
export function withImageVariables(original: CliIo, options: StartOptions): StartOptions {
  checkPublishedPorts(original.environment);
  const { hasDefaultPassword, io, logins, settings } = imageNodeIn(original, options);
  // Variables that name the node's roles replace a properties file. An empty file turns the defaults of a single node
  // off.
  const isWhole = settings.has("process.roles") && options.propertiesFile === undefined;
  const declaredUsers = logins.flatMap(scramUsersOf);
  const given: StartOptions = {
    ...options,
    ...(isWhole ? { propertiesFile: devNull } : {}),
    declaredUsers,
    topics: [...(options.topics ?? []), ...topicsIn(io.environment)],
    properties: { ...options.properties, ...Object.fromEntries(settings) },
  };
  // The address of --listen says nothing about the directories, and what it advertises is not known yet.
  const { settings: ofNode } = configureNode({ ...given, host: undefined, port: undefined });
  const own = [...ownSettingsOf(options)].filter(([name, value]) => !ofZooKeeperEra.test(name) && !isOff.test(value));
  const all = new Map([...own, ...settings]);
  refuseUnknownSecurity(all, ofNode, hasDefaultPassword);
  if (options.storage === "memory") return given;
  const directories = ofNode.shape.logDirectories;
  checkOwners(directories);
  refuseNestedData(directories);
  // A node that has data has run alone before, so it keeps starting.
  if (!all.has("process.roles") && !existsSync(`${ofNode.shape.metadataLogDirectory}/meta.properties`))
    refuseFirstOfSeveral(settings, original.environment);
  // Nodes that name their voters must agree on the id, also if their roles are in a file.
  const id =
    io.environment.CLUSTER_ID ||
    (isWhole || settings.has("controller.quorum.voters") || logins.length > 0 ? imageClusterId : null);
  if (id === null) return given;
  const clusterId = clusterIdOf("CLUSTER_ID", id);
  const found = formatStorage(ofNode, {
    ...formatPlanIn(io.environment, ofNode),
    clusterId,
    records: firstAccessRecords({ users: declaredUsers }, systemRandom),
    ignoreFormatted: true,
  }).clusterId;
  if (io.environment.CLUSTER_ID && found !== clusterId)
    throw new CliFailure(
      `CLUSTER_ID is ${id}, but the data belongs to the cluster ${found}`,
      "correct the variable, or choose an empty data directory",
    );
  return given;
}

function checkPublishedPorts({ BLUM_PUBLISHED_PORTS: value = "off" }: CliIo["environment"]): void {
  if (value === "auto" || value === "off") return;
  throw new CliFailure(`BLUM_PUBLISHED_PORTS is ${JSON.stringify(value)}`, "set it to auto or off", exitCode.usage);
}

/** The settings that the variables give a node, its first users, and the variables by the names of apache/kafka. */
export function imageNodeIn(original: CliIo, options: StartOptions) {
  const bitnami = bitnamiNodeIn(original.environment);
  const io = { ...original, environment: bitnami?.environment ?? original.environment };
  const own = ownSettingsOf(options);
  const settings = settingsOf(io, options, own);
  const warn = (text: string): void => io.error(`blum: ${text}\n`);
  const all = new Map([...own, ...settings]);
  readJaasFile(all, io.environment.KAFKA_OPTS ?? "");
  const users = bitnami?.secure(all, warn) ?? [];
  for (const [name, value] of all) if (!own.has(name)) settings.set(name, value);
  // SCRAM credentials are stored, so the public password would still work after the user has set another.
  const logins = users.filter(({ password }) => password !== defaultPassword);
  const hasDefaultPassword = logins.length < users.length;
  if (hasDefaultPassword)
    warn("PLAIN accepts Bitnami's default password, which everybody knows; set KAFKA_CLIENT_PASSWORDS");
  return { io, settings, logins, hasDefaultPassword };
}

function settingsOf(
  { environment, error }: CliIo,
  options: StartOptions,
  own: ReadonlyMap<string, string>,
): Map<string, string> {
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
  if (!hasFile && !settings.has("process.roles")) {
    for (const name of ["listener.security.protocol.map", "controller.listener.names"])
      setDefault(settings, name, own.get(name));
    addOwnController(settings);
  }
  if (formerAuthorizer.test(settings.get("authorizer.class.name") ?? ""))
    settings.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
  readKeyStores(settings);
  return settings;
}

const scramUsersOf = ({ name, password }: Login) =>
  (["SCRAM-SHA-256", "SCRAM-SHA-512"] as const).map((mechanism) => ({ name, mechanism, secret: { password } }));

/** Any other unknown variable is only a warning. But a node must not be open because it has not understood one. */
function refuseUnknownSecurity(
  settings: ReadonlyMap<string, string>,
  node: BrokerSettings,
  hasDefaultPassword: boolean,
): void {
  const unknown = [...settings]
    .filter(([name]) => !knownElsewhere.test(name) && typeOfBrokerSetting(name) === null)
    .filter(([name, value]) => aboutSecurity.test(name) || secureProtocol.test(value))
    .map(([name]) => name);
  const refusal = (culprits: readonly string[], lack: string): CliFailure =>
    new CliFailure(
      `the settings or variables for ${culprits.join(", ")} are unknown, and without them this node would ${lack}`,
      "write them as docs/run/deployment/docker.md shows, or remove them if the node is meant to be open",
      exitCode.usage,
    );
  const isOpen = node.shape.listeners.every(({ securityProtocol }) => securityProtocol === "PLAINTEXT");
  if (unknown.length > 0 && isOpen) throw refusal(unknown, "have neither logins nor TLS");
  const ofLogins = unknown.filter((name) => aboutLogins.test(name));
  if (ofLogins.length > 0 && hasDefaultPassword) throw refusal(ofLogins, "accept Bitnami's default password");
  const ofRights = unknown.filter((name) => aboutRights.test(name));
  if (ofRights.length > 0 && !node.get("authorizer.class.name")) throw refusal(ofRights, "allow everybody everything");
}
