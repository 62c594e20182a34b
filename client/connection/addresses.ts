// Parses bootstrap addresses: `host:port`, with IPv6 in brackets, as a list or a comma-separated string. Does not look up the host names.

/** The address of a broker. */
export interface BrokerAddress {
  readonly host: string;
  readonly port: number;
  /** The broker's node id. Missing for a bootstrap address, because the client does not know which broker has it. */
  readonly nodeId?: number;
}

const bootstrapServerCountMax = 1000;

/** Returns the addresses in the given order without duplicates. If one of them is invalid, returns what is wrong with it instead. */
export function parseBootstrapServers(
  servers: string | readonly string[],
): { readonly addresses: BrokerAddress[] } | { readonly problem: string } {
  const parts = (typeof servers === "string" ? servers.split(",") : servers).map((part) => part.trim());
  const addresses: BrokerAddress[] = [];
  const seen = new Set<string>();
  for (const part of parts) {
    if (part === "" || seen.has(part)) continue;
    seen.add(part);
    const match = /^(?:[A-Za-z_]+:\/\/)?(?:\[([0-9A-Fa-f:.%]+)\]|([^:[\]/\s]+)):(\d{1,5})$/.exec(part);
    const port = Number(match?.[3]);
    if (match === null || port < 1 || port > 65535) {
      return { problem: `bootstrapServers: "${part}" is not host:port with a port from 1 to 65535` };
    }
    addresses.push({ host: (match[1] ?? match[2])!, port });
  }
  if (addresses.length === 0) return { problem: "bootstrapServers is empty; give at least one host:port" };
  if (addresses.length > bootstrapServerCountMax) {
    return { problem: `bootstrapServers: ${addresses.length} addresses are more than ${bootstrapServerCountMax}` };
  }
  return { addresses };
}
