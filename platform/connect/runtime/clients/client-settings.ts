// The Kafka clients of a task: which settings they get from the worker's properties and from the connector's configuration. Does no IO.
//
//   bootstrap.servers=…                 the worker's own cluster and login, for every client
//   producer.…, consumer.…, admin.…     in the worker's properties: for the clients of all tasks
//   producer.override.… and so on       in a connector's configuration: for its own tasks
//
// Each line overrides those above it. In Kafka Connect, the tasks' clients do not get the worker's login. In this project they do, because they usually connect
// to the same cluster. A client that names another cluster gets none of the worker's security settings. One that names
// a security protocol gets the worker's truststore, but neither its login nor its keystore.
//
// A connector that has an owner never gets the worker's login or keystore. Its clients log in as the owner, unless the
// connector names another cluster or a login of its own.

import {
  adminOptionsFromProperties,
  type ClientOptions,
  type ConsumerOptions,
  consumerOptionsFromProperties,
  type ProducerOptions,
  producerOptionsFromProperties,
  settingsFor,
} from "@blumfeld/client";
import { fetchGatherMs } from "@blumfeld/core/base";
import type { Config, OwnerLogin } from "../../api/connector.ts";
import { connectionSettings, isWithin, withoutReplacedStores } from "./worker-connection.ts";

type Kind = "producer" | "consumer" | "admin";
type Pairs = Readonly<Record<string, string>>;

/** What every client gets from the worker in addition to its settings: the logger, and the network that the worker's own clients use. */
export type ClientExtras = Pick<ClientOptions, "logger" | "ports">;

/** 2^31 - 1: the largest value of an INT setting, and the longest time that a timer can wait. Kafka Connect uses it as "without end". */
const endless = "2147483647";

/** Kafka Connect's settings for the producer of a source task. */
const sourceProducer: Pairs = {
  acks: "all",
  "enable.idempotence": "false",
  "max.in.flight.requests.per.connection": "1",
  "delivery.timeout.ms": endless,
  "max.block.ms": endless,
};

const transactionalProducer: Pairs = { ...sourceProducer, "enable.idempotence": "true" };

export interface TaskClient {
  readonly worker: Config;
  /** How the worker's own clients connect. Default: as `worker` says. */
  readonly cluster?: ClientOptions;
  readonly config: Config;
  /** Set if the connector has an owner. */
  readonly ownerLogin?: OwnerLogin | undefined;
  readonly extras: ClientExtras;
  readonly clientId: string;
}

export function sourceProducerOptions(client: TaskClient, transactionalId: string | null): ProducerOptions {
  const defaults =
    transactionalId === null ? sourceProducer : { ...transactionalProducer, "transactional.id": transactionalId };
  const options = optionsOf("producer", client, defaults, producerOptionsFromProperties);
  // The transactional id decides which producer fences which. An id from the user's settings would break exactly-once delivery, so it is replaced by
  // `transactionalId`, which the worker has chosen.
  // A source's system forgets what Kafka has acknowledged, so that has to survive a power cut.
  return { ...options, durable: true, ...(transactionalId === null ? {} : { transactionalId }), ...client.extras };
}

/** The default of the brokers' socket.request.max.bytes. */
const letterBytesMax = "104857600";

/** The producer of dead letters: like that of a source, but it gives up after a while, so that the task fails with a reason. */
export function deadLetterProducerOptions(client: TaskClient): ProducerOptions {
  // The queue's limit decides about the size, and a record may have fitted into its source only when compressed.
  const sizes = { "max.request.size": letterBytesMax, "buffer.memory": letterBytesMax, "compression.type": "gzip" };
  const defaults = { acks: "all", "enable.idempotence": "true", ...sizes };
  return { ...optionsOf("producer", client, defaults, producerOptionsFromProperties), durable: true, ...client.extras };
}

export function sinkConsumerOptions(client: TaskClient, groupId: string): ConsumerOptions {
  const defaults = { "group.id": groupId, "auto.offset.reset": "earliest" };
  const options = optionsOf("consumer", client, defaults, consumerOptionsFromProperties);
  return {
    groupProtocol: "classic",
    ...options,
    gatherMsMax: fetchGatherMs(options),
    autoCommit: false,
    ...client.extras,
  };
}

