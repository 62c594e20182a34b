// A small HTTP server for metrics and health checks. Supports only GET and HEAD on exact paths, without request bodies.
import { createServer, type Server, type ServerResponse } from "node:http";
import { machineName } from "../process/index.ts";
import { listenOn } from "../transport/listening.ts";
import { PageGuard } from "./page-guard.ts";
import { isProbePath } from "./probes.ts";

export type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
export type { ByteChannel, ByteChannelHandler } from "./byte-channel.ts";
export * from "./dormant.ts";
export * from "./held-port.ts";
export * from "./http-call.ts";
export * from "./http-client.ts";
export * from "./http-server.ts";
export * from "./page-guard.ts";
export * from "./probes.ts";
export * from "./reachable-hosts.ts";
export { takeUpgrade } from "./upgraded.ts";

export interface HttpPage {
  readonly contentType: string;
  /** The page's content. If it is a list, one part is sent per turn of the event loop, so that a long page does not block the loop. */
  readonly body: string | readonly string[];
  readonly status?: number;
}

export interface HttpListener {
  readonly host: string;
  readonly port: number;
  close(): Promise<void>;
}

/** The longest wait for a request's headers, and for the next request on an idle connection. */
const httpHeadersMsMax = 5_000;
const httpIdleMsMax = 30_000;
const httpConnectionCountMax = 64;

/**
 * Sends one part per turn of the event loop, and only after the previous part has been sent. So a slow reader does not cause copies of the parts to pile up in
 * memory.
 */
function sendParts(response: ServerResponse, parts: readonly string[], at: number): void {
  if (response.destroyed) return;
  if (at >= parts.length) {
    response.end();
    return;
  }
  const next = (): void => void setImmediate(() => sendParts(response, parts, at + 1));
  if (response.write(parts[at]!)) next();
  else response.once("drain", next);
}

type Pages = Readonly<Record<string, () => HttpPage | Promise<HttpPage>>>;

/** Listens on every address that the host name resolves to. Rejects with the system's error code (`EADDRINUSE` and so on). */
export async function listenHttp(
  options: { readonly host: string; readonly port: number },
  pages: Pages,
): Promise<HttpListener> {
  const guard = new PageGuard({ listening: [options.host], own: [machineName()] });
  const { host, port, servers } = await listenOn(options, () => serverOf(pages, guard));
  const close = (server: Server): Promise<void> =>
    new Promise((closed) => {
      server.close(() => closed());
      server.closeAllConnections();
    });
  return { host, port, close: () => Promise.all(servers.map(close)).then(() => {}) };
}

function serverOf(pages: Pages, guard: PageGuard): Server {
  const server = createServer({
    headersTimeout: httpHeadersMsMax,
    keepAliveTimeout: httpIdleMsMax,
    maxHeaderSize: 16_384,
  });
  server.maxConnections = httpConnectionCountMax;
  server.on("request", (request, response) => {
    const path = (request.url ?? "").split("?", 1)[0]!;
    const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
    if (!guard.acceptsHost(request.headers.host) && !isProbePath(path)) {
      const refusal = "this server listens on loopback only: address it as localhost or by its IP address\n";
      response.writeHead(403, { "content-type": "text/plain" }).end(refusal);
      return;
    }
    if (request.method !== "GET" && request.method !== "HEAD") {
      response.writeHead(405, { allow: "GET, HEAD" }).end();
      return;
    }
    if (page === undefined) {
      response.writeHead(404, { "content-type": "text/plain" }).end("not found\n");
      return;
    }
    const answer = ({ status = 200, contentType, body }: HttpPage): void => {
      if (typeof body !== "string") {
        response.writeHead(status, { "content-type": contentType });
        if (request.method === "HEAD") response.end();
        else sendParts(response, body, 0);
        return;
      }
      const bytes = Buffer.from(body);
      response.writeHead(status, { "content-type": contentType, "content-length": bytes.length });
      response.end(request.method === "HEAD" ? undefined : bytes);
    };
    Promise.resolve()
      .then(page)
      .then(answer, () =>
        answer({ status: 500, contentType: "text/plain", body: "the page could not be generated\n" }),
      );
  });
  return server;
}
