// A service with the REST API of Flink's SQL gateway, for Flink's clients and for other programs.
import { dirname } from "node:path";
import type { SinkConnector, SourceConnector } from "@blumfeld/connect";
import type { DiskLock } from "@blumfeld/core/base";
import { atLeast, bool, long, low, medium, string } from "@blumfeld/core/model/settings";
import { FileDisk } from "@blumfeld/host/disk";
import { registryConnectionFrom } from "@blumfeld/registry/client/from-settings";
import {
  answer,
  defineService,
  defineServiceSettings,
  type HttpMethod,
  type HttpRequest,
  holdLock,
  type Service,
  type ServiceContext,
  type StartedService,
  setting,
} from "@blumfeld/service";
import type { JobHome } from "../jobs/job-home.ts";
import { SqlEngine } from "../session/engine.ts";
import { GatewayError } from "./gateway-error.ts";
import { apiVersions, gatewayRoutes } from "./gateway-routes.ts";
import { GatewaySessions } from "./gateway-sessions.ts";
import { jobRoutes } from "./job-routes.ts";
import { savepointRoutes } from "./savepoint-routes.ts";
import { topicAccessOf } from "./topic-access.ts";
import { withoutModules } from "./without-modules.ts";

const settings = defineServiceSettings({
  "sql-gateway.session.idle-timeout.ms": setting(
    long(600_000, low, atLeast(1_000)),
    "How long a session may be unused until it is closed.",
  ),
  "sql-gateway.functions.enable": setting(
    bool(false, medium),
    "Whether clients may create functions from modules on this machine, which run with the rights of the gateway, and catalogs from its folders.",
  ),
  "sql-gateway.catalog.dir": setting(
    string("", medium),
    "The folder where tables and views are stored. All sessions share them, and can use the logins in their options. Empty: they end with their session.",
  ),
  "schema.registry.url": setting(
    string("", medium),
    "The Schema Registry of topics and of tables that name none; several addresses of one registry are separated by commas. Its login is in `schema.registry.basic.auth.…`, its certificates in `schema.registry.ssl.…`. Empty: none.",
  ),
  "state.dir": setting(
    string("", medium),
    "The folder with the state of the jobs, which continue after a restart. Empty: it is only in memory, and they end with the service. `blum start` sets a folder beside the broker's data.",
  ),
});

const jsonType = "application/json; charset=UTF-8";
const idleCheckMs = 10_000;
/** How long the start waits for the cluster to say its id. */
const clusterMsMax = 5_000;

const answered = (status: number, errors: readonly string[]) =>
  answer({ status, headers: { "content-type": jsonType }, body: Buffer.from(JSON.stringify({ errors })) });

/** `ofConnect`: the connectors of Kafka Connect that tables can use. They are an argument, since a program may have its own. */
export function sqlServiceOf(ofConnect: readonly (SourceConnector | SinkConnector)[]): Service<typeof settings> {
  return defineService({
    name: "sql",
    title: "SQL gateway",
    // Flink's gateway listens on port 8083. Kafka Connect does so too, so this service has another port.
    port: 8084,
    settings,
    clusterPrefix: "client.",
    partPrefixes: ["schema.registry."],
    environmentPrefix: "SQL_GATEWAY_",
    mediaTypes: [jsonType],
    errorBody: ({ message }) => ({ errors: [message] }),
    start: (context) => start(context, ofConnect),
  });
}

