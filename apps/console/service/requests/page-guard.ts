// Refuses requests that the console's own page has not sent. Without a login, every site that is open in a browser on this machine could otherwise use the
// console. If such a site has made its own name point at this machine, the name shows in `Host`. If its page sends a request to the console's address, that
// shows in `Origin` and `Sec-Fetch-Site`.
import { isLoopbackHost, isProbePath, PageGuard } from "@blumfeld/host/http";
import type { RequestHead } from "@blumfeld/service";
import { ConsoleError } from "../base/console-error.ts";

export interface GuardOptions {
  /** The host names by which browsers may address the console, besides those of this machine's loopback. */
  readonly hosts: readonly string[];
  /** If every request needs a login, the console answers to any name. */
  readonly isLoginNeeded?: boolean;
}

export { isLoopbackHost };
export const hostsSetting = "blumfeld.hosts";

/** Returns the check that every request has to pass. It throws a ConsoleError for requests that the console's own page has not sent. */
export function pageGuard({ hosts, isLoginNeeded = false }: GuardOptions): (request: RequestHead) => void {
  const guard = new PageGuard({ listed: hosts });
  return ({ headers, method, path }) => {
    if (isProbePath(path)) return;
    const { host = "" } = headers;
    // The other services also answer to IP addresses and to their machine's name.
    if (!isLoginNeeded && !isLoopbackHost(host) && !guard.isListed(host))
      throw new ConsoleError(
        "FOREIGN_HOST",
        "the console is not addressed by this name",
        `use its address on this machine, or allow the name with ${hostsSetting}`,
      );
    if (method === "GET" || method === "HEAD") return;
    const site = headers["sec-fetch-site"];
    const isOwn = headers.origin === undefined ? site === undefined : guard.isOwnPage(headers);
    if (!isOwn || (site !== undefined && site !== "same-origin"))
      throw new ConsoleError(
        "FOREIGN_PAGE",
        "only the console's own page may send this request",
        `behind a proxy, keep the browser's Host header, or send it as X-Forwarded-Host and list the name in ${hostsSetting}`,
      );
    if (!/^application\/json\s*(;|$)/i.test(headers["content-type"] ?? ""))
      throw new ConsoleError("FOREIGN_PAGE", "the request has to be of the type application/json");
  };
}
