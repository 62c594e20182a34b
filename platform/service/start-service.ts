// Starts and stops a service: settings, logger, metrics, addresses, and the service's own start. This is the same for a service that is a program of its own,
// part of another program, or beside a broker.

import { Admin, type ClientOptions } from "@blumfeld/client";
import { type Logger, mebibyte } from "@blumfeld/core/base";
import type { ClusterRole } from "@blumfeld/core/model";
import type { Settings } from "@blumfeld/core/model/settings";
import { type HttpHandler, HttpServer, livePage, probePage, probePages } from "@blumfeld/host/http";
import { silentLogger } from "@blumfeld/host/logging";
import { MetricRegistry, metricsContentType } from "@blumfeld/host/metrics";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { CertificateWatch } from "@blumfeld/host/security";
import { TcpNetwork } from "@blumfeld/host/transport";
import { type BesideBroker, clientIdPrefixOf, removePredecessors } from "./beside-broker.ts";
import { holdLock } from "./hold-lock.ts";
import { errorBody, HttpError } from "./http/http-error.ts";
import { HttpService } from "./http/http-service.ts";
import { bind, listenersFrom, pageGuardFrom } from "./http/listeners.ts";
import { answer, type DeclaredRoute } from "./http/route.ts";
import { type Below, refuseOwnListeners, sourcesBelow } from "./instance-below.ts";
import { Logins } from "./login/logins.ts";
import { Audit } from "./rights/audit.ts";
import { Owners } from "./rights/owners.ts";
import { Rights } from "./rights/rights.ts";
import { hasRecords, RoleWatch } from "./role-watch.ts";
import type { Service, ServiceContext, StartedService } from "./service.ts";
import {
  auditFrom,
  certificateUsersOf,
  clientStoresOf,
  corsFrom,
  factsFrom,
  limitsFrom,
  loginFrom,
  peerFetchFrom,
} from "./service-parts.ts";
import type { ServiceDefinitions } from "./settings/definition.ts";
import { type HttpSettings, httpSettings } from "./settings/http-settings.ts";
import { readSettings, type SettingsSources } from "./settings/read-settings.ts";

export interface ServiceOptions extends SettingsSources {
  /** The cluster's brokers, as `host:port`. */
  readonly bootstrapServers?: string | undefined;
  /** Further options for the service's own Kafka clients, such as their login. */
  readonly client?: Partial<ClientOptions> | undefined;
  /**
   * The host to listen on. It overrides `listeners` in a properties file, but not `listeners` in `properties`. Default: 127.0.0.1, or every address if there is
   * a properties file.
   */
  readonly host?: string | undefined;
  /** The port to listen on; 0 for any free port. Default: the service's usual port, such as 8081 for the Schema Registry. */
  readonly port?: number | undefined;
  /** Set by `blum start --with`, in place of `host` and `port`. */
  readonly beside?: BesideBroker | undefined;
  /** Where the service writes its log. Default: nothing is logged. */
  readonly logger?: Logger | undefined;
  /** The levels of the service's `logger`, if they can be changed. Default: they cannot. */
  readonly loggers?: ServiceContext["loggers"] | undefined;
  /** Where the service registers its metrics. Default: a new MetricRegistry for this service alone. */
  readonly metrics?: MetricRegistry | undefined;
  /** Called if the service stops by itself because of an error. It is already closing then. */
  readonly onFailure?: ((error: unknown) => void) | undefined;
  /** Called if the service stops by itself because nobody needs it any more. It is already closing then. */
  readonly onEnd?: (() => void) | undefined;
  /**
   * Called if the service stops because its cluster has got another role, as at a standby's promotion. It is already
   * closing then: start it again when `close` has resolved. Default: `onFailure` is called.
   */
  readonly onRoleChange?: ((role: ClusterRole) => void) | undefined;
}

export interface RunningService extends AsyncDisposable {
  readonly name: string;
  /** The service's first address, such as `http://127.0.0.1:8081`. */
  readonly url: string;
  readonly urls: readonly string[];
  /**
   * The addresses for clients on other machines, in the same order as `urls`. A listener on loopback has the same
   * address in both.
   */
  readonly remoteUrls: readonly string[];
  /** The port on which the service listens unless it is told otherwise. */
  readonly usualPort: number;
  /** The port that the service would have had beside a broker if no other program had taken it. */
  readonly takenPort: number | undefined;
  /** Whether requests need a login or a client certificate. */
  readonly hasLogin: boolean;
  /** True if the service only responds with 503, because its cluster is a standby. */
  readonly isWaiting?: boolean;
  /** The HTTP routes that the service has. */
  readonly routes: readonly DeclaredRoute[];
  /** The setting `shutdown.graceful.ms`. */
  readonly gracefulMs: number;
  readonly metrics: MetricRegistry;
  /** Ends idle connections, waits for running requests (`shutdown.graceful.ms`), and stops the service. */
  close(): Promise<void>;
}

