// Turns errors into what the page gets: a code for programs, a sentence for people, and what to do next.
import { KafkaError } from "@blumfeld/client";
import { HttpError } from "@blumfeld/service";
import type { ConsoleCode, Failure, OutdatedPlan, Plan } from "../../contract/index.ts";

const statuses: Readonly<Record<ConsoleCode, number>> = {
  LOGIN_NEEDED: 401,
  LOGIN_FAILED: 401,
  FOREIGN_PAGE: 403,
  FOREIGN_HOST: 403,
  FORBIDDEN: 403,
  READ_ONLY: 403,
  BAD_REQUEST: 400,
  NOT_FOUND: 404,
  LIMIT: 429,
  PLAN_GONE: 410,
  PLAN_OUTDATED: 409,
  ANOTHER_TOPIC: 409,
  CLUSTER_AWAY: 503,
  READING: 503,
  SERVICE_AWAY: 502,
  NOT_SUPPORTED: 501,
};

export class ConsoleError extends HttpError {
  readonly failure: Failure;

  constructor(code: ConsoleCode, message: string, nextStep: string | null = null) {
    super(statuses[code], message);
    this.failure = { code, message, nextStep };
  }
}

export class PlanOutdated extends ConsoleError {
  declare readonly failure: OutdatedPlan;

  /** `isNamesake`: the old plan was for a topic that was deleted and created again. */
  constructor(plan: Plan, isNamesake: boolean) {
    const message = isNamesake
      ? `"${plan.title}" was planned for a topic that was deleted and created again since`
      : `the preview of "${plan.title}" is out of date, because something has changed since`;
    super("PLAN_OUTDATED", message, "check the new preview, and confirm again");
    Object.assign(this.failure, { plan });
  }
}

/** The error for a request that asks for a single thing which could not be read from the cluster. `failure`: why not. */
export const notRead = (failure: Failure): HttpError => Object.assign(new HttpError(503, failure.message), { failure });

export const badRequest = (message: string, nextStep: string | null = null): ConsoleError =>
  new ConsoleError("BAD_REQUEST", message, nextStep);

/** The error for a mistake in SQL. `at` is its place in what the user has typed. */
export function badStatement(message: string, at: Failure["at"] | null): ConsoleError {
  if (!at) return badRequest(message);
  const { column, line } = at;
  const error = badRequest(message, `look at line ${line}, column ${column}`);
  Object.assign(error.failure, { at: { line, column } });
  return error;
}

/** The error for a service's refusal. Its 401 is not passed on, because the user's session with the console is valid. */
export const refusedBy = (message: string, status: 401 | 403): ConsoleError =>
  status === 403
    ? new ConsoleError("FORBIDDEN", message)
    : new ConsoleError(
        "FORBIDDEN",
        `the service does not accept the login: ${message}`,
        "check its authentication.method, and the console's login for it",
      );

/** Whether the cluster or a service has refused something for lack of a right. */
export const isRefusal = ({ code }: Failure): boolean => code === "FORBIDDEN" || code.endsWith("_AUTHORIZATION_FAILED");

/** The client's error codes that mean that no broker answers. */
const awayCodes: ReadonlySet<string> = new Set([
  "NETWORK_EXCEPTION",
  "REQUEST_TIMED_OUT",
  "CLIENT_TIMEOUT",
  "BROKER_NOT_AVAILABLE",
]);

interface Told {
  readonly code?: unknown;
  readonly status?: unknown;
  readonly message: string;
  readonly nextStep?: string | null;
}

/** Turns any error into a failure for the page. If the error's text is not meant for people, it is written only to the log. */
export function failureOf(error: unknown): Failure {
  if (error instanceof ConsoleError) return error.failure;
  if (error instanceof KafkaError)
    return { code: error.code, message: error.message, nextStep: error.nextStep || null };
  if (error instanceof Error) {
    const { message, name, nextStep, status } = error as Error & Told;
    if (name.endsWith("CallError") && (status === 401 || status === 403)) return refusedBy(message, status).failure;
    if (name === "RegistryCallError" || name === "ConnectCallError")
      return { code: "SERVICE_AWAY", message, nextStep: nextStep || null };
    // Errors of this name come from code that the console shares with the `blum` commands.
    if (name === "OperationFailure") return { code: "BAD_REQUEST", message, nextStep: nextStep || null };
    if (name === "SchemaError" || name === "ValueError" || name === "RuleError")
      return { code: "BAD_REQUEST", message, nextStep: null };
    if (error instanceof HttpError) return { code: `HTTP_${error.status}`, message, nextStep: null };
  }
  return { code: "INTERNAL", message: "the console has failed here", nextStep: "see the console's log for the reason" };
}

/** Turns any error into the HTTP error with which the whole request is answered. */
export function httpFailure(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  const failure = failureOf(error);
  if (failure.code === "INTERNAL") return new HttpError(500, failure.message, { cause: error });
  return Object.assign(new HttpError(statusOf(error, failure), failure.message, { cause: error }), { failure });
}

function statusOf(error: unknown, failure: Failure): number {
  const { code } = failure;
  if (isRefusal(failure)) return 403;
  if (code.startsWith("UNKNOWN_TOPIC") || code === "GROUP_ID_NOT_FOUND") return 404;
  if (awayCodes.has(code)) return 503;
  const { status } = error as { readonly status?: unknown };
  if (code === "SERVICE_AWAY") return typeof status === "number" && status >= 400 && status < 500 ? status : 502;
  return error instanceof KafkaError && error.retriable ? 503 : 400;
}

/** The body of an answer to a refused request. */
export function failureBody(error: HttpError): Failure {
  const { failure } = error as HttpError & { readonly failure?: Failure };
  if (failure !== undefined) return failure;
  return error.status >= 500 && error.cause !== undefined ? failureOf(error.cause) : failureOf(error);
}
