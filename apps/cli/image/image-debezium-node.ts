// Turns the variables of the image debezium/kafka, which have no prefix, into those of apache/kafka.
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { exampleFileDefaults } from "./image-variables.ts";

type Environment = CliIo["environment"];

const processRoles = new Map([
  ["combined", "broker,controller"],
  ["broker", "broker"],
  ["controller", "controller"],
]);
const protocolMap = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL";

/** Names such as NODE_ID are too common to show on their own for which image a file was written. */
function isOfDebezium(given: Environment): boolean {
  if (given.ZOOKEEPER_CONNECT || processRoles.has(given.NODE_ROLE ?? "")) return true;
  const hasOtherId = Object.keys(given).some((name) => /^KAFKA_(CFG_)?(NODE|BROKER)_ID$/.test(name));
  if (hasOtherId || !given.CLUSTER_ID) return false;
  return Boolean(given.NODE_ID || given.BROKER_ID || given.KAFKA_CONTROLLER_QUORUM_VOTERS);
}

/** Returns the variables unchanged unless they describe a node as Debezium's image does. */
export function withDebeziumNodeVariables(given: Environment): Environment {
  if (!isOfDebezium(given)) return given;
  const nodeId = given.NODE_ID || given.BROKER_ID || given.KAFKA_NODE_ID || given.KAFKA_BROKER_ID || "1";
  const renamed = {
    KAFKA_HOST_NAME: given.HOST_NAME,
    KAFKA_PORT: given.PORT,
    KAFKA_ADVERTISED_HOST_NAME: given.ADVERTISED_HOST_NAME,
    KAFKA_ADVERTISED_PORT: given.ADVERTISED_PORT,
    KAFKA_CREATE_TOPICS: given.CREATE_TOPICS,
  };
  const present = Object.fromEntries(Object.entries(renamed).filter(([, value]) => value));
  const common = { ...exampleFileDefaults, ...present, ...given, KAFKA_NODE_ID: nodeId, KAFKA_BROKER_ID: nodeId };
  // Debezium's image chooses between KRaft and ZooKeeper by the cluster's id.
  const isKraft = Boolean(given.CLUSTER_ID || given.NODE_ROLE);
  return { ...(isKraft ? kraftDefaults(common) : { KAFKA_ZOOKEEPER_CONNECT: given.ZOOKEEPER_CONNECT }), ...common };
}

function kraftDefaults(given: Environment): Environment {
  const roles = given.KAFKA_PROCESS_ROLES ?? processRoles.get(given.NODE_ROLE || "combined");
  if (roles === undefined)
    throw new CliFailure(
      `NODE_ROLE=${given.NODE_ROLE} is not a role`,
      `write one of ${[...processRoles.keys()].join(", ")}`,
      exitCode.usage,
    );
  const host = given.KAFKA_HOST_NAME ?? "0.0.0.0";
  const port = given.KAFKA_PORT ?? "9092";
  const controllerPort = given.CONTROLLER_PORT || "9093";
  const isBroker = roles.includes("broker");
  const listeners = [
    ...(isBroker ? [`PLAINTEXT://${host}:${port}`] : []),
    ...(roles.includes("controller") ? [`CONTROLLER://${host}:${controllerPort}`] : []),
  ];
  // An empty host stands for the container's name.
  const advertisedHost = given.KAFKA_ADVERTISED_HOST_NAME ?? (host === "0.0.0.0" ? "" : host);
  const advertised = `PLAINTEXT://${advertisedHost}:${given.KAFKA_ADVERTISED_PORT ?? port}`;
  const hasQuorum = given.KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS !== undefined;
  const defaults = {
    KAFKA_PROCESS_ROLES: roles,
    KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: protocolMap,
    KAFKA_LISTENERS: listeners.join(","),
    ...(isBroker ? { KAFKA_ADVERTISED_LISTENERS: advertised } : {}),
    ...(hasQuorum ? {} : { KAFKA_CONTROLLER_QUORUM_VOTERS: `1@localhost:${controllerPort}` }),
  };
  return Object.fromEntries(Object.entries(defaults).filter(([name]) => !(name.replace("_", "_CFG_") in given)));
}
