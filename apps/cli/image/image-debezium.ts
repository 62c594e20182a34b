// Turns the variables of the image debezium/connect, which have no prefix, into those of Confluent's image for Connect.
import type { CliIo } from "@blumfeld/terminal/io";

type Environment = CliIo["environment"];

const jsonConverter = "org.apache.kafka.connect.json.JsonConverter";
const storageTopics = ["CONFIG_STORAGE_TOPIC", "OFFSET_STORAGE_TOPIC", "STATUS_STORAGE_TOPIC"];

/** Each variable, with its name after `CONNECT_` and the value that Debezium's image gives it by default. */
const variables: readonly (readonly [name: string, setting: string, defaultValue?: string])[] = [
  ["CONFIG_STORAGE_TOPIC", "CONFIG_STORAGE_TOPIC"],
  ["OFFSET_STORAGE_TOPIC", "OFFSET_STORAGE_TOPIC"],
  ["STATUS_STORAGE_TOPIC", "STATUS_STORAGE_TOPIC", "connect-status"],
  ["BOOTSTRAP_SERVERS", "BOOTSTRAP_SERVERS", "kafka:9092"],
  ["GROUP_ID", "GROUP_ID", "1"],
  ["KEY_CONVERTER", "KEY_CONVERTER", jsonConverter],
  ["VALUE_CONVERTER", "VALUE_CONVERTER", jsonConverter],
  ["REST_HOST_NAME", "REST_HOST_NAME"],
  ["REST_PORT", "REST_PORT"],
  ["ADVERTISED_HOST_NAME", "REST_ADVERTISED_HOST_NAME"],
  ["ADVERTISED_PORT", "REST_ADVERTISED_PORT"],
  ["OFFSET_FLUSH_INTERVAL_MS", "OFFSET_FLUSH_INTERVAL_MS"],
  ["OFFSET_FLUSH_TIMEOUT_MS", "OFFSET_FLUSH_TIMEOUT_MS"],
  ["SHUTDOWN_TIMEOUT", "TASK_SHUTDOWN_GRACEFUL_TIMEOUT_MS"],
];

/** Returns the variables unchanged unless they name one of Connect's topics as Debezium's image does. */
export function withDebeziumVariables(environment: Environment): Environment {
  if (!storageTopics.some((name) => environment[name])) return environment;
  const settings = variables.flatMap(([name, setting, defaultValue]) => {
    const value = environment[name] || defaultValue;
    return value === undefined ? [] : [[`CONNECT_${setting}`, value]];
  });
  const replicas = storageTopics.map((name) => [`CONNECT_${name.replace("TOPIC", "REPLICATION_FACTOR")}`, "1"]);
  return { ...Object.fromEntries([...replicas, ...settings]), ...environment };
}
