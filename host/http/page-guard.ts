// Tells the requests that a browser sends for a page of another site from all others, for every HTTP server of the product.
// If the site has made its own name resolve to this machine (DNS rebinding), that name is in `Host`. If its page sends a
// request to the server's real address, the site is in `Origin`. A page can forge neither header.
import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";

export interface PageRules {
  /** The names that an operator has listed, as in `blumfeld.hosts`. */
  readonly listed?: readonly string[];
  /** The names that the server has anyway: its machine's, and those that it advertises. */
  readonly own?: readonly string[];
  /** The hosts on which the server listens. Unless all are loopback, a server without a list accepts any name. */
  readonly listening?: readonly string[];
  /** A server that asks for logins accepts any name, because a browser has no login for another site's name. */
  readonly hasLogin?: boolean;
}

/** The names by which containers reach the loopback of their machine. Public DNS has no `.internal`. */
const containerNames = ["host.docker.internal", "host.containers.internal"];

/** The name in a `Host` header: in lower case, and without the port, the brackets of IPv6, and a final dot. */
function hostNameOf(host: string): string {
  const lower = host.trim().toLowerCase();
  return isIP(lower) === 6 ? lower : lower.replace(/\.?(:\d*)?$/, "").replace(/^\[(.*)\]$/, "$1");
}

export function isLoopbackHost(host: string): boolean {
  const name = hostNameOf(host);
  return /(^|\.)localhost$/.test(name) || name === "::1" || (name.startsWith("127.") && isIP(name) === 4);
}

export class PageGuard {
  readonly #listed: ReadonlySet<string>;
  readonly #own: ReadonlySet<string>;
  readonly #isAnyName: boolean;
  /** Nearly all requests have the same header as the one before. */
  #lastAccepted: string | undefined;

  constructor({ hasLogin = false, listed = [], listening = [], own = [] }: PageRules) {
    this.#listed = new Set(listed.map(hostNameOf));
    this.#own = new Set([...own, ...listening, ...containerNames].map(hostNameOf));
    this.#isAnyName = hasLogin || (listed.length === 0 && !listening.every(isLoopbackHost));
  }

  /** Whether the server answers requests with this `Host`. `X-Forwarded-Host` does not count: a rebound page can set it. */
  acceptsHost(host: string | undefined): boolean {
    if (this.#isAnyName || host === this.#lastAccepted || host === undefined) return true;
    const name = hostNameOf(host);
    const isAccepted =
      name === "" || isIP(name) !== 0 || isLoopbackHost(name) || this.#own.has(name) || this.#listed.has(name);
    if (isAccepted) this.#lastAccepted = host;
    return isAccepted;
  }

  isListed(host: string): boolean {
    return this.#listed.has(hostNameOf(host));
  }

  /** Whether a request comes from a page at the server's own address, or from a program that is no browser. */
  isOwnPage({ host, origin, "x-forwarded-host": forwarded }: IncomingHttpHeaders): boolean {
    if (origin === undefined || (host !== undefined && isAt(origin, host))) return true;
    // Each proxy appends a name, so the first is the one that the browser has used.
    const first = typeof forwarded === "string" ? forwarded.split(",")[0]!.trim() : null;
    return first !== null && this.isListed(first) && isAt(origin, first);
  }
}

/** Browsers omit a scheme's default port. Other programs, such as Paho, write it in one of the headers or in both. */
function isAt(origin: string, host: string): boolean {
  const [, scheme, address] = /^([a-z]+):\/\/([^/]+)\/?$/.exec(origin.toLowerCase()) ?? [];
  if (address === undefined) return false;
  const defaultPort = scheme === "https" || scheme === "wss" ? /:443$/ : /:80$/;
  return address.replace(defaultPort, "") === host.toLowerCase().replace(defaultPort, "");
}
