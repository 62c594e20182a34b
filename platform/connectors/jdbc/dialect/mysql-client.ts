// Connections to MySQL and MariaDB: TLS, the settings of the session, and what the server's errors mean.
import type { LookupFunction, Socket } from "node:net";
import { idleTransactionMsMax, silenceMs, timedOut, within } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { dialTcp, sameAddress } from "@blumfeld/host/transport";
import type { Connection, ConnectionOptions, QueryError } from "mysql2";
import type { DatabaseUrl } from "../base/url.ts";
import { isOff, isOn } from "../base/url-parameters.ts";
import { DatabaseError, isNetworkError, messageOf, type Refusal } from "./dialect.ts";
import { tlsChoices } from "./shared.ts";
import { watchSilence, workingSecondsMin } from "./silent-server.ts";

export interface MysqlClient {
  readonly connection: Connection;
  /** The session's time zone as the server or the URL has set it, such as `SYSTEM` or `Europe/Berlin`. */
  readonly serverZone: string;
  /** Every wait for the server goes through this, so that its silence is noticed. */
  readonly awaiting: <Result>(answer: Promise<Result>) => Promise<Result>;
}

/** Connects to the first of the URL's servers that answers, and prepares the session. Throws a DatabaseError. */
export async function openConnection(url: DatabaseUrl): Promise<MysqlClient> {
  const { connection, place } = await openFirst(url);
  const awaiting = watchConnection(connection, { ...url, hosts: [place] });
  try {
    return { connection, awaiting, serverZone: await awaiting(prepareSession(connection, url)) };
  } catch (error) {
    connection.destroy();
    throw refused(error, url);
  }
}

const socketOf = (connection: Connection): Socket => (connection as unknown as { stream: Socket }).stream;

const workingQuery = `SELECT 'working' FROM information_schema.PROCESSLIST WHERE USER = SUBSTRING_INDEX(USER(), '@', 1)
  AND COMMAND IN ('Query', 'Prepare', 'Execute') AND TIME >= ${workingSecondsMin} LIMIT 1`;
const replicaQuery = "SELECT 'replica' FROM DUAL WHERE CAST(@@read_only AS CHAR) NOT IN ('0', 'OFF')";

function watchConnection(connection: Connection, url: DatabaseUrl): MysqlClient["awaiting"] {
  const socket = socketOf(connection);
  const lookup = sameAddress(socket);
  let waitCount = 0;
  watchSilence({
    socket,
    isWaiting: () => waitCount > 0,
    async isAtWork(onLoggedIn) {
      const asking = (await openFirst(url, lookup)).connection;
      onLoggedIn();
      const hasRows = async (sql: string) => (await query<unknown[]>(asking, sql, url)).length > 0;
      const ask = async () => (await hasRows(workingQuery)) || ((await hasRows(replicaQuery)) ? null : false);
      const answer = await within(systemTimers, silenceMs, ask()).finally(() => asking.destroy());
      return answer === timedOut ? null : answer;
    },
  });
  return (answer) => {
    waitCount++;
    // The socket's timer may have run out while nobody was waiting.
    socket.setTimeout(silenceMs);
    return answer.finally(() => waitCount--);
  };
}

