// Finds the address under which a client has called a reverse proxy, for the links in a response.
import type { IncomingHttpHeaders } from "@blumfeld/host/http";

const hostPattern = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?$/i;
/** No part may be empty or only dots, so that the prefix can neither name another host nor leave its path. */
const prefixPattern = /^(?:\/(?!(?:\.|%2e)+(?:\/|$))(?:[\w.~:@=+-]|%[\da-f]{2})+)*$/i;

/** Each proxy appends a value, so the first is the one that the client has used. */
const firstOf = (header: string | string[] | undefined): string | undefined =>
  [header].flat()[0]?.split(",")[0]?.trim() || undefined;

/** A parameter of the standard header `Forwarded` (RFC 7239), such as `proto`. */
function parameterOf(headers: IncomingHttpHeaders, name: string): string | undefined {
  const pairs = (firstOf(headers.forwarded) ?? "").split(";").map((pair) => pair.trim());
  const found = pairs.find((pair) => pair.toLowerCase().startsWith(`${name}=`));
  return found?.slice(name.length + 1).replace(/^"(.*)"$/, "$1");
}

/** Some proxies send the port in a header of its own, and others only in `Host`. With another scheme, that is the backend's. */
function withPort(host: string, ownHost: string, headers: IncomingHttpHeaders): string {
  if (/:\d+$/.test(host)) return host;
  const port = firstOf(headers["x-forwarded-port"]) ?? "";
  if (/^\d{1,5}$/.test(port)) return port === "80" || port === "443" ? host : `${host}:${port}`;
  return ownHost.replace(/:\d+$/, "") === host ? ownHost : host;
}

/**
 * `origin` is the address that the request itself has. Any client can send these headers, so a malformed value is ignored,
 * and a host counts only if the service would also accept it in `Host`.
 */
export function forwardedUrl(
  origin: string,
  headers: IncomingHttpHeaders,
  acceptsHost: (host: string) => boolean,
): string {
  const [ownScheme, ownHost] = origin.split("://");
  const host = firstOf(headers["x-forwarded-host"]) ?? parameterOf(headers, "host");
  // The scheme and the prefix are those of the forwarded host, and would be wrong for the service's own.
  if (host !== undefined && !(hostPattern.test(host) && acceptsHost(host))) return origin;
  const proto = (firstOf(headers["x-forwarded-proto"]) ?? parameterOf(headers, "proto"))?.toLowerCase();
  const scheme =
    proto === "https" || proto === "wss" ? "https" : proto === "http" || proto === "ws" ? "http" : ownScheme;
  const prefix = (firstOf(headers["x-forwarded-prefix"]) ?? "").replace(/\/$/, "");
  const place = host === undefined ? ownHost : withPort(host, scheme === ownScheme ? ownHost! : "", headers);
  return `${scheme}://${place}${prefixPattern.test(prefix) ? prefix : ""}`;
}
