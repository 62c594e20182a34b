// Finds the SQL gateway for `blum sql --detach`, `blum sql jobs` and the other commands that use one.
import type { HttpFetch } from "@blumfeld/host/http";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";

export const { usual: gatewayDefault, variable: gatewayVariable } = calledServices.sql;

/** Rejects if the gateway belongs to another cluster. */
export async function gatewayOf(
  io: CliIo,
  flags: ConnectionFlags & { readonly gateway?: string },
): Promise<{ readonly url: string; readonly fetch: HttpFetch }> {
  const address = serviceAddress(io, flags, "sql", flags.gateway);
  const fetch = serviceFetch(io, flags, address.url);
  await requireSameCluster(io, flags, { ...address, fetch });
  return { url: address.url, fetch };
}
