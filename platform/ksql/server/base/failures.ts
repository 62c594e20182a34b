// The errors of a server that a client is told in full. Any other error is "Internal Server Error" to it.
import { HttpError, httpErrorOf } from "@blumfeld/service";
import { errorText } from "../../base/errors.ts";

/** The same request may succeed later. */
export const unavailable = (message: string): HttpError => new HttpError(503, message, { code: 50300 });

/** A failure of the user's query or of the cluster. A missing permission keeps its status. */
export function failed(error: unknown): HttpError {
  const told = httpErrorOf(error);
  return told.status === 500 && told !== error ? new HttpError(500, errorText(error), { code: 50000 }) : told;
}