async function openFirst(url: DatabaseUrl, lookup?: LookupFunction) {
  const driver = await import("mysql2");
  const { createConnection } = driver.default ?? driver;
  let failure: DatabaseError | undefined;
  for (const { host, port } of url.hosts)
    for (const tls of tlsChoices(tlsModeOf(url), url.parameters.get("serverSslCert"))) {
      // The driver ignores `checkServerIdentity`, and compares the host's name only with `verifyIdentity`.
      const verifyIdentity = tls !== false && tls.rejectUnauthorized !== false && tls.checkServerIdentity === undefined;
      const ssl = tls === false ? {} : { ssl: { ...tls, ...tlsVersionsOf(url), verifyIdentity } };
      const stream = () => dialTcp({ host, port, lookup });
      const connection = createConnection({
        ...connectionOptions(url),
        ...ssl,
        host,
        port,
        stream,
      } as ConnectionOptions);
      // For an IP address the driver names no host, and Node.js would compare the certificate with "localhost".
      if (verifyIdentity) Object.assign(socketOf(connection), { _host: host });
      // When a connection is lost, the driver emits `error` and also rejects the running call (or the next one, if none
      // is running). Without a listener for `error`, Node.js would end the process.
      connection.on("error", () => {});
      try {
        await new Promise<void>((resolve, reject) =>
          connection.connect((error) => (error ? reject(error) : resolve())),
        );
        return { connection, place: { host, port } };
      } catch (error) {
        failure = refused(error, url);
        connection.destroy();
        if (!/^HANDSHAKE_(NO_)?SSL/.test((failure.cause as QueryError | undefined)?.code ?? "")) break;
      }
    }
  throw failure;
}

/** Runs a statement without preparing it. */
export function query<Result>(connection: Connection, sql: string, url: DatabaseUrl): Promise<Result> {
  return new Promise((resolve, reject) => {
    connection.query(sql, (error: QueryError | null, result: unknown) =>
      error === null || error === undefined ? resolve(result as Result) : reject(refused(error, url)),
    );
  });
}

/** The variables that a server may have set so that rows are not committed, with the values needed here. */
const neededVariables = new Map([
  ["autocommit", "ON"],
  ["completion_type", "NO_CHAIN"],
]);
/** Only MariaDB has it. It releases the locks of a sink whose machine has vanished. */
const idleVariable = "idle_write_transaction_timeout";
/** The SQL modes that change values on their way in or out. */
const harmfulModes = new Set(["", "EMPTY_STRING_IS_NULL", "PAD_CHAR_TO_FULL_LENGTH"]);

/** Sets what exact values depend on, and leaves the rest as the server has it. Returns the session's time zone. */
async function prepareSession(connection: Connection, url: DatabaseUrl): Promise<string> {
  const own = url.parameters.get("sessionVariables") ?? "";
  if (own !== "") await query(connection, `SET ${own.replace(/('[^']*'|"[^"]*")|;/g, (_, text) => text ?? ",")}`, url);
  const names = [...neededVariables.keys(), "sql_mode", "time_zone", idleVariable]
    .map((name) => `'${name}'`)
    .join(", ");
  const show = `SHOW SESSION VARIABLES WHERE Variable_name IN (${names})`;
  // A limit on results would also cut off the answer to SHOW.
  await query(connection, "SET NAMES utf8mb4, sql_select_limit = 18446744073709551615", url);
  const found = new Map(await query<[string, string][]>(connection, show, url));
  const modes = new Set((found.get("sql_mode") ?? "").split(",").filter((mode) => !harmfulModes.has(mode)));
  // Without these modes, the server cuts off what does not fit, and replaces the key 0 with the next free number.
  if (!isOff(url.parameters.get("jdbcCompliantTruncation"))) modes.add("STRICT_ALL_TABLES");
  modes.add("NO_AUTO_VALUE_ON_ZERO");
  const changes = [...neededVariables]
    .filter(([name, value]) => (found.get(name) ?? value) !== value)
    .map(([name, value]) => `${name} = ${value}`);
  if (found.get(idleVariable) === "0") changes.push(`${idleVariable} = ${idleTransactionMsMax / 1000}`);
  await query(connection, `SET ${[`sql_mode = '${[...modes].join(",")}'`, ...changes].join(", ")}`, url);
  return found.get("time_zone") ?? "+00:00";
}