/** The most memory that unfinished answers of the cluster's brokers may take, for all Kafka clients of a service together. */
const answerBytesMax = 4 * 1024 * mebibyte;

/** How long a start waits for the cluster's role. The broker beside a service is known to run, and may only be busy. */
const roleMsMax = { beside: 30_000, alone: 2_000 };
const waitingText = "waits until its cluster, which is a standby, is promoted or restored";

/** Starts a service. Resolves when the service can answer. Rejects with SettingsRefused or ServiceRefused, whose messages say what to do. */
export async function startService<D extends ServiceDefinitions>(
  service: Service<D>,
  options: ServiceOptions,
): Promise<RunningService> {
  return (await startInstance(service, options, null)).running;
}

async function startInstance<D extends ServiceDefinitions>(
  service: Service<D>,
  options: ServiceOptions,
  below: Below | null,
): Promise<{ readonly running: RunningService; readonly server: HttpServer }> {
  const logger = (options.logger ?? silentLogger).child({ logger: service.name, ...(below && { at: below.path }) });
  const { beside } = options;
  const read = readSettings(
    { ...service, definitions: { ...httpSettings, ...service.settings } },
    sourcesOf(service.clusterPrefix, options),
  );
  for (const { message, name } of read.warnings) logger.warn({ setting: name }, message);
  const { settings } = read;
  const http = settings as unknown as Settings<HttpSettings>;
  if (below !== null) refuseOwnListeners(http, below);
  // A service may have many Kafka clients, such as those of Connect's tasks. They all use this network, and so share its memory for the data that they receive.
  const network = new TcpNetwork({ receiveBytesMax: answerBytesMax });
  const prefix = beside === undefined ? null : clientIdPrefixOf(service.name, beside);
  const clientId = prefix === null ? service.name : prefix + systemRandom.bytes(4).toString("hex");
  const own = { clientId, logger, ports: { network } };
  const cluster: ClientOptions = { ...own, ...read.cluster, ...options.client };
  const ports = { clock: systemClock, timers: systemTimers, random: systemRandom, logger };
  const usualPort = usualPortOf(service, http);
  const place = placeOf(usualPort, options, olderPlaceOf(service, settings.unknown));
  const listeners = below?.listeners ?? listenersFrom(http, place, ports, service.protocol);
  const metrics = options.metrics ?? new MetricRegistry();
  const closers: (() => Promise<unknown> | unknown)[] = [];
  const closeAll = closeOnce(closers, logger);
  let isClosing = false;
  const close = (): Promise<void> => {
    isClosing = true;
    return closeAll();
  };
  const fail = (error: unknown): void => {
    // A part that is closed while it still starts, such as the member of a group, reports that as an error.
    if (isClosing) return logger.debug({ err: error }, "a part has failed during the stop");
    logger.error({ err: error }, `${service.title} stops`);
    options.onFailure?.(error);
    void close();
  };
  const end = (): void => {
    logger.info({}, `${service.title} is not needed any more, and stops`);
    options.onEnd?.();
    void close();
  };
  const onRoleChange = (role: ClusterRole): void => {
    const reason = `the cluster is now a ${role}`;
    if (isClosing || options.onRoleChange === undefined) return fail(new Error(`${reason}; start the service again`));
    logger.warn({}, `${service.title} starts again, because ${reason}`);
    options.onRoleChange(role);
    void close();
  };
  // A service that is closed during its start would leave the parts running that it opens afterwards.
  const change = { role: null as ClusterRole | null, isStarting: true };
  try {
    if (beside?.lockFile != null) {
      const lock = await holdLock(beside.lockFile, "end that process, which an earlier `blum start` has left behind");
      closers.push(() => lock.release());
    }
    const logins = new Logins({ ...ports, ...loginFrom(http, cluster) });
    closers.push(() => logins.close());
    const admin = new Admin(cluster);
    closers.push(() => admin.close());
    const onChange = (role: ClusterRole): void => {
      change.role = role;
      if (!change.isStarting) onRoleChange(role);
    };
    const copiedTopic = service.copiedTopicSetting && settings.formatValue(service.copiedTopicSetting);
    const hasData = copiedTopic ? () => hasRecords(admin, copiedTopic) : undefined;
    const roles = service.followsRole === true ? new RoleWatch({ ...ports, admin, hasData, onChange }) : null;
    closers.push(() => roles?.close());
    const certificates = new CertificateWatch(certificateUsersOf(listeners, cluster, ports), {
      ...ports,
      meter: metrics,
    });
    certificates.addStores(service.title, clientStoresOf(settings.unknown));
    closers.push(() => certificates.close());
    const { delegation } = logins;
    const audit = new Audit({ ...ports, ...delegation, ...auditFrom(http), serviceName: service.name });
    const rights = new Rights({ ...ports, ...delegation, audit });
    const owners = new Owners(delegation, logins.self, rights);
    closers.push(
      () => audit.close(),
      () => owners.close(),
      () => rights.close(),
    );
    const state: { started: StartedService | null } = { started: null };
    let isWaiting = false;
    const server = new HttpServer(limitsFrom(http, service.protocol), (request, response) => {
      // `/live` must answer while the service is loading its state. Otherwise a supervisor such as Kubernetes might end the process.
      if (request.url === "/live")
        return void response.writeHead(livePage.status, { "content-type": livePage.contentType }).end(livePage.body);
      response.writeHead(503, { "retry-after": "1", "content-type": service.mediaTypes?.[0] ?? "application/json" });
      response.end(
        JSON.stringify(
          (service.errorBody ?? errorBody)(
            new HttpError(503, `${service.title} ${isWaiting ? waitingText : "is starting"}`),
          ),
        ),
      );
    });
    if (http.get("http2.enabled")) server.acceptHttp2();
    const routes = new HttpService({
      server,
      logger,
      requestLog: logger.child({ logger: `${service.name}.requests` }),
      meter: metrics,
      clock: systemClock,
      timers: systemTimers,
      mediaTypes: service.mediaTypes ?? ["application/json"],
      errorBody: service.errorBody ?? errorBody,
      logIn: (credentials) => logins.userOf(credentials),
      audit,
      cors: corsFrom(http),
      pageGuard: pageGuardFrom(http, listeners, factsFrom(http).hasLogin),
      openPaths: http.get("authentication.skip.paths"),
    });
    closers.push(
      () => state.started?.close(),
      () => routes.close(),
    );
    closers.push(
      () => server.stop(http.get("shutdown.graceful.ms")),
      () => state.started?.stopping?.(),
    );
    metrics.gauge("blumfeld_http_connections", "Open connections of the service.", () => server.connectionCount);
    const otherPorts = http.get("listeners").length === 0 ? place.otherPorts : [];
    const { remoteUrls, urls } =
      below ??
      (await bind(server, listeners, {
        otherPorts,
        held: beside?.held,
        setting: beside === undefined ? "listeners" : `${service.name}.listeners`,
      }));
    const groupId = service.groupSetting === undefined ? service.groupId : settings.formatValue(service.groupSetting);
    if (prefix !== null && groupId != null)
      removePredecessors(admin, groupId, (id) => id.startsWith(prefix) && id !== clientId).catch((err: unknown) =>
        logger.info({ err }, "members that an earlier process has left in the group stay until their sessions end"),
      );
    const others = new Map<string, HttpHandler>();
    const startBelow: ServiceContext["startBelow"] = async (path, other, sources) => {
      const shared = { path, settings: http, listeners, urls, remoteUrls };
      const own = { ...sourcesBelow(other, sources, shared, options), logger: options.logger, onFailure: fail };
      const { running, server: taker } = await startInstance(other, own, shared);
      // It closes last, when the server has no requests in flight for it.
      closers.unshift(() => running.close());
      others.set(path, (request, response) => taker.take(request, response));
    };
    const context: ServiceContext<D> = {
      ...ports,
      settings,
      http: routes,
      serve: (protocol) => server.serve(protocol, (request) => routes.refusalOfSocket(request)),
      logIn: (credentials) => logins.userOf(credentials),
      logInWithPassword: (name, password) => logins.withPassword(name, password),
      logInWithToken: (token) => logins.withToken(token),
      logInByExchange: (mechanism) => logins.exchange(mechanism),
      hasLogin: factsFrom(http).hasLogin,
      rights,
      owners,
      audit,
      urls,
      remoteUrls,
      peerFetch: peerFetchFrom(http, ports),
      cluster,
      admin,
      isRehearsal: async () => (await roles?.isRehearsal()) ?? false,
      certificates,
      loggers: options.loggers ?? null,
      meter: metrics,
      basePath: below?.path ?? "",
      startBelow,
      fail,
      end,
    };
    isWaiting = (await roles?.mustWait(roleMsMax[beside === undefined ? "alone" : "beside"])) === true;
    if (isWaiting) logger.warn({ urls }, `${service.title} ${waitingText}`);
    else {
      state.started = await service.start(context);
      declareOwnRoutes(routes, metrics, () => state.started);
      await routes.open(others);
      logger.info({ urls }, `${service.title} is ready`);
    }
    if (beside?.held !== undefined) await server.inherit(listeners[0]!.tls);
    change.isStarting = false;
    if (change.role !== null) onRoleChange(change.role);
    const takenPort = otherPorts.length > 0 && !urls[0]!.endsWith(`:${place.port}`) ? place.port : undefined;
    const facts = { name: service.name, url: urls[0]!, urls, remoteUrls, usualPort, takenPort, ...factsFrom(http) };
    return {
      server,
      running: { ...facts, isWaiting, routes: routes.routes, metrics, close, [Symbol.asyncDispose]: close },
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Returns a function that calls the closers in reverse order, each only once. If one fails, the others still run. */
function closeOnce(closers: (() => Promise<unknown> | unknown)[], logger: Logger): () => Promise<void> {
  let closing: Promise<void> | null = null;
  const closeAll = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) {
      try {
        await closer();
      } catch (error) {
        logger.error({ err: error }, "a part of the service did not close cleanly");
      }
    }
  };
  return () => {
    closing ??= closeAll();
    return closing;
  };
}

function sourcesOf(prefix: string, options: ServiceOptions): SettingsSources {
  const { beside, bootstrapServers, properties } = options;
  const sources = { ...options, defaults: { ...beside?.defaults, ...options.defaults } };
  if (bootstrapServers === undefined) return sources;
  return { ...sources, properties: { [`${prefix}bootstrap.servers`]: bootstrapServers, ...properties } };
}

/**
 * The host and port to listen on. `isGiven`: whether they override the setting `listeners` from the file `propertiesFile`. They do if the caller has given
 * `host` or `port`, unless the option `properties` has `listeners` too.
 */
function placeOf(
  usualPort: number,
  { beside, host, port, properties, propertiesFile }: ServiceOptions,
  older: Pick<ServiceOptions, "host" | "port">,
) {
  if (beside !== undefined) {
    const [first = usualPort, ...otherPorts] = beside.ports.map((one) => (one === "usual" ? usualPort : one));
    return { host: beside.host, port: first, otherPorts, isGiven: false };
  }
  return {
    otherPorts: [],
    host: host ?? older.host ?? (propertiesFile === undefined ? "127.0.0.1" : "0.0.0.0"),
    port: port ?? older.port ?? usualPort,
    isGiven: (host !== undefined || port !== undefined) && properties?.listeners === undefined,
  };
}

/** Where the service's older settings say that it listens. Kubernetes may set the port's variable to a URL. */
function olderPlaceOf({ olderListener }: Pick<Service, "olderListener">, given: ReadonlyMap<string, string>) {
  const [host, port] = [olderListener?.host, olderListener?.port].map((name) => given.get(name ?? "")?.trim() ?? "");
  return { host: host || undefined, port: /^\d+$/.test(port!) ? Number(port) : undefined };
}

/** The default port of a service. If the service speaks another protocol than HTTP, the port depends on whether there is a key for TLS. */
function usualPortOf({ port, protocol }: Pick<Service, "port" | "protocol">, settings: Settings<HttpSettings>): number {
  const hasKey = settings.isGiven("ssl.keystore.location") || settings.isGiven("ssl.keystore.key");
  // Only the services that replace one of Confluent's have the setting `port`.
  const given = Object.hasOwn(settings.definitions, "port") ? settings.formatValue("port" as never) : null;
  return given !== null ? Number(given) : hasKey && protocol !== undefined ? protocol.securePort : port;
}

/** Declares the routes that every service has, unless the service has declared them itself. */
function declareOwnRoutes(routes: HttpService, metrics: MetricRegistry, started: () => StartedService | null): void {
  const trouble = () => started()?.trouble?.() ?? null;
  metrics.gauge("blumfeld_service_healthy", "1 if the service can do its work, 0 while /health says why not.", () =>
    Number(trouble() === null),
  );
  for (const [path, page] of Object.entries(probePages(() => probePage(trouble())))) {
    if (routes.has(path)) continue;
    routes.route("GET", path, { isOpen: true }, () => {
      const { body, contentType, status } = page();
      return answer({ status, headers: { "content-type": contentType }, body });
    });
  }
  if (!routes.has("/metrics"))
    routes.route("GET", "/metrics", async ({ user }) => {
      const all = await metrics.render();
      const body = (await started()?.metricsFor?.(user, all)) ?? all;
      return answer({ headers: { "content-type": metricsContentType }, body });
    });
}
