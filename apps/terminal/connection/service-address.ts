// Finds the address of a service, such as the Schema Registry, for the cluster that a command works on.
import type { CliIo } from "../io.ts";
import { type ConnectionFlags, chosenProfile } from "./connection.ts";

/** The services that commands call. `flag` names the service in `blum profile create`. */
export const calledServices = {
  registry: { title: "Schema Registry", flag: "registry", variable: "BLUM_REGISTRY", usual: "http://127.0.0.1:8081" },
  connect: { title: "Connect worker", flag: "worker", variable: "BLUM_CONNECT", usual: "http://127.0.0.1:8083" },
  sql: { title: "SQL gateway", flag: "gateway", variable: "BLUM_GATEWAY", usual: "http://127.0.0.1:8084" },
  ksql: { title: "ksqlDB server", flag: "ksql", variable: "BLUM_KSQL", usual: "http://127.0.0.1:8088" },
  catalog: { title: "Iceberg catalog", flag: "catalog", variable: "BLUM_CATALOG", usual: "http://127.0.0.1:8181" },
} as const;

export type ServiceName = keyof typeof calledServices;

export interface ServiceAddress {
  readonly name: ServiceName;
  readonly url: string;
  /** `environment`: a variable, or a project's file. `properties`: the client's properties, which also name the cluster. */
  readonly origin: "option" | "profile" | "environment" | "properties" | "default";
}

/** As for the brokers, an option comes first, then `--profile`, then a variable, and then the selected profile. */
export function serviceAddress(
  io: CliIo,
  flags: ConnectionFlags,
  name: ServiceName,
  inOption?: string,
  inProperties?: string,
): ServiceAddress {
  if (inOption !== undefined) return { name, url: inOption, origin: "option" };
  const at = (origin: ServiceAddress["origin"], url: string | undefined) => (url ? { name, url, origin } : null);
  const { usual, variable } = calledServices[name];
  const stored = at("profile", chosenProfile(io, flags)?.services?.[name]) ?? at("properties", inProperties);
  const ofShell = at("environment", io.environment[variable]);
  const found = flags.profile === undefined ? (ofShell ?? stored) : (stored ?? ofShell);
  return found ?? { name, url: usual, origin: "default" };
}
