// The settings that all clients share, with Kafka's names in camel case and Kafka's defaults. properties.ts converts the names of Kafka's Java client.
import type { Logger } from "@blumfeld/core/base";
import { limits } from "@blumfeld/core/base";
import { nearestName } from "@blumfeld/core/model/settings";
import { clientError } from "../base/errors.ts";
import type { SaslOptions } from "../security/sasl.ts";
import type { TlsOptions } from "../security/tls.ts";
import { type BrokerAddress, parseBootstrapServers } from "./addresses.ts";
import type { Authenticator } from "./broker-connection.ts";
import type { ClientPorts } from "./context.ts";

/** The settings that producers, consumers and the admin client share. */
export interface ClientOptions {
  /** The addresses to connect to first, as `host:port`. Separate several addresses by commas, or give a list. */
  readonly bootstrapServers: string | readonly string[];
  /**
   * The type of the servers in `bootstrapServers`. "controller": an Admin sends its requests to the controllers, which works even while no broker runs
   * (KIP-919). Default "broker".
   */
  readonly endpointType?: "broker" | "controller";
  /** The client's name in the brokers' logs and metrics. Default "blumfeld". */
  readonly clientId?: string;
  /** How long to wait for the answer to a request. Default 30,000. */
  readonly requestTimeoutMs?: number;
  /** How long a call may take with all its retries. Default 60,000, or requestTimeoutMs if that is longer. */
  readonly apiTimeoutMs?: number;
  /** How long opening a connection may take. Default 10,000. After repeated failures, this time grows up to connectTimeoutMsMax (default 30,000). */
  readonly connectTimeoutMs?: number;
  readonly connectTimeoutMsMax?: number;
  /** The wait before reconnecting to a broker that failed. Default 50. After repeated failures, the wait grows up to reconnectBackoffMsMax (default 1,000). */
  readonly reconnectBackoffMs?: number;
  readonly reconnectBackoffMsMax?: number;
  /** The wait before retrying a failed request. Default 100. After repeated failures, the wait grows up to retryBackoffMsMax (default 1,000). */
  readonly retryBackoffMs?: number;
  readonly retryBackoffMsMax?: number;
  /** The metadata is refreshed at least this often. Default 300,000. */
  readonly metadataAgeMsMax?: number;
  /** Connections that were not used for this long are closed. Default 540,000. */
  readonly connectionIdleMsMax?: number;
  /**
   * If no request for metadata was answered for this long, counted from the first failed one, the client forgets the brokers that it knows and connects to
   * `bootstrapServers` again (KIP-899, KIP-1102).
   * Default 300,000.
   */
  readonly rebootstrapAfterMs?: number;
  /**
   * Whether a broker is asked to confirm its cluster and node id on each new connection.
   * If they differ, the client starts again from `bootstrapServers` (KIP-1242). Default true.
   */
  readonly clusterCheck?: boolean;
  /** Calls fail without retries once the names in `bootstrapServers` have not resolved for this long. Default 0: each call retries until its own timeout. */
  readonly bootstrapResolveTimeoutMs?: number;
  /** The largest answer accepted from a broker. Default 100 MiB. */
  readonly responseBytesMax?: number;
  /** Whether to send this client's metrics to its own cluster, if the cluster's operator asks for them (KIP-714, enable.metrics.push). Default true. */
  readonly metricsPush?: boolean;
  readonly logger?: Logger;
  /** The mechanism and credentials for logging in. Default: no login. */
  readonly sasl?: SaslOptions;
  /** Encrypts connections. `true` trusts the certificate authorities built into Node.js. Default: connections are not encrypted. */
  readonly tls?: TlsOptions | true;
  /** Your own code for logging in, instead of `sasl`. It runs on each new connection before the connection is used for requests. */
  readonly authenticator?: Authenticator;
  /** Clock, timers, network and randomness for tests and simulations. Default: the machine's. */
  readonly ports?: Partial<ClientPorts>;
}

/** The name of every option. If an option is misspelled, the error suggests the nearest of these names. */
const clientOptionNames: Readonly<Record<keyof ClientOptions, true>> = {
  bootstrapServers: true,
  endpointType: true,
  clientId: true,
  requestTimeoutMs: true,
  apiTimeoutMs: true,
  connectTimeoutMs: true,
  connectTimeoutMsMax: true,
  reconnectBackoffMs: true,
  reconnectBackoffMsMax: true,
  retryBackoffMs: true,
  retryBackoffMsMax: true,
  metadataAgeMsMax: true,
  connectionIdleMsMax: true,
  rebootstrapAfterMs: true,
  clusterCheck: true,
  bootstrapResolveTimeoutMs: true,
  responseBytesMax: true,
  metricsPush: true,
  logger: true,
  sasl: true,
  tls: true,
  authenticator: true,
  ports: true,
};

