// Finds the SQL gateway for `blum sql --detach`, `blum sql jobs` and the other commands that use one.
import { errorMessage } from "@blumfeld/core/base";
import type { HttpFetch } from "@blumfeld/host/http";
import { type ConnectionFlags, timeoutMsOf, withAdmin } from "@blumfeld/terminal/connection/connection";
import { clusterIdOf, requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";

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

/** The gateway of the command's cluster. Undefined if none runs at the address that --detach would use. */
export async function runningGateway(
  io: CliIo,
  flags: ConnectionFlags,
): Promise<Awaited<ReturnType<typeof gatewayOf>> | undefined> {
  const address = serviceAddress(io, flags, "sql");
  const fetch = serviceFetch(io, flags, address.url);
  // Flink's gateway tells no id, and nothing shows that it uses this cluster.
  const theirs = await clusterIdOf({ ...address, fetch }, timeoutMsOf(flags)).catch((error: unknown) => {
    io.error(`warning: the SQL gateway cannot be used: ${plainText(errorMessage(error))}\n`);
    return null;
  });
  if (!theirs) return undefined;
  const ours = await withAdmin(io, flags, async (admin) => (await admin.describeCluster()).clusterId);
  return ours === theirs ? { url: address.url, fetch } : undefined;
}
