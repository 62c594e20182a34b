// The errors of the REST API. A code's first three digits are its HTTP status.
import { HttpError, httpErrorOf } from "@blumfeld/service";
import { errorText, SqlError } from "../../base/errors.ts";

export const errorCodes = {
  badRequest: 40000,
  badStatement: 40001,
  queryEndpoint: 40002,
  needsHttp2: 40004,
  forbidden: 40301,
  notFound: 40400,
  assertionFailed: 41700,
  noRegistry: 42801,
  stopping: 50303,
} as const;

export function apiError(kind: keyof typeof errorCodes, message: string, cause?: unknown): HttpError {
  const code = errorCodes[kind];
  return new HttpError(Math.floor(code / 100), message, { code, cause });
}

/** An error that belongs to one statement of a request. */
export class StatementError extends HttpError {
  readonly statementText: string;
  /** The results of the statements before it, which have taken effect. */
  readonly entities: readonly object[];

  constructor(error: unknown, statementText: string, entities: readonly object[] = []) {
    const { cause, code, headers, message, status } = clientErrorOf(error);
    super(status, message, { cause, code, headers });
    this.statementText = statementText;
    this.entities = entities;
  }
}

/**
 * Turns any error into the HttpError that the client gets. The messages of SQL, of the cluster and of the registry are
 * passed on. A fault of this program becomes a bare status 500.
 */
export function clientErrorOf(error: unknown): HttpError {
  if (error instanceof SqlError) return apiError("badStatement", errorText(error));
  const httpError = httpErrorOf(error);
  const hidesMessage = httpError !== error && httpError.status === 500;
  if (!hidesMessage || !(error instanceof Error)) return httpError;
  const { code, name, status } = error as Error & { code?: string; status?: number };
  if (name === "KafkaError" && /TOO_LARGE/.test(String(code))) return apiError("badStatement", errorText(error));
  if (name === "RegistryCallError") {
    if (status === 401 || status === 403) return apiError("forbidden", errorText(error));
    if (status === 409 || status === 422) return apiError("badStatement", errorText(error));
  }
  const isFromClusterOrRegistry = ["KafkaError", "StreamsError", "RegistryCallError"].includes(name);
  return isFromClusterOrRegistry ? new HttpError(500, errorText(error), { cause: error }) : httpError;
}

/** Returns ksqlDB's JSON for an error. A code that is only an HTTP status is extended to five digits. */
export function errorBody(error: HttpError): object {
  const common = { error_code: error.code < 1000 ? error.code * 100 : error.code, message: error.message };
  if (!(error instanceof StatementError)) return { "@type": "generic_error", ...common };
  return { "@type": "statement_error", ...common, statementText: error.statementText, entities: error.entities };
}
