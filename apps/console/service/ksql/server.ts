// Requests to the ksqlDB server beside the cluster, with the rights of the user who asks.
import { KsqlClient, KsqlFailure } from "@blumfeld/ksql/client";
import type { KsqlSession } from "../../contract/index.ts";
import { badRequest, badStatement, ConsoleError, refusedBy } from "../base/console-error.ts";
import type { Target } from "../requests/neighbours.ts";
import { type Asked, neededService } from "../requests/router.ts";

export const serverOf = ({ neighbours }: Asked): Target =>
  neededService(neighbours.targets.ksql, "ksqlDB server", "blumfeld.ksql.url");

export const clientOf = (target: Target, session?: KsqlSession): KsqlClient =>
  new KsqlClient({ ...target, ...session });

/** The session that a request has brought. Throws a ConsoleError if it is none. */
export function checkedSession(session: KsqlSession | undefined): KsqlSession {
  const { properties = {}, variables = {} } = session ?? {};
  const areStrings = (values: unknown) =>
    typeof values === "object" && values !== null && Object.values(values).every((value) => typeof value === "string");
  if (areStrings(properties) && areStrings(variables)) return { properties, variables };
  throw badRequest("the session's properties and variables must be objects whose values are strings");
}

/** Throws the server's refusal as a ConsoleError, with its place in the statements if the message begins with one. */
export function throwRefusal(error: unknown): never {
  if (!(error instanceof KsqlFailure)) throw error;
  const { message, nextStep, status } = error;
  if (status === 401 || status === 403) throw refusedBy(message, status);
  if (status === null ? nextStep !== "" : status >= 500)
    throw new ConsoleError("SERVICE_AWAY", message, nextStep || null);
  const [prefix, line, column] = /^line (\d+):(\d+): /.exec(message) ?? [""];
  throw badStatement(message.slice(prefix.length), prefix ? { line: Number(line), column: Number(column) } : null);
}
