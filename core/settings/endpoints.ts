// Parses listeners as in server.properties: `NAME://host:port`, and the security protocol of each name.
import { commaList } from "../base/index.ts";

export type SecurityProtocol = "PLAINTEXT" | "SSL" | "SASL_PLAINTEXT" | "SASL_SSL";
export const securityProtocols: readonly SecurityProtocol[] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

export interface Endpoint {
  /** The listener's name in upper case, to which Kafka converts it too. */
  readonly listenerName: string;
  readonly securityProtocol: SecurityProtocol;
  /** The host name or address to listen on; empty for all interfaces. */
  readonly host: string;
  readonly port: number;
}

export interface ListenerText {
  readonly listenerName: string;
  readonly host: string;
  readonly port: number;
}

/** The parts of a listener written as `NAME://host:port`; null if the text does not have this form. */
export function parseListener(text: string): ListenerText | null {
  const match = /^([^:/]+):\/\/(?:\[([0-9a-zA-Z%._:-]*)\]|([0-9a-zA-Z%._-]*)|([0-9a-fA-F:%.]+)):(-?\d{1,6})$/.exec(
    text.trim(),
  );
  if (match === null) return null;
  const port = Number(match[5]);
  return { listenerName: match[1]!.toUpperCase(), host: match[2] ?? match[3] ?? match[4] ?? "", port };
}

/** Parses `NAME:PROTOCOL,…`; returns a string if the text is invalid, with the reason. */
export function parseProtocolMap(text: string): ReadonlyMap<string, SecurityProtocol> | string {
  const map = new Map<string, SecurityProtocol>();
  for (const entry of commaList(text)) {
    const colon = entry.lastIndexOf(":");
    const name = entry.slice(0, colon).trim().toUpperCase();
    const protocol = entry
      .slice(colon + 1)
      .trim()
      .toUpperCase() as SecurityProtocol;
    if (colon < 1 || !securityProtocols.includes(protocol))
      return `contains ${JSON.stringify(entry)}, which is not NAME:PROTOCOL with one of ${securityProtocols.join(", ")}`;
    map.set(name, protocol);
  }
  return map;
}

export interface QuorumVoter {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Parses a voter whose form the setting's validator (`quorumVoters`) has already checked. */
export function parseQuorumVoter(text: string): QuorumVoter {
  const [, nodeId = "", bracketed, plain, port = ""] = /^(\d+)@(?:\[([^\]]+)\]|([^:@]+)):(\d+)$/.exec(text) ?? [];
  return { nodeId: Number(nodeId), host: bracketed ?? plain ?? "", port: Number(port) };
}

export function parseHostAndPort(text: string): { host: string; port: number } | null {
  const match = /^(?:\[([^\]]+)\]|([^:@[\]]*)):(\d{1,5})$/.exec(text.trim());
  if (match === null || Number(match[3]) > 65535) return null;
  return { host: match[1] ?? match[2] ?? "", port: Number(match[3]) };
}

/** Formats an address as `host:port`, with brackets around an IPv6 address. */
export function formatHostAndPort(host: string, port: number): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

export const isLoopback = (host: string): boolean => /^(localhost|\[?::1\]?|127(\.\d+){3})$/.test(host);

/** The options of `docker run` with which a container's listener is reached, and advertised, at this port of the host. */
export function publishingOptions(listenerName: string, host: string, port = "PORT"): string {
  return `-p ${port}:${port} -e KAFKA_ADVERTISED_LISTENERS=${listenerName}://${host}:${port}`;
}
