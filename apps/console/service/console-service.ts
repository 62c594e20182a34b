// The service of the web console: it serves the page and answers the page's requests. It is a program on `@blumfeld/client`, so it works with any Kafka
// cluster.
import { defineService, type ServiceContext, ServiceRefused } from "@blumfeld/service";
import { version } from "../../cli/base/version.ts";
import type { Login } from "../contract/index.ts";
import { badRequest, ConsoleError, failureBody, httpFailure } from "./base/console-error.ts";
import { Plans } from "./changing/plans.ts";
import { PageFiles } from "./pages/page-files.ts";
import { Downloads } from "./records/download.ts";
import { Limits } from "./requests/limits.ts";
import { neighboursFrom } from "./requests/neighbours.ts";
import { hostsSetting, isLoopbackHost, pageGuard } from "./requests/page-guard.ts";
import { jsonAnswer, Router } from "./requests/router.ts";
import { type ConsoleSettings, consoleSettings } from "./requests/settings.ts";
import { Viewers } from "./requests/viewers.ts";
import { firstAnswers } from "./routes/first-answers.ts";
import { declareReading } from "./routes/reading.ts";
import { declareRecords } from "./routes/records.ts";
import { declareServices } from "./routes/services.ts";
import { loginNeeded, type SessionOptions, sessionPage } from "./routes/session-page.ts";
import { declareSql } from "./routes/sql.ts";

type Context = ServiceContext<ConsoleSettings>;

export const consoleService = defineService({
  name: "console",
  title: "Web console",
  port: 8080,
  clusterPrefix: "",
  partPrefixes: ["schema.registry."],
  environmentPrefix: "CONSOLE_",
  listenerPrefix: "listeners.https.",
  settings: consoleSettings,
  errorBody: failureBody,
  async start(context) {
    const { clock, http, settings } = context;
    const isLoginNeeded = needsLogin(context);
    http.guard(pageGuard({ hosts: settings.get(hostsSetting), isLoginNeeded }), { checksHost: true });
    const viewers = new Viewers(context, {
      isLoginNeeded,
      sessionIdleMsMax: settings.get("blumfeld.session.idle.ms"),
      neighboursFor: (login) => neighboursFrom(settings, clock, login),
    });
    // Reads the settings for the other services that the console uses, such as the Schema Registry, once at the start. So wrong settings are reported now and
    // not at the first request.
    neighboursFrom(settings, clock, null);
    const options: SessionOptions = {
      version,
      label: settings.get("blumfeld.cluster.label") || null,
      environment: settings.get("blumfeld.cluster.environment") || null,
    };
    declareSession(context, viewers, options);
    declarePage(context, viewers, options);
    const router = new Router(http, viewers, new Limits(), context.logger);
    declareReading(router);
    declareRecords(router, new Downloads(context));
    declareServices(router);
    const endQueries = declareSql(router, context);
    const plans = new Plans(context);
    router.post("/api/plan", (asked) => plans.make(asked));
    router.lines("/api/apply", (asked) => plans.apply(asked));
    const watching = endWhenIdle(context, viewers, settings.get("blumfeld.idle.end.ms"));
    return {
      async close() {
        watching?.cancel();
        await endQueries();
        await viewers.close();
      },
    };
  },
});

/** How many times during `idleMs` the console checks whether somebody still uses it. */
const looksPerIdleTime = 10;

/** Ends the console when nobody has used it for `idleMs`; 0: never. */
function endWhenIdle({ end, timers }: Context, viewers: Viewers, idleMs: number): { cancel(): void } | null {
  if (idleMs === 0) return null;
  let timer = timers.after(0, look);
  function look(): void {
    if (viewers.isIdle(idleMs)) end();
    else timer = timers.after(idleMs / looksPerIdleTime, look);
  }
  return { cancel: () => timer.cancel() };
}

/**
 * Whether users have to log in: if the settings say so, and always if other machines can reach the console. Throws a ServiceRefused if other machines can reach
 * the console, the cluster checks no logins, and the settings do not name the console's hosts.
 */
function needsLogin({ cluster, remoteUrls, settings }: Context): boolean {
  const asked = settings.get("authentication.method") !== "NONE";
  const isOpen = !remoteUrls.every((url) => isLoopbackHost(new URL(url).hostname.replace(/^\[|\]$/g, "")));
  if (cluster.sasl !== undefined) return asked || isOpen;
  if (isOpen && settings.get(hostsSetting).length === 0)
    throw new ServiceRefused(
      "the console listens where others can reach it, and this cluster checks no logins",
      `listen on 127.0.0.1, or name in ${hostsSetting} the hosts by which browsers may address it: then everybody who reaches it may do everything`,
    );
  return false;
}

function declareSession({ clock, http }: Context, viewers: Viewers, options: SessionOptions): void {
  http.route("GET", "/api/session", { isOpen: true }, async ({ headers }) => {
    try {
      const { neighbours, view } = await viewers.viewerOf(headers);
      return await jsonAnswer(await sessionPage(view, neighbours, options), headers);
    } catch (error) {
      if (error instanceof ConsoleError && error.failure.code === "LOGIN_NEEDED")
        return jsonAnswer(loginNeeded(options, clock.wallMs()), headers);
      throw httpFailure(error);
    }
  });
  http.route("POST", "/api/login", { isOpen: true, body: "json" }, async ({ body, headers, origin }) => {
    const { password, user } = (body ?? {}) as Login;
    if (typeof user !== "string" || typeof password !== "string")
      throw badRequest("the login lacks a name or a password");
    const { hostname, protocol } = new URL(origin);
    // The session's cookie works only over encrypted connections, except in a browser on the console's own machine.
    if (protocol !== "https:" && !isLoopbackHost(hostname) && headers["x-forwarded-proto"] !== "https")
      throw new ConsoleError(
        "LOGIN_FAILED",
        "the console is reached without encryption, so the password would be readable on its way",
        "use https, or a proxy that adds it",
      );
    const cookie = await viewers.logIn(user, password);
    const { neighbours, view } = await viewers.viewerOf({ cookie });
    return jsonAnswer(await sessionPage(view, neighbours, options), headers, { "set-cookie": cookie });
  });
  http.route("POST", "/api/logout", { isOpen: true, body: "json" }, async ({ headers }) =>
    jsonAnswer(loginNeeded(options, clock.wallMs()), headers, { "set-cookie": viewers.logOut(headers) }),
  );
}

function declarePage({ clock, http, random, timers }: Context, viewers: Viewers, options: SessionOptions): void {
  const files = new PageFiles();
  http.route("GET", "/", { isOpen: true }, ({ headers }) => {
    const nonce = Buffer.from(random.bytes(16)).toString("base64url");
    return files.index(nonce, firstAnswers(viewers, headers, options, { clock, timers }));
  });
  http.route("GET", "/:file", { isOpen: true }, ({ headers, params }) =>
    files.file(params.file, String(headers["accept-encoding"] ?? "")),
  );
}
