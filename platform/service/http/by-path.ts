// Divides the requests of one server among several instances of a service.
import type { HttpHandler } from "@blumfeld/host/http";

/** Gives the requests below each path to its handler, without that path, and all others to `rest`. */
export function byPath(handlers: ReadonlyMap<string, HttpHandler>, rest: HttpHandler): HttpHandler {
  if (handlers.size === 0) return rest;
  return (request, response) => {
    const url = request.url ?? "";
    for (const [path, handle] of handlers) {
      // The addresses in a page are relative, so its own must end with a slash.
      if (url === path) return void response.writeHead(308, { location: `${path.split("/").at(-1)}/` }).end();
      if (!url.startsWith(`${path}/`)) continue;
      request.url = url.slice(path.length);
      return handle(request, response);
    }
    rest(request, response);
  };
}
