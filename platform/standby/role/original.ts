// Finds out whether the cluster from which a backup was taken still runs. No login is sent to its addresses, because
// they may belong to somebody else by now.
import { formatHostAndPort } from "@blumfeld/core/model/settings";
import { asKafkaError, Cluster } from "../base/index.ts";
import type { RestorePlan } from "../restore/index.ts";

/**
 * Connects to `host:port`. Returns the IP address and port of the server, or null if none keeps the connection open.
 * All addresses of this machine count as one.
 */
export type FindServer = (address: string) => Promise<string | null>;

const responseMsMax = 3_000;

/** Says why the original seems to run, by its addresses. Null if nothing but other clusters responds there. */
export async function signAtAddresses(
  { clusterId, sourceAddresses }: Pick<RestorePlan, "clusterId" | "sourceAddresses">,
  target: Cluster,
  findServer: FindServer,
): Promise<string | null> {
  const { nodes } = await target.admin.describeCluster();
  const ownAddresses = [...target.address.split(","), ...nodes.map(({ host, port }) => formatHostAndPort(host, port))];
  // A listener with TLS logs each probe, so the target is probed only if there is something to compare.
  let ownServers: Promise<(string | null)[]> | undefined;
  const asking = sourceAddresses.map(async (address) => {
    const server = await findServer(address);
    if (server === null) return null;
    ownServers ??= Promise.all(ownAddresses.map(findServer));
    if ((await ownServers).includes(server)) return null;
    const id = await clusterIdAt(address, target);
    if (id === null) return `a server that may be its original listens at ${address}`;
    return id === clusterId ? `its original still runs at ${address}` : null;
  });
  return (await Promise.all(asking)).find((sign) => sign !== null) ?? null;
}

/** Null if the server needs TLS or a login, or hangs. */
async function clusterIdAt(address: string, { options: { ports } }: Cluster): Promise<string | null> {
  const cluster = new Cluster({ bootstrapServers: address, ...(ports && { ports }) });
  try {
    await cluster.refresh(responseMsMax);
    return cluster.id;
  } catch (error) {
    asKafkaError(error);
    return null;
  } finally {
    await cluster.close();
  }
}
