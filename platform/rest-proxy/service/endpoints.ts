// Declares the endpoints of the REST proxy as routes of the service. An answer gets the media type of the API that was called (v2 or v3), and an error gets
// this API's error code.
import { type Answer, answer, HttpError, type HttpRequest, type SocketHandler } from "@blumfeld/service";
import { restErrorOf } from "../base/errors.ts";
import { parseBody } from "../base/fields.ts";
import { checkAccept, formatOfContent, v2Type } from "../base/media-types.ts";
import { ProxiedRequest } from "../proxy/proxied-request.ts";
import type { RestContext, RestProxy } from "../proxy/rest-proxy.ts";
import type { RestRoute } from "../proxy/route.ts";
import { servicePath } from "../proxy/route.ts";
import { checkCluster } from "../v3/resource.ts";
import { forwardedUrl } from "./forwarded-url.ts";

const isV3 = ({ path }: Pick<RestRoute, "path">): boolean => path.startsWith("/v3");

/** Returns the endpoints that the settings `api.endpoints.allowlist` and `api.endpoints.blocklist` allow. */
export function allowedRoutes(
  routes: readonly RestRoute[],
  { settings }: Pick<RestContext, "settings">,
): readonly RestRoute[] {
  const allowed = settings.get("api.endpoints.allowlist");
  const blocked = settings.get("api.endpoints.blocklist");
  const isIn = (list: readonly string[], name: string): boolean =>
    list.some((one) => (one.endsWith("*") ? name.startsWith(one.slice(0, -1)) : name === one));
  return routes.filter((route) => {
    if (!settings.get(isV3(route) ? "api.v3.enable" : "api.v2.enable")) return false;
    return (allowed.length === 0 || isIn(allowed, route.name)) && !isIn(blocked, route.name);
  });
}

export function declareEndpoints(context: RestContext, proxy: RestProxy, routes: readonly RestRoute[]): void {
  const baseUrl = baseUrlFrom(context);
  for (const route of routes) {
    const { bodyBytesMax, isChange, method, path, webSocket } = route;
    const hasFields = route.request !== undefined && (route.body ?? "json") === "json";
    const body = hasFields ? "bytes" : route.body;
    const options = {
      ...(body === undefined ? {} : { body }),
      ...(bodyBytesMax === undefined ? {} : { bodyBytesMax }),
      ...(isChange === undefined ? {} : { isChange }),
      ...(webSocket === undefined ? {} : { webSocket: socketHandler(webSocket, proxy, baseUrl) }),
    };
    context.http.route(method, servicePath(path), options, async (request) => {
      const type = isV3(route) ? "application/json" : v2Type;
      const beganMs = context.clock.monotonicMs();
      try {
        const content = hasFields ? parseBody(request.body as Buffer) : request.body;
        const call = new ProxiedRequest(request, proxy, baseUrl, content);
        if (isV3(route)) checkCluster(call);
        else if (!path.endsWith("/records")) checkAccept(request.headers.accept);
        if (route.request !== undefined && method !== "GET") checkContent(request.headers, isV3(route));
        const result = typed(await route.handle(call), type, route.status);
        proxy.rates.note(beganMs, result.status >= 400);
        return result;
      } catch (error) {
        proxy.rates.note(beganMs, true);
        throw withType(restErrorOf(error), type);
      }
    });
  }
}

function socketHandler(
  talk: NonNullable<RestRoute["webSocket"]>,
  proxy: RestProxy,
  baseUrl: (request: HttpRequest) => string,
): SocketHandler {
  return async (request, socket) => {
    const call = new ProxiedRequest(request, proxy, baseUrl);
    try {
      checkCluster(call);
      await talk(call, socket);
    } catch (error) {
      throw restErrorOf(error);
    }
  };
}

/**
 * Throws an HttpError 415 unless the body has a media type of the API. Browsers let a page of another site send bodies of some other types without asking this
 * proxy first. Because these are refused, such a page can neither produce records nor change anything.
 */
function checkContent(headers: HttpRequest["headers"], isOfV3: boolean): void {
  if (!isOfV3) return void formatOfContent(headers);
  const { "content-type": type, origin } = headers;
  const isJson = type === undefined ? origin === undefined : /^application\/([\w.-]+\+)?json\b/i.test(type);
  if (!isJson) throw new HttpError(415, "HTTP 415 Unsupported Media Type: send application/json");
}

/** Gives the answer its media type, unless it has one. */
function typed(result: unknown, type: string, status: number | undefined): Answer {
  if (isAnswer(result)) return answer({ ...result, headers: { "content-type": type, ...result.headers } });
  if (result === undefined) return answer({ status: status ?? 204 });
  return answer({ status: status ?? 200, headers: { "content-type": type }, body: result });
}

const isAnswer = (result: unknown): result is Answer =>
  typeof result === "object" && result !== null && "status" in result && "headers" in result && "body" in result;

function withType(error: HttpError, type: string): HttpError {
  (error.headers as Record<string, string>)["content-type"] ??= type;
  return error;
}

/**
 * Returns the function that finds the proxy's address for a request. This is the advertised address with the scheme that the client uses, or else the address
 * that the client has called, which may be that of a reverse proxy.
 */
function baseUrlFrom({ http, settings }: RestContext): (request: HttpRequest) => string {
  const advertised = settings.get("advertised.listeners").map((url) => url.replace(/\/+$/, ""));
  const host = settings.get("host.name") ?? "";
  return ({ headers, origin }) => {
    const scheme = origin.slice(0, origin.indexOf(":") + 1);
    const found = advertised.find((url) => url.startsWith(scheme)) ?? advertised[0];
    if (found !== undefined) return found;
    if (host === "") return forwardedUrl(origin, headers, (name) => http.acceptsHost(name));
    const url = new URL(origin);
    return `${scheme}//${host}${url.port === "" ? "" : `:${url.port}`}`;
  };
}