async function start(
  context: ServiceContext<typeof settings>,
  ofConnect: readonly (SourceConnector | SinkConnector)[],
): Promise<StartedService> {
  const { clock, logger, random, timers } = context;
  const directory = context.settings.get("state.dir");
  const disk = new FileDisk();
  const registry =
    context.settings.get("schema.registry.url") === "" ? {} : { registry: registryConnectionFrom(context.settings) };
  const home =
    directory === ""
      ? {}
      : await homeOf(context).then(
          (found) => ({ home: found }),
          (err: unknown) => {
            // Jobs on files and databases need no cluster, and those on topics retry until it is there.
            logger.warn({ err }, "the cluster does not answer, so stored jobs keep the addresses that they have");
            return {};
          },
        );
  const lock = directory === "" ? null : await lockJobs(disk, directory);
  const catalogDirectory = context.settings.get("sql-gateway.catalog.dir");
  const engine = new SqlEngine({
    ofConnect,
    ...(catalogDirectory !== "" && { catalogDirectory }),
    directory: directory === "" ? null : directory,
    disk,
    clock,
    timers,
    random,
    logger,
    print: (line) => logger.info({ line }, "print"),
    ...registry,
    ...home,
  });
  await engine.continueJobs();
  const sessions = new GatewaySessions({
    openRunner: (properties, client) => {
      const runner = engine.openRunner(properties, topicAccessOf(context.cluster, context.settings.unknown, client));
      return context.settings.get("sql-gateway.functions.enable") ? runner : withoutModules(runner);
    },
    now: () => clock.wallMs(),
    idleMsMax: context.settings.get("sql-gateway.session.idle-timeout.ms"),
  });
  declareRoutes(context, [
    ...gatewayRoutes.map(({ handle, method, path, since }) => ({
      method,
      path,
      since,
      handle: (request: HttpRequest, version: number) => handle(request, sessions, version),
    })),
    ...[...jobRoutes(() => clock.wallMs()), ...savepointRoutes()].map(({ handle, method, path }) => ({
      method,
      path,
      since: 1,
      handle: (request: HttpRequest) => handle(request, engine.jobs),
    })),
  ]);
  let timer = timers.after(idleCheckMs, checkIdle);
  function checkIdle(): void {
    sessions
      .closeIdle()
      .catch((error: unknown) => logger.warn({ err: error }, "an idle SQL session could not be closed"));
    timer = timers.after(idleCheckMs, checkIdle);
  }
  return {
    async close() {
      timer.cancel();
      await sessions.closeAll();
      await engine.close();
      lock?.release();
    },
  };
}

/** Creates the folder of the jobs, and keeps other gateways out of it. They would run the same jobs a second time. */
async function lockJobs(disk: FileDisk, directory: string): Promise<DiskLock> {
  if (disk.status(directory) === null) {
    disk.makeDirectory(directory);
    disk.syncDirectory(dirname(directory));
  }
  return holdLock(`${directory}/.lock`, "stop the gateway that uses this folder, or choose another one in state.dir");
}

async function homeOf(context: ServiceContext<typeof settings>): Promise<JobHome> {
  const { clusterId } = await context.admin.describeCluster({ timeoutMs: clusterMsMax });
  const bootstrap = [context.cluster.bootstrapServers].flat().join(",");
  return { clusterId: clusterId ?? "", bootstrap, registry: context.settings.get("schema.registry.url") ?? "" };
}

const methods = ["GET", "POST", "PUT", "PATCH", "DELETE"] as const satisfies readonly HttpMethod[];

interface DeclaredRoute {
  readonly method: HttpMethod;
  readonly path: string;
  /** The first version of the API that has this route. */
  readonly since: number;
  readonly handle: (request: HttpRequest, version: number) => unknown;
}

/** As in Flink, a request for a known path with the wrong method is answered with 404, not 405. */
function declareRoutes({ http }: ServiceContext<typeof settings>, routes: readonly DeclaredRoute[]): void {
  const missing = ({ path }: HttpRequest) => answered(404, [`Not found: ${path}`]);
  const declared = new Map<string, Set<HttpMethod>>([["/*", new Set()]]);
  for (const route of routes) {
    for (const version of versionsOf(route)) {
      const path = `${version === null ? "" : `/v${version}`}${route.path}`;
      declared.set(path, (declared.get(path) ?? new Set()).add(route.method));
      // GET complete-statement has a body, so bodies are read with every method.
      http.route(route.method, path, { body: "json" }, (request) =>
        handled(() => route.handle(request, version ?? apiVersions.length)),
      );
    }
  }
  for (const [path, known] of declared) {
    for (const method of methods) if (!known.has(method)) http.route(method, path, { body: "none" }, missing);
  }
}

/** The versions of the API whose paths have this route, as in `/v2/info`. Null stands for the path without a version, `/info`. */
function versionsOf({ since }: DeclaredRoute): readonly (number | null)[] {
  return [null, ...apiVersions.map((_, i) => i + 1).filter((version) => version >= since)];
}

async function handled(work: () => unknown): Promise<unknown> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof GatewayError) return answered(error.status, error.errors);
    throw error;
  }
}
