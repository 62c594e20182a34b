// Asks the server where its binlog ends, on a connection that is kept for that and replaced after a failure.
import type { LogStart } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import type { ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import { currentStart } from "./snapshot-lock.ts";
import { unlessSilent } from "./stream.ts";

const silenceMsMax = 15_000;

export function logEndReader(sessions: Pick<Sessions, "connect" | "end">, facts: ServerFacts): () => Promise<LogStart> {
  let connection: ServerConnection | null = null;
  return async () => {
    connection ??= await sessions.connect();
    try {
      return await unlessSilent(connection, silenceMsMax, currentStart(connection, facts));
    } catch (error) {
      sessions.end(connection);
      connection = null;
      throw error;
    }
  };
}