/** Picks the settings that all clients share from the options of a producer or consumer. */
export function clientOptionsOf(options: ClientOptions): ClientOptions {
  return Object.fromEntries(
    Object.entries(options).filter(([name]) => name in clientOptionNames),
  ) as unknown as ClientOptions;
}

/**
 * Throws CLIENT_INVALID_OPTION if `options` has a name that this client does not know. `own`: the names that only this kind of client (producer, consumer and
 * so on) has.
 */
export function checkOptionNames(options: object, own: Readonly<Record<string, true>>): void {
  for (const name of Object.keys(options)) {
    if (name in clientOptionNames || name in own) continue;
    const near = nearestName(name, [...Object.keys(clientOptionNames), ...Object.keys(own)]);
    const hint = near === null ? "" : `; did you mean ${near}?`;
    const fromJava = name.includes(".")
      ? "; for the names of Kafka's Java clients use producerOptionsFromProperties and the functions like it"
      : "";
    throw clientError("CLIENT_INVALID_OPTION", `${name} is not an option of this client${hint}${fromJava}`);
  }
}

export interface ResolvedClientOptions {
  readonly bootstrapServers: readonly BrokerAddress[];
  readonly endpointType: "broker" | "controller";
  readonly clientId: string;
  readonly requestTimeoutMs: number;
  readonly apiTimeoutMs: number;
  readonly connectTimeoutMs: number;
  readonly connectTimeoutMsMax: number;
  readonly reconnectBackoffMs: number;
  readonly reconnectBackoffMsMax: number;
  readonly retryBackoffMs: number;
  readonly retryBackoffMsMax: number;
  readonly metadataAgeMsMax: number;
  readonly connectionIdleMsMax: number;
  readonly rebootstrapAfterMs: number;
  readonly bootstrapResolveTimeoutMs: number;
  readonly responseBytesMax: number;
}

/**
 * Returns the number, or `fallback` if it is missing. Throws if it is not an integer within the bounds; the error names the option, the value and the
 * bound.
 */
export function checkedNumber(
  name: string,
  value: number | undefined,
  fallback: number,
  minimum: number,
  maximum: number = Number.MAX_SAFE_INTEGER,
): number {
  if (value === undefined) return fallback;
  if (!Number.isInteger(value) || value < minimum || value > maximum) {
    const bound = maximum === Number.MAX_SAFE_INTEGER ? `${minimum} or more` : `${minimum} to ${maximum}`;
    const shown = typeof value === "string" ? `"${value}"` : value;
    throw clientError("CLIENT_INVALID_OPTION", `${name}=${shown} is not an integer of ${bound}`);
  }
  return value;
}

export function resolveClientOptions(options: ClientOptions): ResolvedClientOptions {
  const parsed = parseBootstrapServers(options.bootstrapServers ?? "");
  if ("problem" in parsed) throw clientError("CLIENT_INVALID_OPTION", parsed.problem);
  const number = (name: keyof ClientOptions, fallback: number, minimum = 0): number =>
    checkedNumber(name, options[name] as number | undefined, fallback, minimum);
  const requestTimeoutMs = number("requestTimeoutMs", 30_000, 1);
  return {
    bootstrapServers: parsed.addresses,
    endpointType: options.endpointType ?? "broker",
    clientId: options.clientId ?? "blumfeld",
    requestTimeoutMs,
    apiTimeoutMs: number("apiTimeoutMs", Math.max(60_000, requestTimeoutMs), 1),
    connectTimeoutMs: number("connectTimeoutMs", 10_000, 1),
    connectTimeoutMsMax: number("connectTimeoutMsMax", 30_000, 1),
    reconnectBackoffMs: number("reconnectBackoffMs", 50),
    reconnectBackoffMsMax: number("reconnectBackoffMsMax", 1000),
    retryBackoffMs: number("retryBackoffMs", 100),
    retryBackoffMsMax: number("retryBackoffMsMax", 1000),
    metadataAgeMsMax: number("metadataAgeMsMax", 300_000),
    connectionIdleMsMax: number("connectionIdleMsMax", 540_000, 1),
    rebootstrapAfterMs: number("rebootstrapAfterMs", 300_000),
    bootstrapResolveTimeoutMs: number("bootstrapResolveTimeoutMs", 0),
    responseBytesMax: number("responseBytesMax", limits.requestBytesMax, 1024),
  };
}
