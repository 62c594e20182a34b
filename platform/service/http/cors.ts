// Allows the web pages of other sites to read a service's responses (CORS), as the settings access.control.* say.
import type { IncomingHttpHeaders, IncomingMessage } from "@blumfeld/host/http";

export interface Cors {
  /** The allowed sites, or `*` for all. */
  readonly origins: readonly string[];
  readonly methods: string;
  /** The names of the headers that a page may send. Empty: a page may send all headers that it asks for. */
  readonly headers: string;
}

export function corsHeaders({ headers, methods, origins }: Cors, asked: IncomingHttpHeaders): Record<string, string> {
  const { origin } = asked;
  if (origin === undefined || !isAllowedPage({ origins }, origin)) return { vary: "origin" };
  const wanted = headers === "" ? asked["access-control-request-headers"] : headers;
  return {
    vary: "origin",
    "access-control-allow-origin": origins.includes("*") ? "*" : origin,
    ...(asked["access-control-request-method"] === undefined ? {} : { "access-control-allow-methods": methods }),
    ...(wanted === undefined ? {} : { "access-control-allow-headers": wanted }),
  };
}

/** Whether the CORS settings allow requests from pages with this origin. */
export function isAllowedPage(cors: Pick<Cors, "origins"> | null, origin: string | undefined): boolean {
  return cors !== null && (cors.origins.includes("*") || (origin !== undefined && cors.origins.includes(origin)));
}

/** Whether this is a CORS preflight request, with which a browser asks whether it may send the actual request. Such a request has no login. */
export function isPreflight({ headers, method }: IncomingMessage): boolean {
  return method === "OPTIONS" && headers.origin !== undefined && headers["access-control-request-method"] !== undefined;
}
