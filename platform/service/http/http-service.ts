// The HTTP side of a service, built on fastify: declared routes, logins, errors in the service's own form, metrics and the access log. It does not open
// sockets; host/http does.
import type { Clock, Logger, Meter, Timers } from "@blumfeld/core/base";
import type { HttpHandler, IncomingMessage, ServerResponse } from "@blumfeld/host/http";
import { clientCertificateOf, type HttpServer, type PageGuard, restMsMax } from "@blumfeld/host/http";
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from "fastify";
import type { Credentials } from "../login/logins.ts";
import type { User } from "../login/user.ts";
import type { Audit } from "../rights/audit.ts";
import { sendAnswer, wholeAnswer } from "./answers.ts";
import { ArrivingBody } from "./arriving-body.ts";
import { AskedRequest, pathOf, type Sender } from "./asked-request.ts";
import { BodyReader, bodyBytesMax, parseJson } from "./body.ts";
import { byPath } from "./by-path.ts";
import { type Cors, corsHeaders, isPreflight } from "./cors.ts";
import { ForeignPages } from "./foreign-page.ts";
import { HttpError, httpErrorOf } from "./http-error.ts";
import { KeptAnswers, sendKept } from "./kept-answers.ts";
import { type MediaTypes, mediaTypeChooser } from "./media-type.ts";
import { RequestMetrics } from "./request-metrics.ts";
import {
  type Answer,
  type BodyKind,
  type DeclaredRoute,
  type Handler,
  type HttpMethod,
  type HttpRequest,
  isAnswer,
  type RouteOptions,
  type SocketHandler,
} from "./route.ts";
import { closeCodes } from "./text-socket.ts";

export interface HttpServiceParts {
  readonly server: HttpServer;
  readonly logger: Logger;
  /** The access log, which gets a line for each request. */
  readonly requestLog: Logger;
  readonly meter: Meter;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The media types of JSON responses. The first is the default; the others are sent to clients that ask for them. */
  readonly mediaTypes: MediaTypes;
  readonly errorBody: (error: HttpError) => unknown;
  readonly logIn: (credentials: Credentials) => User | Promise<User>;
  readonly audit: Pick<Audit, "change" | "failedLogin" | "request">;
  readonly cors: Cors | null;
  readonly pageGuard: PageGuard;
  /** Paths that need no login. A `*` at the end includes everything below a path. */
  readonly openPaths: readonly string[];
}

/** The most characters that one part of a path may have, between two slashes. */
const pathPartCharsMax = 8_192;
const methods: readonly HttpMethod[] = ["GET", "POST", "PUT", "PATCH", "DELETE"];

/** The part of a request that arrives before its body. */
export interface RequestHead {
  readonly method: string;
  /** The path as it was sent, without the query. */
  readonly path: string;
  readonly headers: IncomingMessage["headers"];
}

type Asked = FastifyRequest & { kept: Sender };

/** Routes check their requests themselves. With this function, fastify does not load its own compilers for schemas, which are larger than its other parts. */
function refuseSchemas(): never {
  throw new Error("a route of a service has a fastify schema; it has to check its requests itself");
}

export class HttpService {
  /** The routes that were declared. */
  readonly routes: DeclaredRoute[] = [];
  readonly #app: FastifyInstance;
  readonly #parts: HttpServiceParts;
  readonly #bodies: BodyReader;
  readonly #metrics: RequestMetrics;
  readonly #typeFor: (accept: string | undefined) => string;
  readonly #methodsOf = new Map<string, HttpMethod[]>();
  readonly #kept = new KeptAnswers();
  readonly #guards: ((request: RequestHead) => void)[] = [];
  readonly #pages: ForeignPages;
  #isHostChecked = true;
  #handler!: HttpHandler;
  #hasWebSockets = false;

