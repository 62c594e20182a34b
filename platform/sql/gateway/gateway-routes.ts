// The routes of Flink's SQL gateway, in the versions 1 to 4 of its API.

import { timedOut, within } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { answer, type HttpRequest } from "@blumfeld/service";
import { SqlError } from "../errors.ts";
import { parseScript } from "../syntax/index.ts";
import type { Statement } from "../syntax/statements.ts";
import { sessionZone } from "../values/session-zone.ts";
import { failed, refused, unreadable } from "./gateway-error.ts";
import { type GatewaySession, type GatewaySessions, type Operation, submit } from "./gateway-sessions.ts";
import { refreshStatementOf } from "./refresh-request.ts";
import { RequestFields } from "./request-fields.ts";
import { type RowFormat, resultBody } from "./result-body.ts";

export const apiVersions = ["V1", "V2", "V3", "V4"];
/** The version of Flink that this gateway behaves like, and that it tells its clients. */
export const flinkVersion = "2.3.0";

type Request = HttpRequest;

export interface GatewayRoute {
  readonly method: "GET" | "POST" | "DELETE";
  readonly path: string;
  /** The first version of the API that has this route. */
  readonly since: number;
  readonly handle: (request: Request, sessions: GatewaySessions, version: number) => unknown;
}

const uuid = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

function handleIn({ params }: Request, name: "session" | "operation"): string {
  const value = (params as Readonly<Record<string, string>>)[name]!;
  if (uuid.test(value)) return value;
  throw unreadable(
    `Bad request, could not parse parameters: Cannot resolve path parameter (${name}_handle) from value "${value}".`,
  );
}

function statementIn(fields: RequestFields, what: string): string {
  if ((fields.integer("executionTimeout") ?? 0) > 0)
    throw failed(what, new SqlError("run", "There is no timeout for statements. Omit executionTimeout."));
  return fields.string("statement") ?? "";
}

const sessionOf = (request: Request, sessions: GatewaySessions, what: string): GatewaySession =>
  sessions.get(handleIn(request, "session"), request.user, what);

function operationOf(request: Request, sessions: GatewaySessions, what: string): Operation {
  const session = sessions.find(handleIn(request, "session"), request.user);
  const handle = handleIn(request, "operation");
  const operation = session?.operations.get(handle);
  if (operation === undefined)
    throw refused(what, `Can not find the submitted operation in the OperationManager with the ${handle}.`);
  return operation;
}

const configuring =
  /^(set|reset|create(Table|View|Database|Function|Catalog|Model|MaterializedTable)|drop|alter(Table|View|Database|Function|Catalog|Model|MaterializedTable)|use|useModules|loadModule|unloadModule|addJar)$/;

async function configureSession(request: Request, sessions: GatewaySessions): Promise<unknown> {
  const what = "Failed to configure session.";
  const session = sessionOf(request, sessions, what);
  const text = statementIn(new RequestFields(request), what);
  await sessions.admit(session, text);
  try {
    for (const statement of parseScript(text)) refuseQuery(statement);
    const execution = await session.starts.run(() => session.runner.execute(text));
    await execution.close();
  } catch (error) {
    throw failed(what, error);
  }
  return {};
}

function refuseQuery(statement: Statement): void {
  const hasQuery = statement.kind === "createTable" && statement.query !== null;
  if (configuring.test(statement.kind) && !hasQuery) return;
  throw new SqlError(
    "run",
    `A session is configured by SET, RESET, CREATE, ALTER, DROP, USE, LOAD and UNLOAD, not by: ${statement.text}`,
  );
}

/** Makes the handler of a route that submits a statement, with the request's `executionConfig`. */
function submitting(
  what: string,
  statementOf: (fields: RequestFields, request: Request) => string,
): GatewayRoute["handle"] {
  return async (request, sessions) => {
    const session = sessionOf(request, sessions, what);
    const fields = new RequestFields(request);
    const text = statementOf(fields, request);
    const settings = fields.settings("executionConfig");
    await sessions.admit(session, text, settings);
    return { operationHandle: submit(session, text, settings) };
  };
}

const executionFailure = "Failed to execute statement.";
const executeStatement = submitting(executionFailure, (fields) => statementIn(fields, executionFailure));
const refreshTable = submitting("Failed to refresh MaterializedTable.", (fields, { params }) =>
  refreshStatementOf((params as { readonly table: string }).table, fields),
);

const waitSecondsMax = 3600;

