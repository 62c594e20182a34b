// The routes of ksqlDB's REST API.

import { setMaxListeners } from "node:events";
import type { Timers } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { answer, type HttpRequest, type MediaTypes, type ServiceContext } from "@blumfeld/service";
import { errorText, SqlError } from "../base/errors.ts";
import { assumedCluster } from "./assumed.ts";
import type { Backend } from "./base/backend.ts";
import { apiError, clientErrorOf } from "./base/errors.ts";
import { type Api, ApiCall, objectOf, scriptOf } from "./base/request.ts";
import { insertRows } from "./inserts.ts";
import { openQuery } from "./open-query.ts";
import { planScript, surroundingsOf } from "./plan.ts";
import { contentTypes, formFor, queryAnswer, sendToSocket } from "./query-responses.ts";
import { runStatements } from "./statements.ts";

export const mediaTypes: MediaTypes = [contentTypes.array, contentTypes.elements];

/** The version of ksqlDB whose API this is. Clients decide by it what they may send. */
const version = "8.1.0";

type Http = Pick<ServiceContext["http"], "route">;

/**
 * Declares all routes of the API. Call `stopping` of the result when the server begins to stop: it ends the responses
 * that would never end by themselves.
 */
export function declareRoutes(http: Http, backend: Backend, timers: Timers = systemTimers): { stopping(): void } {
  const stop = new AbortController();
  setMaxListeners(0, stop.signal);
  const api: Api = { backend, timers, stopping: stop.signal };
  declareStatementRoutes(http, api);
  declareStatusRoutes(http, backend);
  return { stopping: () => stop.abort() };
}

function declareStatementRoutes(http: Http, api: Api): void {
  http.route("POST", "/ksql", async (request) => {
    const call = new ApiCall(api, request);
    return runStatements(await scriptOf(request.body, "ksql", call), call);
  });
  http.route("POST", "/blumfeld/v1/plan", { isChange: false }, async (request) => {
    const call = new ApiCall(api, request);
    const body = objectOf(request.body, "The request's body");
    const cluster = assumedCluster(call.access.cluster, body.assumed);
    return planScript(await scriptOf(body, "ksql", call), call, cluster, surroundingsOf(body));
  });
  const query = (member: "ksql" | "sql", forms: Parameters<typeof formFor>[1]) => async (request: HttpRequest) => {
    const call = new ApiCall(api, request);
    const script = await scriptOf(request.body, member, call);
    return queryAnswer(
      await openQuery(script, call),
      formFor(request, forms),
      { httpVersion: request.httpVersion, timers: api.timers },
      script.text,
    );
  };
  http.route("POST", "/query", { isChange: false }, query("ksql", ["elements", "protobuf"]));
  http.route("POST", "/query-stream", { isChange: false }, query("sql", ["lines", "array", "elements", "protobuf"]));
  http.route("POST", "/inserts-stream", { body: "stream", isChange: false }, (request) =>
    insertRows(request, new ApiCall(api, request)),
  );
  http.route("POST", "/close-query", { isChange: false }, async ({ body, user }) => {
    const { queryId } = objectOf(body, "The request's body");
    if (typeof queryId === "string") {
      const isClosed = await api.backend.as(user).closePush(queryId);
      if (isClosed) return answer({});
    }
    throw apiError(
      "badRequest",
      `There is no push query with the id ${JSON.stringify(queryId)}. SHOW QUERIES lists them.`,
    );
  });
  http.route(
    "GET",
    "/ws/query",
    {
      webSocket: ({ query: parameters, user }, socket) =>
        sendToSocket(async () => {
          const call = new ApiCall(api, { user, signal: socket.signal });
          return openQuery(await scriptOf(requestIn(parameters), "ksql", call), call);
        }, socket),
    },
    () => {
      throw apiError("badRequest", "/ws/query needs a WebSocket. Without one, send the request to POST /query.");
    },
  );
  http.route("POST", "/ksql/terminate", async ({ body, user }) => {
    const patterns = objectOf(body === undefined ? {} : body, "The request's body").deleteTopicList ?? [];
    if (!Array.isArray(patterns) || patterns.some((pattern) => typeof pattern !== "string"))
      throw apiError("badRequest", "deleteTopicList must be an array of regular expressions.");
    await api.backend
      .as(user)
      .terminateCluster(patterns)
      .catch((error: unknown) => {
        throw clientErrorOf(error);
      });
    const commandStatus = { status: "SUCCESS", message: "The cluster is terminated.", queryId: null };
    return [
      {
        "@type": "currentStatus",
        statementText: "TERMINATE CLUSTER;",
        commandId: "terminate/CLUSTER/execute",
        commandStatus,
        commandSequenceNumber: -1,
        warnings: [],
      },
    ];
  });
}

