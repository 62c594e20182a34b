// Logs in to a service with the login of the cluster's properties file or profile. That fits where the service and the
// cluster have the same certificate authority and the same users, as with `blum start --secure`.

import { basicAuthorization, type HttpFetch, plainFetch } from "@blumfeld/host/http";
import {
  fetchWith,
  RegistryCallError,
  type RegistryConnection,
  registryFromProperties,
} from "@blumfeld/registry/client";
import { CliFailure } from "../failure.ts";
import { type CliIo, exitCode } from "../io.ts";
import { type ConnectionFlags, commandConfig } from "./connection.ts";
import { loginHeaders, type ServiceAccess } from "./same-cluster.ts";
import type { ServiceAddress } from "./service-address.ts";

/**
 * Makes the settings of a Schema Registry's client from the settings for the cluster. The user's password may be sent
 * only to a server whose certificate is checked. So the result is empty if the file names no certificate authority, or
 * if the address is not https.
 */
export function sameAsCluster(properties: ReadonlyMap<string, string>, url: string): Map<string, string> {
  const isTrusted = ["ssl.truststore.location", "ssl.truststore.certificates"].some((name) => properties.has(name));
  if (!isTrusted || !url.startsWith("https:")) return new Map();
  const ssl = [...properties].filter(([name]) => name.startsWith("ssl."));
  return new Map([
    ...[...properties].filter(([name]) => name.startsWith("sasl.") || name.startsWith("config.providers")),
    ...ssl.map(([name, value]): [string, string] => [`schema.registry.${name}`, value]),
    ...(properties.has("sasl.jaas.config") ? [["basic.auth.credentials.source", "SASL_INHERIT"] as const] : []),
  ]);
}

/**
 * Returns the `fetch` for a Connect worker or a SQL gateway at `url`. If the cluster's certificate authority has signed
 * the service's certificate, requests without a login of their own get the cluster's. Any other service is called as if
 * there were no properties file.
 */
export function serviceFetch(io: CliIo, flags: ConnectionFlags, url: string): HttpFetch {
  if (!url.startsWith("https:")) return plainFetch;
  const settings = sameAsCluster(commandConfig(io, flags), url);
  if (!/^(PLAIN|SCRAM-)/.test(settings.get("sasl.mechanism") ?? "")) settings.delete("basic.auth.credentials.source");
  try {
    const { login, tls } = registryFromProperties(settings);
    if (tls === undefined) return plainFetch;
    const secured = fetchWith(tls);
    const basic = login && {
      authorization: basicAuthorization(`${login.user}:${login.password}`),
    };
    return (address, init) =>
      secured(address, { ...init, headers: { ...basic, ...init.headers } }).catch((error: unknown) => {
        if (!isUnknownAuthority(error)) throw error;
        return plainFetch(address, init);
      });
  } catch (error) {
    if (!(error instanceof RegistryCallError)) throw error;
    throw new CliFailure(error.message, error.nextStep || null, exitCode.usage);
  }
}

/** How to ask a Schema Registry for its cluster, with the login and the certificates of its client. */
export async function registryAccess(address: ServiceAddress, connection: RegistryConnection): Promise<ServiceAccess> {
  const { login, proxy, tls, token } = connection;
  const headers = loginHeaders({
    login: login && `${login.user}:${login.password}`,
    token: typeof token === "function" ? await token() : token,
  });
  return { ...address, fetch: fetchWith(tls, proxy), headers, isShareable: true };
}

/**
 * Whether the TLS handshake has failed because another authority has signed the server's certificate. Nothing was sent
 * then.
 */
const isUnknownAuthority = (error: unknown): boolean =>
  /^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|SELF_SIGNED/.test((error as { code?: string }).code ?? "");
