// What a container of the image runs, as its variables say: a node or one of the services.
import { devNull } from "node:os";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { withDebeziumVariables } from "./image-debezium.ts";
import { type ContainerDisk, containerDisk, dataFolder, home, mountedSettingsFile } from "./image-volumes.ts";

type Environment = CliIo["environment"];

export interface ImageRole {
  /** The arguments of `blum` that start it. */
  readonly args: readonly string[];
  readonly healthUrl: string;
}

/** The prefix of each service's variables and its usual port, which are known here without loading its module. */
export const imageServices: Readonly<Record<string, { readonly prefix: string; readonly port: number }>> = {
  registry: { prefix: "SCHEMA_REGISTRY_", port: 8081 },
  catalog: { prefix: "CATALOG_", port: 8181 },
  connect: { prefix: "CONNECT_", port: 8083 },
  rest: { prefix: "KAFKA_REST_", port: 8082 },
  mqtt: { prefix: "MQTT_", port: 1883 },
  sql: { prefix: "SQL_GATEWAY_", port: 8084 },
  ksql: { prefix: "KSQL_", port: 8088 },
  balancer: { prefix: "BALANCER_", port: 8089 },
  console: { prefix: "CONSOLE_", port: 8080 },
};

/** Kubernetes gives each container such variables for all services of its namespace. */
const ofKubernetes = /_(SERVICE_HOST|SERVICE_PORT\w*|PORT_\d+_(TCP|UDP)\w*)$/;
const otherPrograms: readonly (readonly [variable: RegExp, program: string, nextStep: string])[] = [
  [
    /^(ZOOKEEPER_(CLIENT_PORT|TICK_TIME|SERVER_ID)|ZOO_(MY_ID|SERVER_ID|SERVERS|ENABLE_AUTH|PORT_NUMBER)|ALLOW_ANONYMOUS_LOGIN)$/,
    "ZooKeeper, which Blumfeld neither has nor needs",
    "remove this container, and each depends_on that names it",
  ],
  [/^CONTROL_CENTER_BOOTSTRAP_SERVERS$/, "Confluent's Control Center", "set CONSOLE_BOOTSTRAP_SERVERS for the console"],
  [
    /^(SCHEMA_REGISTRY_(HOST_NAME|LISTENERS|KAFKA_BROKERS)|CONNECT_(GROUP_ID|\w+_STORAGE_TOPIC)|(KSQL|KAFKA_REST)_LISTENERS)$/,
    "a service, but no variable names that service's brokers",
    "add the variable that docs/run/deployment/docker.md lists under Services",
  ],
];

const metricsPort = 9400;
const ofNode = ["PROCESS_ROLES", "LISTENERS", "ADVERTISED_LISTENERS"];

const describesNode = (environment: Environment): boolean =>
  ofNode.some((name) => environment[`KAFKA_${name}`] || environment[`KAFKA_CFG_${name}`]);

/** Returns "broker" or a service's name. A service is recognized by the variable that names its cluster. */
export function roleNameIn(given: Environment): string {
  const environment = withDebeziumVariables(given);
  const known = ["broker", ...Object.keys(imageServices)];
  const nextStep = `set BLUM_SERVICE to one of ${known.join(", ")}`;
  const named = environment.BLUM_SERVICE;
  if (named && !known.includes(named))
    throw new CliFailure(`BLUM_SERVICE=${named}: this service does not exist`, nextStep, exitCode.usage);
  if (named) return named;
  if (describesNode(environment)) return "broker";
  const clusters = Object.keys(environment).filter((name) =>
    /_(BOOTSTRAP_SERVERS|KAFKASTORE_CONNECTION_URL)$|^KAFKA_REST_ZOOKEEPER_CONNECT$/.test(name),
  );
  const found = known.slice(1).filter((name) => clusters.some((each) => each.startsWith(imageServices[name]!.prefix)));
  if (found.length > 1)
    throw new CliFailure(`the variables describe several services: ${found.join(", ")}`, nextStep, exitCode.usage);
  if (found.length === 0) refuseOtherProgram(Object.keys(environment));
  return found[0] ?? "broker";
}

/** A container whose variables are for a program that the image does not have, or cannot start, must not become a broker. */
function refuseOtherProgram(names: readonly string[]): void {
  if (names.some((name) => /^(KAFKA_(CFG_)?)?(ZOOKEEPER_CONNECT|NODE_ID|BROKER_ID)$/.test(name))) return;
  for (const [pattern, program, nextStep] of otherPrograms) {
    const name = names.find((each) => pattern.test(each) && !ofKubernetes.test(each));
    if (name !== undefined)
      throw new CliFailure(
        `${name} is a variable of ${program}`,
        `${nextStep}; or set BLUM_SERVICE=broker for a node`,
        exitCode.usage,
      );
  }
}

export function imageRoleIn(given: Environment, disk = containerDisk): ImageRole {
  const environment = withDebeziumVariables(given);
  const name = roleNameIn(environment);
  return name === "broker" ? nodeRole(environment, disk) : serviceRole(name, environment);
}

function nodeRole(environment: Environment, disk: ContainerDisk): ImageRole {
  const file = mountedSettingsFile(disk);
  const hasFile = file !== undefined;
  const args = ["start", "--env", "--no-console", "--metrics", `0.0.0.0:${metricsPort}`];
  if (hasFile) args.push("--config", file);
  if (!hasFile && !environment.KAFKA_LOG_DIR && !environment.KAFKA_CFG_LOG_DIR)
    args.push("--data", dataFolder(environment, disk));
  if (environment.BLUM_CORES) args.push("--cores", environment.BLUM_CORES);
  if (!hasFile && !describesNode(environment)) args.push("--listen", "0.0.0.0:9092");
  return { args, healthUrl: `http://127.0.0.1:${metricsPort}/health` };
}

function serviceRole(name: string, environment: Environment): ImageRole {
  const { port, prefix } = imageServices[name]!;
  // With a properties file, even an empty one, a service listens on every address.
  const args = [name, "start", "--config", devNull];
  if (name === "sql" && environment.SQL_GATEWAY_STATE_DIR === undefined) args.push("--set", `state.dir=${home}/sql`);
  const given = environment[`${prefix}REST_PORT`] ?? environment[`${prefix}PORT`] ?? "";
  const listener = environment[`${prefix}LISTENERS`]?.split(",")[0] || `http://:${/^\d+$/.test(given) ? given : port}`;
  const [, scheme = "", host = "", listenerPort] = /^\s*(\w+):\/\/(.*):(\d+)/.exec(listener) ?? [];
  const protocols = `${environment[`${prefix}LISTENER_PROTOCOL_MAP`] ?? ""},https:https,mqtts:https`;
  const isSecure = protocols
    .toLowerCase()
    .split(/\s*,\s*/)
    .includes(`${scheme.toLowerCase()}:https`);
  const reached = ["", "0.0.0.0", "[::]"].includes(host) ? "127.0.0.1" : host;
  return { args, healthUrl: `${isSecure ? "https" : "http"}://${reached}:${listenerPort ?? port}/health` };
}
