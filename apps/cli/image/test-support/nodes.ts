// Translates variables as `blum start --env` does, without starting a node.
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import type { StartOptions } from "blumfeld";
import { imageNodeIn, withImageVariables } from "../image-start.ts";
import { newFolder } from "./files.ts";

export function nodeOf(environment: CliIo["environment"], options: StartOptions = {}) {
  const warnings: string[] = [];
  const { logins, settings } = imageNodeIn(
    { ...processIo, environment, error: (text) => warnings.push(text) },
    options,
  );
  return { logins, settings: Object.fromEntries(settings), warnings };
}

export const optionsOf = (environment: CliIo["environment"]) =>
  withImageVariables({ ...processIo, environment: { KAFKA_LOG_DIRS: newFolder(), ...environment }, error() {} }, {});

export const withLogins = {
  KAFKA_ENABLE_KRAFT: "yes",
  KAFKA_KRAFT_CLUSTER_ID: "my-local-cluster",
  KAFKA_CFG_NODE_ID: "0",
  KAFKA_CFG_PROCESS_ROLES: "controller,broker",
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: "0@127.0.0.1:0",
  KAFKA_CFG_LISTENERS: "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: "CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: "SASL_PLAINTEXT",
  KAFKA_CLIENT_USERS: "ann,bob",
  KAFKA_CLIENT_PASSWORDS: 'first,sec"ond',
  KAFKA_CONTROLLER_PASSWORD: "of-controllers",
};