  constructor(parts: HttpServiceParts) {
    this.#parts = parts;
    this.#pages = new ForeignPages(parts.pageGuard, parts.cors);
    this.#bodies = new BodyReader(parts.timers);
    this.#typeFor = mediaTypeChooser(parts.mediaTypes);
    this.#metrics = new RequestMetrics(parts.meter, parts.requestLog);
    this.#app = fastify({
      schemaController: { compilersFactory: { buildValidator: refuseSchemas, buildSerializer: refuseSchemas } },
      routerOptions: { ignoreTrailingSlash: true, maxParamLength: pathPartCharsMax },
      serverFactory: (handler) => {
        this.#handler = handler;
        return parts.server.server;
      },
      clientErrorHandler: (error, socket) => {
        if (!socket.writable) return void socket.destroy();
        socket.end(this.#rawRefusal(refusalOfClient(error.code)));
      },
      frameworkErrors: (error, _request, reply) =>
        this.#refuse(reply, new HttpError(error.statusCode ?? 400, error.message)),
    });
    // fastify does not parse any bodies. Each route says how its body is read, and the content type that the client declares does not matter.
    for (const method of this.#app.supportedMethods)
      this.#app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
    this.#app.decorateRequest("kept", null);
    this.#app.addHook("onRequest", (request, reply, done) => this.#begin(request as Asked, reply, done));
    this.#app.addHook("onResponse", (request, reply, done) => {
      this.#metrics.note(request, reply, (request as Asked).kept.user?.name ?? null);
      this.#discardRest(request.raw);
      done();
    });
    this.#app.setErrorHandler((error, _request, reply) => this.#refuse(reply, error));
    this.#app.setNotFoundHandler((_request, reply) => this.#refuse(reply, new HttpError(404, "HTTP 404 Not Found")));
  }

  /**
   * Declares a route, before the service is ready.
   * @example http.route("GET", "/subjects/:subject/versions", ({ params }) => versionsOf(params.subject));
   */
  route<Path extends string, Kind extends BodyKind = BodyKind>(
    method: HttpMethod,
    path: Path,
    ...rest: [handler: Handler<Path, Kind>] | [options: RouteOptions<Kind>, handler: Handler<Path, Kind>]
  ): void {
    const [options, handler] = rest.length === 1 ? [{} as RouteOptions<Kind>, rest[0]] : rest;
    const bytesMax = options.bodyBytesMax ?? bodyBytesMax;
    const kind = options.body ?? (method === "GET" || method === "DELETE" ? "none" : "json");
    const { revision } = options;
    if (options.webSocket !== undefined) this.#hasWebSockets = true;
    const known = this.#methodsOf.get(path);
    if (known === undefined) this.#methodsOf.set(path, [method]);
    else known.push(method);
    const isOpen = options.isOpen === true;
    const isChange = options.isChange ?? method !== "GET";
    this.routes.push({ method, path, isOpen });
    this.#app.route({
      method,
      url: path,
      config: { isOpen, isChange },
      handler: (request, reply) => {
        const { kept } = request as Asked;
        if (options.webSocket !== undefined && request.raw.headers.upgrade !== undefined)
          return this.#openSocket(request, reply, new AskedRequest(request, reply, undefined, kept), options.webSocket);
        const madeAt = revision?.();
        const respond = (result: unknown): FastifyReply | Promise<FastifyReply> => {
          const answer = answerOf(result);
          if (answer.isAudited !== false) this.#audit(request as Asked, answer.status, isChange);
          const type = this.#typeFor(request.raw.headers.accept);
          // With CORS, the headers of an answer depend on the request, so the answer is not cached for other requests.
          if (madeAt !== undefined && this.#parts.cors === null) {
            const whole = wholeAnswer(answer, type);
            if (whole !== null) {
              const { accept } = request.raw.headers;
              const note = this.#metrics.forRoute(method, path);
              this.#kept.keep(request.raw, { ...whole, note, revision: revision!, madeAt, accept });
              reply.hijack();
              sendKept(reply.raw, whole);
              return reply;
            }
          }
          return sendAnswer(reply, answer, type);
        };
        const handle = (body: unknown): unknown => {
          const asked: unknown = new AskedRequest(request, reply, body, kept);
          return handler(asked as Parameters<typeof handler>[0]);
        };
        if (kind !== "none")
          return this.#bodyOf(request as Asked, reply.raw, kind, bytesMax)
            .then(handle)
            .then(respond);
        const result = handle(undefined);
        return result instanceof Promise ? result.then(respond) : respond(result);
      },
    });
  }

  /** Whether the service responds to requests with this `Host` header. */
  acceptsHost(host: string): boolean {
    return this.#parts.pageGuard.acceptsHost(host);
  }

  /**
   * Adds a check that every request has to pass before anything else, whatever its path is. It throws an HttpError to
   * refuse the request. `checksHost`: it replaces the check of `Host`, for a service that has logins of its own.
   */
  guard(check: (request: RequestHead) => void, { checksHost = false } = {}): void {
    this.#guards.push(check);
    if (checksHost) this.#isHostChecked = false;
  }

  /** Why a request may not open a WebSocket for the service's other protocol. Null if it may. */
  refusalOfSocket({ headers, socket, url = "" }: IncomingMessage): string | null {
    const refusal = this.#pages.refusalOfSocket(headers);
    if (refusal !== null) this.#parts.audit.request(null, socket.remoteAddress ?? "", "GET", pathOf(url), 403);
    return refusal?.message ?? null;
  }

  has(path: string): boolean {
    return this.#methodsOf.has(path);
  }

  /** Starts to handle the server's requests, but those below the paths of `others`. No route can be declared after this. */
  async open(others: ReadonlyMap<string, HttpHandler> = new Map()): Promise<void> {
    for (const [url, allowed] of this.#methodsOf) {
      const others = methods.filter((method) => !allowed.includes(method));
      const headers = { allow: allowed.join(", ") };
      this.#app.route({
        method: "OPTIONS",
        url,
        handler: (_request, reply) => sendAnswer(reply, { status: 200, headers, body: headers.allow }, "text/plain"),
      });
      if (others.length > 0)
        this.#app.route({
          method: [...others],
          url,
          handler: (_request, reply) =>
            this.#refuse(reply, new HttpError(405, "HTTP 405 Method Not Allowed", { headers })),
        });
    }
    await this.#app.ready();
    const { clock, server } = this.#parts;
    if (this.#hasWebSockets) server.handleUpgrades(this.#handler);
    const handle: HttpHandler = (request, response) => {
      const kept = this.#kept.find(request);
      if (kept === null || !this.#pages.guard.acceptsHost(request.headers.host))
        return this.#handler(request, response);
      const startedMs = clock.monotonicMs();
      sendKept(response, kept);
      kept.note(request, clock.monotonicMs() - startedMs);
    };
    server.handle(byPath(others, handle));
  }

  close(): Promise<void> {
    return this.#app.close();
  }

  /** Runs for each request before its body is read, even if there is no route for its path. */
  #begin(request: Asked, reply: FastifyReply, done: (error?: Error) => void): void {
    const { cors, logIn, openPaths } = this.#parts;
    const { headers } = request.raw;
    const contentType = headers["content-type"];
    request.kept = { user: null };
    try {
      for (const check of this.#guards) check({ method: request.method, path: pathOf(request.url), headers });
    } catch (error) {
      return done(error as Error);
    }
    const foreignHost = this.#isHostChecked ? this.#pages.refusalOfHost(headers, request.url) : null;
    if (foreignHost !== null) return done(foreignHost);
    if (cors !== null) {
      reply.headers(corsHeaders(cors, headers));
      if (isPreflight(request.raw)) return void reply.code(200).send();
    }
    const foreignPost = request.method === "POST" ? this.#pages.refusalOfPost(headers, contentType) : null;
    if (foreignPost !== null) return done(foreignPost);
    const { isOpen } = request.routeOptions.config as { isOpen?: boolean };
    if (isOpen === true || isListed(openPaths, pathOf(request.url))) return done();
    try {
      const user = logIn({ authorization: headers.authorization, certificate: clientCertificateOf(request.raw) });
      if (user instanceof Promise) {
        const take = (found: User): void => {
          request.kept.user = found;
          done();
        };
        user.then(take, done);
        return;
      }
      request.kept.user = user;
    } catch (error) {
      return done(error as Error);
    }
    done();
  }

  /**
   * Lets a route's handler talk to the client through a WebSocket. If a page of another site opens a WebSocket, the browser does not ask the service first. So
   * the service itself checks which site the page is from.
   */
  async #openSocket(
    request: FastifyRequest,
    reply: FastifyReply,
    asked: HttpRequest<string>,
    handle: SocketHandler,
  ): Promise<void> {
    const { logger, timers } = this.#parts;
    const refusal = this.#pages.refusalOfSocket(request.raw.headers);
    if (refusal !== null) throw refusal;
    reply.hijack();
    const { acceptSocket } = await import("./web-socket.ts");
    const socket = await acceptSocket(request.raw, reply.raw, timers);
    try {
      await handle(asked, socket);
      socket.close(closeCodes.done, "");
    } catch (error) {
      const told = httpErrorOf(error);
      if (told.status >= 500) logger.error({ err: told.cause, path: pathOf(request.url) }, "a WebSocket failed");
      socket.close(told.status >= 500 ? closeCodes.failed : closeCodes.refused, told.message);
    }
  }

  async #bodyOf(
    { kept, raw: request }: Asked,
    response: ServerResponse,
    kind: BodyKind,
    bytesMax: number,
  ): Promise<unknown> {
    const encoding = request.headers["content-encoding"];
    // S3's clients call the framing of their uploads an encoding. The route that streams such a body removes it.
    const isFraming = kind === "stream" && encoding === "aws-chunked" && "x-amz-content-sha256" in request.headers;
    if (encoding !== undefined && encoding !== "identity" && !isFraming)
      throw new HttpError(415, `Content-Encoding ${encoding} is not supported; send the body as it is`);
    if (kind === "stream") return new ArrivingBody(request, this.#parts.timers);
    const userName = kept.user?.name ?? null;
    const bytes = await this.#bodies.read(request, bytesMax, userName);
    this.#bodies.hold(bytes.length, response, userName);
    return kind === "bytes" ? bytes : parseJson(bytes);
  }

  #refuse(reply: FastifyReply, error: unknown): FastifyReply | Promise<FastifyReply> {
    const request = reply.request as Asked;
    const failure = httpErrorOf(error);
    // Brokers close the connections of a token that expires, which fails the requests that are using them.
    const told = (failure.status >= 500 && request.kept?.user?.expiry?.()) || failure;
    if (told.status >= 500 && told.cause !== undefined && !(reply.raw.destroyed && isEndOfRequest(told.cause)))
      this.#parts.logger.error({ err: told.cause, path: pathOf(reply.request.url) }, "a request failed");
    const { isChange = false } = (request.routeOptions?.config ?? {}) as { isChange?: boolean };
    this.#audit(request, told.status, isChange && request.kept?.user != null);
    const answer = { status: told.status, headers: told.headers, body: this.#parts.errorBody(told) };
    return sendAnswer(reply, answer, this.#typeFor(reply.request.raw.headers.accept));
  }

  /** Writes refusals, and changes with their outcome, to the audit log. */
  #audit({ kept, method, raw, url }: Asked, status: number, isChange: boolean): void {
    if (status !== 401 && status !== 403 && !isChange) return;
    const { audit } = this.#parts;
    if (kept?.change !== undefined)
      audit.change(kept.user?.name ?? null, kept.change.access, status, kept.change.details);
    const address = raw.socket.remoteAddress ?? "";
    if (status === 401) audit.failedLogin(kept?.claimed ?? claimedName(raw.headers.authorization), address);
    else audit.request(kept?.user?.name ?? null, address, method, pathOf(url), status);
  }

  /** The response to bytes that are not valid HTTP, or that came too slowly. There is no request object to reply to. */
  #rawRefusal(error: HttpError): string {
    const body = JSON.stringify(this.#parts.errorBody(error));
    const type = this.#parts.mediaTypes[0];
    return `HTTP/1.1 ${error.status} ${error.message}\r\nContent-Type: ${type}\r\nContent-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`;
  }

  /** Reads and drops the rest of the request's body after the response. A client that goes on sending for too long is disconnected. */
  #discardRest(request: IncomingMessage): void {
    if (request.complete || request.destroyed) return;
    const deadline = this.#parts.timers.after(restMsMax, () => request.socket.destroy());
    request.once("close", () => deadline.cancel());
  }
}

