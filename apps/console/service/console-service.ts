// The service of the web console: it serves the page and answers the page's requests. It is a program on `@blumfeld/client`, so it works with any Kafka
// cluster.

import { version } from "@blumfeld/core/base";
import { defineService, type Service, type ServiceContext, type StartedService } from "@blumfeld/service";
import { failureBody } from "./base/console-error.ts";
import { Plans } from "./changing/plans.ts";
import { type Siblings, startClusters } from "./clusters/several-clusters.ts";
import { readTopicRules } from "./decoding/topic-rules.ts";
import { loginPolicy } from "./login/login-policy.ts";
import { declareLogins } from "./login/login-routes.ts";
import { providerOptions } from "./login/provider-options.ts";
import { PageFiles } from "./pages/page-files.ts";
import { Downloads } from "./records/download.ts";
import { Limits } from "./requests/limits.ts";
import { neighboursFrom } from "./requests/neighbours.ts";
import { hostsSetting, pageGuard } from "./requests/page-guard.ts";
import { People } from "./requests/people.ts";
import { Router } from "./requests/router.ts";
import { type ConsoleSettings, consoleSettings } from "./requests/settings.ts";
import { Viewers } from "./requests/viewers.ts";
import { firstAnswers } from "./routes/first-answers.ts";
import { declareReading } from "./routes/reading.ts";
import { declareRecords } from "./routes/records.ts";
import { declareServices } from "./routes/services.ts";
import type { SessionOptions } from "./routes/session-page.ts";
import { declareSql } from "./routes/sql.ts";

type Context = ServiceContext<ConsoleSettings>;

export const consoleService: Service<ConsoleSettings> = defineService({
  name: "console",
  title: "Web console",
  port: 8080,
  clusterPrefix: "",
  partPrefixes: ["schema.registry."],
  environmentPrefix: "CONSOLE_",
  listenerPrefix: "listeners.https.",
  settings: consoleSettings,
  errorBody: failureBody,
  start: (context) => startClusters(context, consoleService, startOne),
});

async function startOne(context: Context, { idleChecks, links }: Siblings): Promise<StartedService> {
  const { http, settings } = context;
  const provider = providerOptions(context);
  const policy = loginPolicy(context, provider !== null);
  const { isLoginNeeded, takesPasswords } = policy;
  http.guard(pageGuard({ hosts: settings.get(hostsSetting), isLoginNeeded }), { checksHost: true });
  const people = new People(context, policy);
  const rules = await readTopicRules(settings.get("blumfeld.masks"), settings.get("blumfeld.protobuf"));
  const viewers = new Viewers({ ...context, rules }, people, neighboursFrom(settings, context, isLoginNeeded));
  const isReadOnly = settings.get("blumfeld.read.only");
  const options: SessionOptions = {
    version,
    label: settings.get("blumfeld.cluster.label") || null,
    environment: settings.get("blumfeld.cluster.environment") || null,
    logins: { hasPassword: takesPasswords, hasProvider: provider !== null },
    isReadOnly,
    clusters: links,
  };
  declareLogins(context, { people, viewers, options, provider });
  declarePage(context, viewers, options);
  const router = new Router(http, viewers, new Limits(), context.logger, isReadOnly);
  declareReading(router);
  declareRecords(router, new Downloads(context));
  declareServices(router);
  const endQueries = declareSql(router, context);
  const plans = new Plans(context, settings.get("blumfeld.change.delay.ms"));
  router.post("/api/plan", (asked) => plans.make(asked));
  router.lines("/api/apply", (asked) => plans.apply(asked));
  idleChecks.push((idleMs) => viewers.isIdle(idleMs));
  const watching = endWhenIdle(context, idleChecks, settings.get("blumfeld.idle.end.ms"));
  return {
    async close() {
      watching?.cancel();
      await endQueries();
      await viewers.close();
    },
  };
}

/** How many times during `idleMs` the console checks whether somebody still uses it. */
const looksPerIdleTime = 10;

/** Ends the console when nobody has used it for `idleMs`; 0: never. */
function endWhenIdle(
  { end, timers }: Context,
  checks: Siblings["idleChecks"],
  idleMs: number,
): { cancel(): void } | null {
  if (idleMs === 0) return null;
  let timer = timers.after(0, look);
  function look(): void {
    if (checks.every((isIdle) => isIdle(idleMs))) end();
    else timer = timers.after(idleMs / looksPerIdleTime, look);
  }
  return { cancel: () => timer.cancel() };
}

function declarePage({ clock, http, random, timers }: Context, viewers: Viewers, options: SessionOptions): void {
  const files = new PageFiles();
  http.route("GET", "/", { isOpen: true }, (request) => {
    const nonce = Buffer.from(random.bytes(16)).toString("base64url");
    return files.index(nonce, firstAnswers(viewers, request, options, { clock, timers }));
  });
  http.route("GET", "/:file", { isOpen: true }, ({ headers, params }) =>
    files.file(params.file, String(headers["accept-encoding"] ?? "")),
  );
}
