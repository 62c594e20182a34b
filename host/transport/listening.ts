// Binds a port on every address of this machine that a host name resolves to. On most machines `localhost` is both ::1 and 127.0.0.1. If only one were bound,
// clients that connect to the other would be refused.
import dns from "node:dns";
import net, { isIP, type LookupFunction } from "node:net";

/** Resolves names as the system does. */
export const systemLookup: LookupFunction = (host, options, callback) => dns.lookup(host, options, callback);

export interface ListenPlace {
  readonly host: string;
  /** The port to bind. 0: any port that is free on all of the addresses. */
  readonly port: number;
  readonly backlog?: number;
  /** Whether 127.0.0.1 means only that address. Otherwise ::1 is bound too, because `localhost` may be either. */
  readonly isExact?: boolean;
}

export interface BoundServers<Server extends net.Server> {
  /** The servers that are listening, one for each address. */
  readonly servers: readonly Server[];
  /** The first of the bound addresses, an IPv4 one if there is any. */
  readonly host: string;
  readonly port: number;
}

/** The most attempts to find a port that is free on every address. */
const freePortTriesMax = 20;
/** Errors that mean that the address belongs to another machine, or that this machine lacks its address family. */
const notHereCodes: readonly (string | undefined)[] = ["EADDRNOTAVAIL", "EAFNOSUPPORT"];

/**
 * Listens on every address of this machine that the host name resolves to. Rejects with the system's error code if no address can be bound, or if the port is
 * in use on one of them.
 */
export async function listenOn<Server extends net.Server>(
  place: ListenPlace,
  serverOf: () => Server,
  lookup: LookupFunction = systemLookup,
): Promise<BoundServers<Server>> {
  const addresses = await addressesOf(place.host, lookup);
  if (place.host === "127.0.0.1" && place.isExact !== true)
    // Nobody has asked for ::1, so a failure there must not prevent the start. One at 127.0.0.1 comes again.
    return bindAtOnePort([place.host, "::1"], place, serverOf).catch(() => bindAll(addresses, place, serverOf));
  return bindAtOnePort(addresses, place, serverOf);
}

async function bindAtOnePort<Server extends net.Server>(
  addresses: readonly string[],
  place: ListenPlace,
  serverOf: () => Server,
): Promise<BoundServers<Server>> {
  for (let tries = 1; ; tries++) {
    try {
      return await bindAll(addresses, place, serverOf);
    } catch (error) {
      const isTakenOnOne = place.port === 0 && addresses.length > 1 && codeOf(error) === "EADDRINUSE";
      if (!isTakenOnOne || tries === freePortTriesMax) throw error;
    }
  }
}

async function bindAll<Server extends net.Server>(
  addresses: readonly string[],
  { backlog, port }: ListenPlace,
  serverOf: () => Server,
): Promise<BoundServers<Server>> {
  const servers: Server[] = [];
  let first: net.AddressInfo | null = null;
  let notHere: unknown = null;
  for (const host of addresses) {
    const server = serverOf();
    try {
      await bind(server, { host, port: first?.port ?? port, ...(backlog === undefined ? {} : { backlog }) });
    } catch (error) {
      notHere = error;
      if (notHereCodes.includes(codeOf(error))) continue;
      for (const bound of servers) bound.close();
      throw error;
    }
    servers.push(server);
    first ??= server.address() as net.AddressInfo;
  }
  if (first === null) throw notHere;
  return { servers, host: first.address, port: first.port };
}

function bind(server: net.Server, options: net.ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(options, () => {
      server.off("error", reject);
      // The error means that one connection could not be accepted, for example because no file descriptor was left. Later connections may still be accepted.
      server.on("error", () => {});
      resolve();
    });
  });
}

/** The addresses of a host name, IPv4 ones first, as in Java. An IP address or an empty host is returned as it is. */
async function addressesOf(host: string, lookup: LookupFunction): Promise<readonly string[]> {
  if (host === "" || isIP(host) !== 0) return [host];
  const found = await new Promise<readonly dns.LookupAddress[]>((resolve, reject) => {
    lookup(host, { all: true }, (error, addresses) => {
      if (error === null) resolve(addresses as dns.LookupAddress[]);
      else reject(error);
    });
  });
  const addresses = [...found].sort((one, other) => one.family - other.family).map(({ address }) => address);
  return [...new Set(addresses)];
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}
