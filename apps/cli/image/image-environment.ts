// Turns the variables that only a container may have, because their names are too common elsewhere, into those of
// the images of Apache Kafka and Confluent.
import { parseProperties } from "@blumfeld/core/model/settings";
import type { CliIo } from "@blumfeld/terminal/io";
import { withDebeziumVariables } from "./image-debezium.ts";
import { withDebeziumNodeVariables } from "./image-debezium-node.ts";
import { mountedSettingsFile, roleNameIn } from "./image-roles.ts";
import { readSecret } from "./image-secrets.ts";

type Environment = CliIo["environment"];

const hostOrPort = /^KAFKA_(CFG_)?(ADVERTISED_)?(HOST_NAME|PORT)$/;

export function containerEnvironment(given: Environment): Environment {
  if (roleNameIn(given) !== "broker") return withDebeziumVariables(given);
  return mountedSettingsFile() === undefined ? withHostAndPort(withDebeziumNodeVariables(given)) : given;
}

/** The settings of a properties file as variables, so that one of the ZooKeeper era is completed as they would be. */
export function variablesOfFile(path: string): Environment {
  const variableOf = (setting: string): string =>
    `KAFKA_${setting.replaceAll("_", "__").replaceAll("-", "___").replaceAll(".", "_").toUpperCase()}`;
  const settings = parseProperties(readSecret("--settings", path));
  return Object.fromEntries(settings.map(({ name, value }) => [variableOf(name), value]));
}

/** Before Kafka 3, a broker could have a host and a port instead of listeners, and many files still say so. */
function withHostAndPort(given: Environment): Environment {
  const variable = (name: string): string | undefined => given[`KAFKA_CFG_${name}`] || given[`KAFKA_${name}`];
  // Kubernetes sets KAFKA_PORT to a URL if a service is called `kafka`.
  const portIn = (name: string): string | undefined => /^\d+$/.exec(variable(name) ?? "")?.[0];
  const others = Object.fromEntries(Object.entries(given).filter(([name]) => !hostOrPort.test(name)));
  const host = variable("HOST_NAME") ?? "0.0.0.0";
  const advertisedHost = variable("ADVERTISED_HOST_NAME") ?? host;
  const port = portIn("PORT") ?? "9092";
  const advertisedPort = portIn("ADVERTISED_PORT") ?? port;
  const isDefault = advertisedHost === "0.0.0.0" && port === "9092" && advertisedPort === port;
  if (isDefault || variable("ADVERTISED_LISTENERS")) return others;
  const listeners = variable("LISTENERS") ?? `PLAINTEXT://${host}:${port}`;
  if (!/^PLAINTEXT:[^,]*$/.test(listeners)) return given;
  return {
    ...others,
    KAFKA_LISTENERS: listeners,
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${advertisedHost === "0.0.0.0" ? "auto" : advertisedHost}:${advertisedPort}`,
  };
}
