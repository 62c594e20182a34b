// The address of a ksqlDB server, and the login and the certificates for it.
import { readFileSync } from "node:fs";
import { parseProperties } from "@blumfeld/core/model/settings";
import { basicAuthorization } from "@blumfeld/host/http";
import type { KsqlClientOptions } from "@blumfeld/ksql/client";
import { fetchWith } from "@blumfeld/registry/client";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { warn } from "../sql/run-statements.ts";

export interface ServerAccess {
  readonly url: string;
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** The settings of a properties file. Those that begin with `ssl.` count. */
  readonly settings: ReadonlyMap<string, string>;
}

export const readProperties = (path: string): Map<string, string> =>
  new Map(parseProperties(readFileSync(path)).map(({ name, value }) => [name, value]));

/** Without TLS settings and a login of its own, a server gets those of the profile, as the other services do. */
export function serverOptionsOf(io: CliIo, flags: ConnectionFlags, access: ServerAccess): KsqlClientOptions {
  const address = URL.canParse(access.url) ? new URL(access.url) : null;
  if (address === null || !/^https?:$/.test(address.protocol))
    throw new CliFailure(`${access.url} is not a server's URL`, "write it as http://HOST:8088", exitCode.usage);
  const user = access.user || decodeURIComponent(address.username);
  const password = access.password || decodeURIComponent(address.password);
  if ((user === "") !== (password === ""))
    throw new CliFailure("a login needs a user and a password", "give both", exitCode.usage);
  const url = address.origin + address.pathname;
  const settings = tlsSettingsOf(io, access.settings);
  return {
    url,
    fetch: Object.keys(settings).length > 0 ? fetchWith({ settings }) : serviceFetch(io, flags, url),
    headers: user === "" ? {} : { authorization: basicAuthorization(`${user}:${password}`) },
  };
}

/** ksqlDB's clients have Kafka's settings for TLS, and three more. ALPN is not needed for HTTP/1.1. */
function tlsSettingsOf(io: CliIo, all: ReadonlyMap<string, string>): Record<string, string> {
  const hostCheck = "ssl.endpoint.identification.algorithm";
  const settings = new Map(
    [...all].filter(([name, value]) => name.startsWith("ssl.") && (value !== "" || name === hostCheck)),
  );
  if (settings.get("ssl.verify.host")?.trim().toLowerCase() === "false") settings.set(hostCheck, "");
  if (settings.has("ssl.key.alias")) warn(io, "ssl.key.alias has no effect. Use a key store with only that key");
  for (const name of ["ssl.verify.host", "ssl.alpn", "ssl.key.alias"]) settings.delete(name);
  return Object.fromEntries(settings);
}
