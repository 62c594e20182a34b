// A service with the REST API of Flink's SQL gateway, for Flink's clients and for other programs.

import type { SinkConnector, SourceConnector } from "@blumfeld/connect";
import { housekeepingMs, within } from "@blumfeld/core/base";
import { freshnessPath, type StepReport } from "@blumfeld/core/freshness";
import { FileDisk } from "@blumfeld/host/disk";
import { confineRedirects } from "@blumfeld/host/http";
import { registryConnectionFrom } from "@blumfeld/registry/client/from-settings";
import {
  answer,
  defineService,
  type HttpMethod,
  type HttpRequest,
  homeCatalog,
  type Service,
  type ServiceContext,
  type StartedService,
  serveClusterId,
  serveSecrets,
} from "@blumfeld/service";
import type { Failover } from "../failover/failover.ts";
import { replacedIdIn } from "../jobs/job-replacement.ts";
import type { Jobs } from "../jobs/jobs.ts";
import { resumeJob, SqlEngine } from "../session/engine.ts";
import { withCarriedJobsMoved } from "./carried-jobs.ts";
import { absentJobStep, ExpectedJobs } from "./expected-jobs.ts";
import { GatewayError } from "./gateway-error.ts";
import { askLeader, failoverOf, withFailover } from "./gateway-failover.ts";
import { GatewayHome } from "./gateway-home.ts";
import { apiVersions, gatewayRoutes } from "./gateway-routes.ts";
import { GatewaySessions } from "./gateway-sessions.ts";
import { type GatewaySettings, gatewaySettings } from "./gateway-settings.ts";
import { watchJobCertificates } from "./job-certificates.ts";
import { declareFreshnessMetrics, jobSteps } from "./job-freshness.ts";
import { declareJobMetrics, visibleJobMetrics } from "./job-metrics.ts";
import { jobRoutes } from "./job-routes.ts";
import { noteOutlines } from "./job-tables.ts";
import { lockJobs } from "./jobs-lock.ts";
import { RehearsalRefusal } from "./rehearsal.ts";
import { GatewayRights } from "./rights/gateway-rights.ts";
import { savepointRoutes } from "./savepoint-routes.ts";
import { withoutModules } from "./without-modules.ts";

const jsonType = "application/json; charset=UTF-8";
const idleCheckMs = 10_000;
/** How long the start waits for the election, and for the checkpoints of a takeover. */
const takeoverMsMax = 30_000;

const answered = (status: number, errors: readonly string[]) =>
  answer({ status, headers: { "content-type": jsonType }, body: Buffer.from(JSON.stringify({ errors })) });

/** `ofConnect`: the connectors of Kafka Connect that tables can use. They are an argument, since a program may have its own. */
export function sqlServiceOf(ofConnect: readonly (SourceConnector | SinkConnector)[]): Service<GatewaySettings> {
  return defineService({
    name: "sql",
    title: "SQL gateway",
    // Flink's gateway listens on port 8083. Kafka Connect does so too, so this service has another port.
    port: 8084,
    settings: gatewaySettings,
    olderNames: { "state.checkpoints.dir": "execution.checkpointing.dir" },
    clusterPrefix: "client.",
    partPrefixes: ["schema.registry."],
    environmentPrefix: "SQL_GATEWAY_",
    followsRole: true,
    mediaTypes: [jsonType],
    errorBody: ({ message }) => ({ errors: [message] }),
    start: (context) => start(context, ofConnect),
  });
}

async function start(
  context: ServiceContext<GatewaySettings>,
  ofConnect: readonly (SourceConnector | SinkConnector)[],
): Promise<StartedService> {
  const directory = context.settings.get("state.dir");
  const disk = new FileDisk();
  const hasFailover = context.settings.get("sql-gateway.failover.enable");
  const lock = directory === "" ? null : await lockJobs(disk, directory, hasFailover);
  try {
    const started = await serve(context, ofConnect, disk);
    const close = async (): Promise<void> => {
      await started.close();
      lock?.release();
    };
    return { ...started, close };
  } catch (error) {
    lock?.release();
    throw error;
  }
}