/** The TLS mode in the URL. Without one, it is the default of the JDBC driver that the URL names. */
export function tlsModeOf({ address, parameters }: DatabaseUrl): string {
  const has = (name: string): boolean => isOn(parameters.get(name));
  const mode = parameters.get("sslMode");
  if (mode !== undefined) {
    if (!/^verify/i.test(mode)) return mode;
    return has("trustServerCertificate") ? "required" : has("disableSslHostnameVerification") ? "verify-ca" : mode;
  }
  if (isOff(parameters.get("useSSL")) && !has("requireSSL")) return "disabled";
  if (has("verifyServerCertificate") || (parameters.has("serverSslCert") && !has("trustServerCertificate")))
    return "verify-ca";
  if (has("useSSL") || has("requireSSL")) return "required";
  return address.startsWith("mariadb:") ? "disabled" : "preferred";
}

function tlsVersionsOf({ parameters }: DatabaseUrl): { readonly minVersion?: string; readonly maxVersion?: string } {
  const versions = (parameters.get("tlsVersions") ?? "")
    .split(/[\s,;]+/)
    .filter(Boolean)
    .sort();
  return versions.length === 0 ? {} : { minVersion: versions[0]!, maxVersion: versions.at(-1)! };
}

function connectionOptions({ database, parameters }: DatabaseUrl): ConnectionOptions {
  return {
    user: parameters.get("user") ?? "root",
    password: parameters.get("password") ?? "",
    ...(database === "" ? {} : { database }),
    connectTimeout: Number(parameters.get("connectTimeout") ?? 10_000),
    allowPublicKeyRetrieval: isOn(parameters.get("allowPublicKeyRetrieval")),
    charset: "utf8mb4",
    rowsAsArray: true,
    supportBigNumbers: true,
    bigNumberStrings: true,
    dateStrings: true,
    jsonStrings: true,
    // An INSERT of two rows is another statement than an INSERT of three, so there may be very many. Only the newest 32
    // stay prepared in the server.
    maxPreparedStatements: 32,
  } as ConnectionOptions;
}

/**
 * The error numbers after which the same statement may work in a moment: a full disk or table, too many connections,
 * shutdown, lock wait timeout, deadlock, killed, read-only while a replica takes over, idle for too long.
 */
const awayNumbers = new Set([1021, 1040, 1053, 1114, 1205, 1213, 1290, 1836, 1927, 4031]);
/**
 * These error numbers mean that the database has refused a row, although their SQLSTATE does not show it: a row that is
 * too large, no default, wrong value, out of range, cut off, a failed CHECK, no partition, a trigger's SIGNAL.
 */
const dataNumbers = new Set([1118, 1264, 1265, 1292, 1364, 1366, 1369, 1406, 1526, 1643, 1644, 3643, 3819, 4025]);

/** The driver's error codes for logins that fail again and again until the user changes the settings. */
const loginCodes = /^(HANDSHAKE_NO_SSL|HANDSHAKE_INSECURE|AUTH_SWITCH|PUBLIC_KEY|MYSQL_CLEAR_PASSWORD)_/;
const keyMessage =
  "the server takes this user's password only over TLS; set sslMode=REQUIRED in connection.url, or allowPublicKeyRetrieval=true if nobody can change what is on the way";

/** Makes the error that is thrown when a statement or a connection has failed. It names the database's address. */
export function refused(error: unknown, { address }: DatabaseUrl): DatabaseError {
  if (error instanceof DatabaseError) return error;
  const { code = "", errno = 0, fatal, sqlState = "" } = error as QueryError & { sqlState?: string };
  const message = code === "PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED" ? keyMessage : messageOf(error);
  const isLost = isNetworkError(error) || (sqlState === "" && /closed state|Connection lost/i.test(message));
  const isFatal = fatal === true && sqlState === "" && !loginCodes.test(code) && !/certificate/.test(message);
  let refusal: Refusal = "statement";
  if (isLost || awayNumbers.has(errno) || isFatal) refusal = "away";
  else if (/^2[23]/.test(sqlState) || dataNumbers.has(errno)) refusal = "data";
  return new DatabaseError(refusal, `${address}: ${message}${errno > 0 ? ` (error ${errno})` : ""}`, error);
}
