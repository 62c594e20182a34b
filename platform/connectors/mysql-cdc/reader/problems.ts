// Tells errors that may pass by themselves from those that somebody has to correct, and says how to correct the latter.
import { RetriableError } from "@blumfeld/connect";
import { isUnavailable, withFailureClass } from "@blumfeld/core/base";
import type { LogStart } from "../position/log-position.ts";
import { ConnectionLost, ServerError } from "../protocol/errors.ts";

/**
 * The numbers of MySQL's errors after which another attempt may succeed: too many connections, shutdown, lock wait timeout, deadlock, killed, no answer in
 * time, and all errors of the network.
 */
const passingNumbers = new Set([1040, 1053, 1077, 1158, 1159, 1160, 1161, 1205, 1213, 1317, 1836, 1927, 4031]);
/** The number of MySQL's error for a wrong user or password. */
const loginRefusedNumber = 1045;
/** The numbers of MySQL's errors for a missing privilege. */
export const deniedNumbers: ReadonlySet<number> = new Set([1044, loginRefusedNumber, 1142, 1227]);
/** The number of MySQL's error for a binlog that the server cannot send. */
export const fatalReadNumber = 1236;
const isOtherReplica = /same server[_ ](uuid|id)/i;

/** Thrown if the server has removed the part of the binlog that follows the stored offset. */
export class LogRemoved extends Error {
  override name = "LogRemoved";
}

/** Thrown if the stored offset belongs to another history than the server's. */
export class LogForked extends LogRemoved {
  readonly reason: string;

  constructor(difference: string) {
    const reason = `the connector's position is not in the server's history, as after a restore, a reset of the binlog or a failover to a replica that lagged (${difference})`;
    super(
      `${reason}. Connect to a server that has this position, or set blumfeld.resync.mode=auto to read all tables again`,
    );
    this.reason = reason;
  }
}

export function explained(error: unknown, start: LogStart | null): unknown {
  if (error instanceof ConnectionLost) return new RetriableError(error.message, { cause: error });
  if (!(error instanceof ServerError)) return error;
  withFailureClass(error, passingNumbers.has(error.number) ? "unavailable" : "configuration");
  if (isUnavailable(error)) return new RetriableError(error.message, { cause: error });
  if (error.number === loginRefusedNumber)
    return new Error(
      `${error.message}. Check database.user and database.password, and from which hosts the user may connect`,
      { cause: error },
    );
  if (deniedNumbers.has(error.number))
    return new Error(`${error.message}. blum cdc check prints the SQL that grants the privileges`, { cause: error });
  if (error.number !== fatalReadNumber || start === null) return error;
  if (isOtherReplica.test(error.message))
    return new Error(
      `another replica has the same number as this connector; set database.server.id to a number that no other one has. The server says: ${error.message}`,
      { cause: error },
    );
  const place =
    start.gtids === null ? `${start.file}:${start.position}` : `${start.file}:${start.position} (GTIDs ${start.gtids})`;
  return new LogRemoved(
    `the server cannot continue after ${place}: it has removed this part of its binlog, or never had it. Changes since then are lost for this connector. Set snapshot.mode=when_needed or blumfeld.resync.mode=auto for a new snapshot, and binlog_expire_logs_seconds in the server to more than the longest pause. The server says: ${error.message}`,
    { cause: error },
  );
}