async function serve(
  context: ServiceContext<GatewaySettings>,
  ofConnect: readonly (SourceConnector | SinkConnector)[],
  disk: FileDisk,
): Promise<StartedService> {
  const { clock, logger, random, timers } = context;
  const directory = context.settings.get("state.dir");
  const registry =
    context.settings.get("schema.registry.url") === "" ? {} : { registry: registryConnectionFrom(context.settings) };
  const home = new GatewayHome(context);
  const isHomeKnown = await findHome(context, home);
  const failover: Failover | null = failoverOf(context, disk, {
    findHome: () => home.find(),
    isRehearsal: () => home.isRehearsal,
    jobs: {
      resume: (obstacles) => resumeJobs(context, { engine, expected, home, rights }, obstacles),
      abandon: () => engine.jobs.abandon().then(() => expected.unload()),
      isExpected: (id) => expected.has(id),
      onEndedEarlier: (id) => expected.forgetStarted(id),
    },
  });
  const catalogDirectory = context.settings.get("sql-gateway.catalog.dir");
  const secrets = serveSecrets(context);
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
    // A job with an owner, or under lists of places, has a guard that replaces this.
    gateway: {
      catalog: () => homeCatalog(Object.fromEntries(context.settings.givenTexts()), context.owners.userOf(null)),
      requirePlace: async () => {},
      secrets: (names) => secrets.valuesFor(context.owners.userOf(null), names),
    },
    ...registry,
    ...(directory !== "" && { home: home.addresses }),
    mirror: failover ?? undefined,
    confinement: home,
    storesMaterializedTables: true,
    absentJobs: {
      all: () => expected.listed(),
      replacedBy: (job) => expected.replacedBy(job),
      forget: (id) => expected.forget(id),
    },
  });
  const expected: ExpectedJobs = new ExpectedJobs(engine.jobs, disk, directory, logger, {
    onStored: () => void failover?.save(false),
    onForgotten: (id) => failover?.forget(id),
  });
  noteOutlines(engine.jobs, (job, tables) => {
    expected.onStarted(job);
    watchJobCertificates(context.certificates, job, tables).catch((err: unknown) =>
      logger.warn({ id: job.id, err }, "the certificates of a job's tables are not watched"),
    );
  });
  const rights = new GatewayRights(context, engine.jobs, registry.registry, secrets);
  const hasHostRules = context.hasLogin || context.settings.get("sql-gateway.hosts").length > 0;
  const freeRedirects = hasHostRules ? confineRedirects() : null;
  // A follower has no jobs, and must not report them as missing.
  expected.unload();
  if (failover === null) await resumeJobs(context, { engine, expected, home, rights }, new Map());
  else await failover.start(isHomeKnown ? takeoverMsMax : 0);
  // A session without a login never gets the gateway's, which may have more permissions than its user.
  const cluster = rights.isClusterOpen
    ? { "bootstrap.servers": [context.cluster.bootstrapServers].flat().join(",") }
    : undefined;
  const sessions = new GatewaySessions({
    openRunner: (properties, user) => {
      const local = engine.openSession(properties, { guard: rights.sessionGuard(user) }, cluster);
      const runner = failover === null ? local : withFailover(local, failover);
      return context.settings.get("sql-gateway.functions.enable") ? runner : withoutModules(runner);
    },
    rights: context.rights,
    budgets: rights.budgets,
    logger,
    now: () => clock.wallMs(),
    idleMsMax: context.settings.get("sql-gateway.session.idle-timeout.ms"),
  });
  const atLeader = atLeaderOf(context, failover);
  declareRoutes(
    context,
    atLeader,
    routesOf(sessions, engine.jobs, expected, rights, () => clock.wallMs()),
  );
  serveClusterId(context);
  serveFreshness(context, atLeader, expected, rights);
  declareJobMetrics(context.meter, () => engine.jobs.all().map(({ status }) => status));
  let timer = timers.after(housekeepingMs(timers, idleCheckMs), checkIdle);
  function checkIdle(): void {
    sessions
      .closeIdle()
      .catch((error: unknown) => logger.warn({ err: error }, "an idle SQL session could not be closed"));
    timer = timers.after(housekeepingMs(timers, idleCheckMs), checkIdle);
  }
  return {
    trouble: () => failover?.trouble ?? null,
    metricsFor: async (user, text) =>
      visibleJobMetrics(
        text,
        await rights.jobs.visible(rights.userOf(user), [...engine.jobs.all(), ...expected.absent()]),
      ),
    async close() {
      timer.cancel();
      await sessions.closeAll();
      await (failover?.close(() => engine.close()) ?? engine.close());
      await secrets.close();
      freeRedirects?.();
    },
  };
}

async function resumeJobs(
  { admin, logger }: ServiceContext<GatewaySettings>,
  {
    engine,
    expected,
    home,
    rights,
  }: { engine: SqlEngine; expected: ExpectedJobs; home: GatewayHome; rights: GatewayRights },
  obstacles: ReadonlyMap<string, string>,
): Promise<void> {
  const discarded: string[] = [];
  const all = await withCarriedJobsMoved(await engine.jobs.stored((id) => discarded.push(id)), home.addresses, admin);
  expected.load();
  // After a crash during a replacement, the list has both jobs.
  for (const id of [...discarded, ...all.flatMap(({ script }) => replacedIdIn(script) ?? [])]) expected.forget(id);
  for (const [id, reason] of obstacles) {
    logger.error({ id, reason }, "a stored job cannot resume");
    expected.obstacles.set(id, { state: "stalled", reason });
  }
  for (const stored of all.filter(({ id }) => !obstacles.has(id))) {
    const error = resumeJob(engine, stored, logger, (ownership, needs) => rights.jobGuard(ownership, needs));
    if (error instanceof RehearsalRefusal)
      expected.obstacles.set(stored.id, { state: "paused", reason: error.message });
  }
}