export function adminOptions(client: TaskClient): ClientOptions {
  return { ...optionsOf("admin", client, {}, adminOptionsFromProperties), ...client.extras };
}

/** An admin client with the cluster and the login of a sink's consumer. */
export const consumerAdminOptions = (client: TaskClient): ClientOptions => adminOptionsLike("consumer", client);

/** An admin client with the cluster and the login of a source's producer. */
export const producerAdminOptions = (client: TaskClient): ClientOptions => adminOptionsLike("producer", client);

function adminOptionsLike(kind: Kind, client: TaskClient): ClientOptions {
  const convert = (settings: ReadonlyMap<string, string>) =>
    adminOptionsFromProperties(settingsFor("admin", settings).settings);
  return { ...optionsOf(kind, client, {}, convert), ...client.extras };
}

/** The transactional id of an exactly-once task. A new task fences the one before it by this id. */
export function transactionalIdOf(groupId: string, connector: string, task: number): string {
  return `${groupId}-${connector}-${task}`;
}

/** Returns the id of a sink connector's consumer group: the one that the user has set, or else `connect-` and the connector's name. */
export function sinkGroupId(connector: string, config: Config): string {
  return config["consumer.override.group.id"] ?? `connect-${connector}`;
}

/** The connector's settings that the worker's `connector.client.config.override.policy` does not allow. */
export function refusedOverrides(policy: string, config: Config): string[] {
  const allowed = policy.replace(/^.*\.(\w+?)ConnectorClientConfigOverridePolicy$/, "$1").toLowerCase();
  if (allowed === "all") return [];
  const overrides = Object.keys(config).filter((name) => /^(producer|consumer|admin)\.override\./.test(name));
  if (allowed !== "principal") return overrides;
  return overrides.filter((name) => !/\.override\.(security\.protocol|sasl\.(jaas\.config|mechanism))$/.test(name));
}

export const isSecurityName = (name: string): boolean => /^(security|sasl|ssl)\./.test(name);
/** The TLS settings that say which brokers to accept, and not who the client is. */
const isTrustName = (name: string): boolean => /^ssl\.(truststore|endpoint|enabled|cipher)\./.test(name);
const isAboutBrokers = (name: string): boolean =>
  name === "security.protocol" || name === "sasl.mechanism" || isTrustName(name);

function optionsOf<Options>(
  kind: Kind,
  { clientId, cluster, config, ownerLogin, worker }: TaskClient,
  defaults: Pairs,
  convert: (settings: ReadonlyMap<string, string>) => { readonly options: Options },
): Options {
  const overrides = withPrefix(config, `${kind}.override.`);
  const ofOwner = ownerLogin?.(new Map(Object.entries(overrides))) ?? null;
  const isShared = (name: string): boolean =>
    ownerLogin === undefined || !isSecurityName(name) || (ofOwner === null && isAboutBrokers(name));
  const own = { ...chosen(withPrefix(worker, `${kind}.`), isShared), ...overrides };
  const home = cluster ?? adminOptionsFromProperties(settingsFor("admin", worker).settings).options;
  const homeServers = String(home.bootstrapServers);
  const isHome = isWithin(own["bootstrap.servers"] ?? homeServers, homeServers);
  const optionsWith = (inherited: Pairs): Options => {
    const all = { "bootstrap.servers": homeServers, "client.id": clientId, ...defaults, ...inherited, ...own };
    return convert(settingsFor(kind, all).settings).options;
  };
  if (ofOwner !== null || !isHome) return { ...optionsWith({}), ...ofOwner };
  if (ownerLogin === undefined && !Object.keys(own).some(isSecurityName)) {
    // A program may have given the worker a login that no setting can express, such as a function that returns tokens.
    const { sasl, tls } = home;
    return { ...optionsWith({}), ...(sasl && { sasl }), ...(tls && { tls }) };
  }
  const inherited = chosen(connectionSettings(home, worker), "security.protocol" in own ? isTrustName : isShared);
  return optionsWith(withoutReplacedStores(inherited, own));
}

const chosen = (pairs: Pairs, isWanted: (name: string) => boolean): Pairs =>
  Object.fromEntries(Object.entries(pairs).filter(([name]) => isWanted(name)));

function withPrefix(config: Config, prefix: string): Record<string, string> {
  const found = Object.entries(config).filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(found.map(([name, value]) => [name.slice(prefix.length), value]));
}
