// Turns a node's settings into the configuration of its broker or of its controller's listeners.

import { hostname } from "node:os";
import type { BrokerConfig, ListenerConfig } from "@blumfeld/broker";
import { commaList, type Uuid } from "@blumfeld/core/base";
import { supportedFeatures } from "@blumfeld/core/controller";
import { type BrokerSettings, type Endpoint, isLoopback, parseHostAndPort } from "@blumfeld/core/model/settings";

/** Requests that take longer are logged as slow. For comparison: one round of Node.js's event loop should take a hundredth of this time. */
const slowRequestMsDefault = 1_000;

export function brokerConfigFrom(
  settings: BrokerSettings,
  directoryIds: readonly Uuid[],
  listenersOf: "clients" | "controllers" = "clients",
): BrokerConfig {
  const overrides = new AddressCounts(() => settings.get("max.connections.per.ip.overrides"));
  return {
    nodeId: settings.shape.nodeId,
    rack: settings.get("broker.rack"),
    directoryIds,
    listeners: listenerConfigs(settings, listenersOf),
    requestBytesMax: settings.get("socket.request.max.bytes"),
    // The limits for connections can change while the node runs, so these settings are read again for each new connection.
    get connectionsMax() {
      return settings.get("max.connections");
    },
    get connectionsPerIpMax() {
      return settings.get("max.connections.per.ip");
    },
    get connectionsPerIpMaxOf() {
      return overrides.read();
    },
    get connectionRateMax() {
      return settings.get("max.connection.creation.rate");
    },
    ofListener: (name) => ({
      connectionsMax: listenerBound(settings, name, "max.connections"),
      connectionRateMax: listenerBound(settings, name, "max.connection.creation.rate"),
    }),
    backlog: settings.get("socket.listen.backlog.size"),
    fetchSessionCountMax: settings.get("max.incremental.fetch.session.cache.slots"),
    fetchBytesMax: settings.get("fetch.max.bytes"),
    isUnstableApiVersionsEnabled: settings.get("unstable.api.versions.enable"),
    supportedFeatures: [...supportedFeatures(settings.get("unstable.feature.versions.enable"))].map(
      ([name, range]) => ({
        name,
        ...range,
      }),
    ),
    slowRequestMs: slowRequestMsDefault,
  };
}

/**
 * The limit from the listener's own setting. Without such a setting the listener has no limit of its own: the broker-wide setting limits all listeners together
 * and is checked separately.
 */
function listenerBound(settings: BrokerSettings, listener: string, name: string): number {
  const text = settings.textOfUnknown(`listener.name.${listener.toLowerCase()}.${name}`);
  return text === null || !/^\s*\d+\s*$/.test(text) ? 0x7fff_ffff : Number(text);
}

/** If `advertised.listeners` has this host, the broker advertises to each client the address that the client connected to. */
const dialledHost = "auto";
const everywhere = ["", "0.0.0.0", "::"];

/** This node's entry of `controller.quorum.voters`, unless its host is a loopback or wildcard address. */
function ownVoter({ shape }: BrokerSettings): { readonly host: string; readonly port: number } | undefined {
  const isLocal = (host: string): boolean => everywhere.includes(host) || isLoopback(host);
  return shape.quorumVoters.find(({ host, nodeId }) => nodeId === shape.nodeId && !isLocal(host));
}

/** The host name with its domain, if a dynamic quorum's bootstrap servers name this machine so. */
function ownBootstrapHost({ shape }: BrokerSettings): string | undefined {
  const hosts = shape.quorumBootstrapServers.flatMap((server) => parseHostAndPort(server)?.host ?? []);
  return hosts.find((host) => host.startsWith(`${hostname()}.`));
}

/** Returns the listeners for clients and brokers, or those for controllers. */
function listenerConfigs(settings: BrokerSettings, listenersOf: "clients" | "controllers"): ListenerConfig[] {
  const { advertisedListeners, controllerListenerNames, interBrokerListenerName, listeners } = settings.shape;
  const isAdvertised = settings.get("advertised.listeners") !== null;
  return listeners
    .filter(({ listenerName }) => controllerListenerNames.includes(listenerName) === (listenersOf === "controllers"))
    .map(({ listenerName: name, host, port }) => {
      const advertised = isAdvertised
        ? advertisedListeners.find((one: Endpoint) => one.listenerName === name)
        : undefined;
      const isDialled = advertised?.host === dialledHost;
      const isEverywhere = everywhere.includes(host);
      const isForQuorum = isEverywhere && name === controllerListenerNames[0];
      const voter = isForQuorum ? ownVoter(settings) : undefined;
      const quorumHost = isForQuorum ? (voter?.host ?? ownBootstrapHost(settings)) : undefined;
      return {
        name,
        host,
        port,
        isInterBroker: listenersOf === "controllers" || name === interBrokerListenerName,
        // A node that listens on all addresses and has no other name advertises its host name, as Kafka does.
        advertisedHost: (isDialled ? "" : advertised?.host) || quorumHost || (isEverywhere ? hostname() : null),
        advertisedPort: advertised?.port || voter?.port || null,
        ...(isDialled ? { isDialledAdvertised: true } : {}),
      };
    });
}

/**
 * Parses the `address:count` entries of max.connections.per.ip.overrides, and does so again only when the setting has changed. The form of the entries was
 * checked when the setting was set.
 */
class AddressCounts {
  readonly #textNow: () => string;
  #text = "";
  #counts: ReadonlyMap<string, number> = new Map();

  constructor(textNow: () => string) {
    this.#textNow = textNow;
  }

  read(): ReadonlyMap<string, number> {
    const text = this.#textNow();
    if (text === this.#text) return this.#counts;
    const counts = new Map<string, number>();
    for (const entry of commaList(text)) {
      const colon = entry.lastIndexOf(":");
      if (colon > 0) counts.set(entry.slice(0, colon).trim(), Number(entry.slice(colon + 1)));
    }
    this.#text = text;
    this.#counts = counts;
    return counts;
  }
}
