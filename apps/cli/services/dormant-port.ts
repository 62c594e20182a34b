// Decides whether a service's start can wait for its first request, and binds the port that the service would bind.
import { formatHostAndPort } from "@blumfeld/core/model/settings";
import { HeldPort, type HeldPortOptions, reachableHosts } from "@blumfeld/host/http";
import type { BesideBroker } from "@blumfeld/service";
import type { OnDemand } from "./service-row.ts";

/** Variables such as SCHEMA_REGISTRY_URL are meant for clients. No service has a setting with one of these names. */
const ofClients = ["URL", "URI", "TIMEOUT"];

export interface DormantOptions {
  readonly onDemand: OnDemand;
  readonly beside: Pick<BesideBroker, "host" | "ports">;
  /** The user's settings for the service, as `NAME=VALUE`. */
  readonly settings: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly isSecure: boolean;
  readonly respond: HeldPortOptions["respond"];
}

/**
 * Returns the port, and what the service would say about it. Returns null if the service has to start now, because
 * only it can check the user's settings, or explain why its address cannot be used.
 */
export async function holdPort(options: DormantOptions) {
  const { isSecure, onDemand, respond } = options;
  const scheme = `${onDemand.scheme ?? "http"}${isSecure ? "s" : ""}`;
  const usualPort = isSecure ? (onDemand.securePort ?? onDemand.port) : onDemand.port;
  const place = placeOf(options, scheme);
  if (place === null) return null;
  const ports = place.ports.map((port) => (port === "usual" ? usualPort : port));
  const isExact = options.settings.length > 0;
  for (const port of ports) {
    const held = await HeldPort.open({ host: place.host, port, isExact, respond }).catch(() => null);
    if (held === null) continue;
    const { local, remote } = reachableHosts(held.host);
    const urlWith = (host: string): string => `${scheme}://${formatHostAndPort(host, held.port)}`;
    const takenPort = port === ports[0] ? undefined : ports[0];
    return { held, facts: { url: urlWith(local), remoteUrls: [urlWith(remote)], usualPort, takenPort } };
  }
  return null;
}

/** Null if the user has set anything but one address on loopback. */
function placeOf(options: DormantOptions, scheme: string): DormantOptions["beside"] | null {
  const { beside, environment, onDemand, settings } = options;
  const prefix = onDemand.environmentPrefix;
  const isSetting = (name: string): boolean =>
    name.startsWith(prefix) && !ofClients.includes(name.slice(prefix.length));
  if (Object.keys(environment).some(isSetting)) return null;
  if (settings.length === 0) return beside;
  const [, given, host, port] = /^listeners=(\w+):\/\/(127\.0\.0\.1|localhost):(\d+)$/.exec(settings.join()) ?? [];
  return given === scheme ? { host: host!, ports: [Number(port)] } : null;
}