/** Parses the request of a WebSocket, which has no body and so comes as a parameter of the URL. */
function requestIn(parameters: URLSearchParams): unknown {
  try {
    return JSON.parse(parameters.get("request") ?? "");
  } catch (error) {
    throw apiError("badRequest", `The parameter request must be JSON, as the body of POST /query: ${errorText(error)}`);
  }
}

/** The ids under which the command that a path names may be stored. The first is the path's own. */
function storedIdsOf(type: string, name: string, action: string): string[] {
  // A stored id may have the name in backquotes, as in stream/`ORDERS`/create, and the path need not.
  const ids = [`${type}/${name}/${action}`, `${type}/\`${name}\`/${action}`];
  // ALTER SYSTEM responds with the id cluster/NAME/alter, but its command is stored under another.
  if (type === "cluster" && action === "alter") ids.push(`alter-system/${name}/alter`);
  return ids;
}

function declareStatusRoutes(http: Http, backend: Backend): void {
  const { clusterId, serviceId } = backend;
  const identity = { scope: { path: [], clusters: { "kafka-cluster": clusterId, "ksql-cluster": serviceId } }, id: "" };
  http.route("GET", "/", () => answer({ status: 307, headers: { location: "/info" } }));
  http.route("GET", "/info", () => ({
    KsqlServerInfo: { version, kafkaClusterId: clusterId, ksqlServiceId: serviceId, serverStatus: "RUNNING" },
  }));
  http.route("GET", "/healthcheck", { isOpen: true }, async () => {
    const parts = Object.entries(await backend.health());
    const isHealthy = parts.every(([, isWell]) => isWell);
    const details = Object.fromEntries(parts.map(([name, isWell]) => [name, { isHealthy: isWell }]));
    return answer({ status: isHealthy ? 200 : 503, body: { isHealthy, details, serverState: "READY" } });
  });
  for (const path of ["/chc/live", "/chc/ready"]) http.route("GET", path, { isOpen: true }, () => ({}));
  http.route("GET", "/v1/metadata", () => ({ version, clusterId: identity }));
  http.route("GET", "/v1/metadata/id", () => identity);
  http.route("GET", "/status", async ({ user }) => {
    const ids = (await backend.as(user).commandStatuses()).keys();
    return { commandStatuses: Object.fromEntries([...ids].map((id) => [id, "SUCCESS"])) };
  });
  http.route("GET", "/status/:type/:name/:action", async ({ params: { action, name, type }, user }) => {
    const statuses = await backend.as(user).commandStatuses();
    const ids = storedIdsOf(type.toLowerCase(), name, action.toLowerCase());
    const found = ids.map((id) => statuses.get(id)).find((status) => status !== undefined);
    if (found === undefined) throw apiError("notFound", `There is no command ${ids[0]}. GET /status lists them.`);
    return { status: "SUCCESS", message: found.statement, queryId: found.queryId };
  });
  http.route("GET", "/is_valid_property/:name", ({ params }) => {
    try {
      backend.checkProperty(params.name);
      return true;
    } catch (error) {
      throw error instanceof SqlError ? apiError("badRequest", errorText(error)) : error;
    }
  });
  http.route("GET", "/clusterStatus", async ({ user }) => ({ clusterStatus: await backend.as(user).clusterStatus() }));
}