async function fetchResult(request: Request, sessions: GatewaySessions, version: number): Promise<unknown> {
  const token = (request.params as Readonly<Record<string, string>>).token!;
  if (!/^-?\d+$/.test(token))
    throw unreadable(
      `Bad request, could not parse parameters: Cannot resolve path parameter (token) from value "${token}".`,
    );
  const format = formatOf(request);
  const operation = operationOf(request, sessions, "Failed to fetchResults.");
  const { settings } = sessionOf(request, sessions, "Failed to fetchResults.");
  const uri = (next: number) =>
    `${request.path.replace(/[^/]+$/, String(next))}${version === 1 ? "" : `?rowFormat=${format}`}`;
  // An INSERT with `table.dml-sync` may take hours. A client that names the seconds it can wait then asks again.
  const waitSeconds = Math.min(Number(request.query.get("wait") ?? Number.NaN), waitSecondsMax);
  try {
    const execution = await (waitSeconds >= 0
      ? within(systemTimers, 1000 * waitSeconds, operation.started)
      : operation.started);
    if (execution === timedOut)
      return { resultType: "NOT_READY", nextResultUri: `${request.path}?rowFormat=${format}&wait=${waitSeconds}` };
    const changes = await operation.pages!.page(Number(token));
    const zone = sessionZone(new Map([...settings.ofSession, ...operation.settings]));
    const body = resultBody(execution, changes ?? [], {
      format,
      zone,
      nextUri: changes === null ? null : uri(Number(token) + 1),
    });
    return answer({ headers: { "content-type": "application/json; charset=UTF-8" }, body: Buffer.from(body) });
  } catch (error) {
    throw failed("Failed to fetchResults.", error);
  }
}

function formatOf({ query }: Request): RowFormat {
  const format = query.get("rowFormat")?.toUpperCase() ?? "JSON";
  if (format === "JSON" || format === "PLAIN_TEXT") return format;
  throw unreadable(
    `Bad request, could not parse parameters: Cannot resolve query parameter (rowFormat) from value "${query.get("rowFormat")}".`,
  );
}

async function cancelOperation(request: Request, sessions: GatewaySessions): Promise<unknown> {
  const operation = operationOf(request, sessions, "Failed to cancelOperation.");
  if (operation.status !== "RUNNING") {
    throw refused(
      "Failed to cancelOperation.",
      `Failed to convert the Operation Status from ${operation.status} to CANCELED for ${handleIn(request, "operation")}.`,
    );
  }
  operation.status = "CANCELED";
  operation.started.then((execution) => execution.close()).catch(() => {});
  return { status: "CANCELED" };
}

async function closeOperation(request: Request, sessions: GatewaySessions): Promise<unknown> {
  const operation = operationOf(request, sessions, "Failed to closeOperation.");
  sessions.find(handleIn(request, "session"), request.user)!.operations.delete(handleIn(request, "operation"));
  await operation.started.then(
    (execution) => execution.close(),
    () => {},
  );
  return { status: "CLOSED" };
}

const sessionPath = "/sessions/:session";
const operationPath = `${sessionPath}/operations/:operation`;

export const gatewayRoutes: readonly GatewayRoute[] = [
  { method: "GET", path: "/info", since: 1, handle: () => ({ productName: "Apache Flink", version: flinkVersion }) },
  { method: "GET", path: "/api_versions", since: 1, handle: () => ({ versions: apiVersions }) },
  {
    method: "POST",
    path: "/sessions",
    since: 1,
    handle: async (request, sessions) => ({
      sessionHandle: await sessions.open(new RequestFields(request).settings("properties"), request.user),
    }),
  },
  {
    method: "GET",
    path: sessionPath,
    since: 1,
    handle: (request, sessions) => ({
      properties: Object.fromEntries(sessionOf(request, sessions, "Failed to getSessionConfig.").settings.ofSession),
    }),
  },
  {
    method: "DELETE",
    path: sessionPath,
    since: 1,
    handle: async (request, sessions) => {
      sessions.find(handleIn(request, "session"), request.user);
      await sessions.close(handleIn(request, "session"));
      return { status: "CLOSED" };
    },
  },
  {
    method: "POST",
    path: `${sessionPath}/heartbeat`,
    since: 1,
    handle: (request, sessions) => {
      sessionOf(request, sessions, "Failed to heartbeat.");
      return {};
    },
  },
  { method: "POST", path: `${sessionPath}/configure-session`, since: 2, handle: configureSession },
  {
    method: "GET",
    path: `${sessionPath}/complete-statement`,
    since: 2,
    handle: async (request, sessions) => {
      const fields = new RequestFields(request);
      const session = sessionOf(request, sessions, "Failed to completeStatement.");
      const { runner } = session;
      const text = fields.string("statement") ?? "";
      await sessions.checkLength(session, text);
      return { candidates: runner.complete(text, fields.integer("position") ?? text.length) };
    },
  },
  { method: "POST", path: `${sessionPath}/statements`, since: 1, handle: executeStatement },
  { method: "POST", path: `${sessionPath}/materialized-tables/:table/refresh`, since: 3, handle: refreshTable },
  {
    method: "GET",
    path: `${operationPath}/status`,
    since: 1,
    handle: (request, sessions) => ({ status: operationOf(request, sessions, "Failed to getOperationInfo.").status }),
  },
  { method: "GET", path: `${operationPath}/result/:token`, since: 1, handle: fetchResult },
  { method: "POST", path: `${operationPath}/cancel`, since: 1, handle: cancelOperation },
  { method: "DELETE", path: `${operationPath}/close`, since: 1, handle: closeOperation },
  {
    method: "POST",
    path: `${sessionPath}/scripts`,
    since: 4,
    handle: (request, sessions) => {
      sessions.find((request.params as { readonly session: string }).session, request.user);
      throw failed(
        "Failed to deploy script to cluster.",
        new SqlError("run", "Scripts are run by `blum sql --file`, or by a Flink cluster in application mode."),
      );
    },
  },
];
