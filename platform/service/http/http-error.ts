// An error response. A handler throws this error, and the service writes the body in its own format.

export interface HttpErrorOptions {
  /** The service's own error code, such as 40401 in Confluent's programs. Default: the status. */
  readonly code?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly cause?: unknown;
}

export class HttpError extends Error {
  override readonly name = "HttpError";
  readonly status: number;
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(status: number, message: string, { cause, code = status, headers = {} }: HttpErrorOptions = {}) {
    super(message, { cause });
    this.status = status;
    this.code = code;
    this.headers = headers;
  }
}

/** The body of an error in the form of Confluent's and Kafka Connect's programs. */
export function errorBody({ code, message }: HttpError): unknown {
  return { error_code: code, message };
}

const codesOfSilence = ["CLIENT_TIMEOUT", "REQUEST_TIMED_OUT", "NETWORK_EXCEPTION", "BROKER_NOT_AVAILABLE"];

/**
 * Converts an error of the Kafka client. If the user may not do something, the status is 403. If the login is wrong, it is 401. If no broker responds, it
 * is 503. Any other error is the service's fault, and its text appears only in the log.
 */
export function httpErrorOf(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  const { code, message, name } = error as Partial<Error & { code: string }>;
  if (name === "KafkaError" && typeof code === "string") {
    if (code.endsWith("_AUTHORIZATION_FAILED")) return new HttpError(403, message!, { code: 40301, cause: error });
    if (code === "SASL_AUTHENTICATION_FAILED") return new HttpError(401, message!, { code: 40101, cause: error });
    // The caller may not be logged in yet, so the brokers' addresses appear only in the log.
    if (codesOfSilence.includes(code))
      return new HttpError(503, `The Kafka cluster does not respond (${code}); try again later`, { cause: error });
  }
  return new HttpError(500, "Internal Server Error", { cause: error });
}