function answerOf(result: unknown): Answer {
  return isAnswer(result) ? result : { status: result === undefined ? 204 : 200, headers: {}, body: result };
}

/** Whether the error only says that the client has gone before its response was complete. */
function isEndOfRequest(error: unknown): boolean {
  const { code, name } = error as { readonly code?: unknown; readonly name?: unknown };
  return code === "ERR_STREAM_PREMATURE_CLOSE" || name === "AbortError";
}

function refusalOfClient(code: string | undefined): HttpError {
  if (code === "HPE_HEADER_OVERFLOW") return new HttpError(431, "Request Header Fields Too Large");
  if (code === "ERR_HTTP_REQUEST_TIMEOUT") return new HttpError(408, "Request Timeout");
  return new HttpError(400, "Bad Request");
}

function isListed(paths: readonly string[], path: string): boolean {
  return paths.some((one) => (one.endsWith("*") ? path.startsWith(one.slice(0, -1)) : path === one));
}

/** The name in a header `Authorization` of the scheme Basic, for the audit log. Nothing has checked it. */
function claimedName(authorization: string | undefined): string | null {
  const text = Buffer.from(/^basic +(\S+)/i.exec(authorization ?? "")?.[1] ?? "", "base64").toString("utf8");
  return text.indexOf(":") > 0 ? text.slice(0, text.indexOf(":")) : null;
}