/** Handles a request here, or forwards it to the gateway that runs the jobs. */
type AtLeader = (request: HttpRequest, handle: () => unknown) => Promise<unknown>;

function atLeaderOf(context: ServiceContext<GatewaySettings>, failover: Failover | null): AtLeader {
  return async (request, handle) => {
    if (failover?.trouble) await failover.settled();
    return failover === null || failover.isInCharge ? handle() : askLeader(context, failover, request);
  };
}

function serveFreshness(
  { clock, http, meter }: ServiceContext<GatewaySettings>,
  atLeader: AtLeader,
  jobs: ExpectedJobs,
  rights: GatewayRights,
): void {
  const reportFor = async ({ user }: HttpRequest): Promise<StepReport> => {
    const lasting = jobs.present();
    const absent = await rights.jobs.visible(rights.userOf(user), jobs.absent());
    const steps = jobSteps(lasting, await rights.jobs.list(rights.userOf(user), lasting));
    return { nowMs: Math.floor(clock.wallMs()), steps: [...steps, ...absent.map(absentJobStep)] };
  };
  http.route("GET", freshnessPath, { body: "none" }, (request) => atLeader(request, () => reportFor(request)));
  declareFreshnessMetrics(meter, jobs, clock);
}

/** Resolves with whether the cluster has responded. If it turns out to be a rehearsal later, the service starts again. */
async function findHome(context: ServiceContext<GatewaySettings>, home: GatewayHome): Promise<boolean> {
  home.isRehearsal = (await within(context.timers, 1, context.isRehearsal())) === true;
  if (context.settings.get("state.dir") === "" && !home.isRehearsal) return false;
  try {
    await home.find();
    return true;
  } catch (err) {
    context.logger.warn({ err }, "the cluster does not respond, so the jobs that it stores wait for it");
    return false;
  }
}

const methods = ["GET", "POST", "PUT", "PATCH", "DELETE"] as const satisfies readonly HttpMethod[];

interface DeclaredRoute {
  readonly method: HttpMethod;
  readonly path: string;
  /** The first version of the API that has this route. */
  readonly since: number;
  readonly isChange: boolean;
  readonly handle: (request: HttpRequest, version: number) => unknown;
}

function routesOf(
  sessions: GatewaySessions,
  jobs: Jobs,
  expected: ExpectedJobs,
  rights: GatewayRights,
  nowMs: () => number,
): DeclaredRoute[] {
  const withUser = (request: HttpRequest): HttpRequest => {
    const user = rights.userOf(request.user);
    return user === request.user ? request : (Object.create(request, { user: { value: user } }) as HttpRequest);
  };
  return [
    ...gatewayRoutes.map(({ handle, method, path, since }) => ({
      method,
      path,
      since,
      // The audit log gets what the statements change, but not each request of a session.
      isChange: false,
      handle: (request: HttpRequest, version: number) => handle(withUser(request), sessions, version),
    })),
    ...[...jobRoutes(nowMs), ...savepointRoutes()].map(({ handle, method, path }) => ({
      method,
      path,
      since: 1,
      isChange: method !== "GET",
      handle: (request: HttpRequest) => handle(withUser(request), jobs, rights.jobs, expected),
    })),
  ];
}

/** As in Flink, a request for a known path with the wrong method is answered with 404, not 405. */
function declareRoutes(
  { http }: ServiceContext<GatewaySettings>,
  atLeader: AtLeader,
  routes: readonly DeclaredRoute[],
): void {
  const missing = ({ path }: HttpRequest) => answered(404, [`Not found: ${path}`]);
  const declared = new Map<string, Set<HttpMethod>>([["/*", new Set()]]);
  for (const route of routes) {
    for (const version of versionsOf(route)) {
      const path = `${version === null ? "" : `/v${version}`}${route.path}`;
      declared.set(path, (declared.get(path) ?? new Set()).add(route.method));
      // GET complete-statement has a body, so bodies are read with every method.
      http.route(route.method, path, { body: "json", isChange: route.isChange }, (request) =>
        atLeader(request, () => handled(() => route.handle(request, version ?? apiVersions.length))),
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
