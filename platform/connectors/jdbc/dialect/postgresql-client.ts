// Connections to PostgreSQL, for all connectors that use it.

import { createPrivateKey } from "node:crypto";
import { readFileSync } from "node:fs";
import type { LookupFunction, Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { silenceMs } from "@blumfeld/core/base";
import { sameAddress, socketToDial } from "@blumfeld/host/transport";
import type { Client, ClientConfig } from "pg";
import type { DatabaseUrl } from "../base/url.ts";
import { isOn } from "../base/url-parameters.ts";
import { DatabaseError, isNetworkError, messageOf, type Refusal } from "./dialect.ts";
import { tlsChoices } from "./shared.ts";
import { watchSilence, workingSecondsMin } from "./silent-server.ts";

export interface ClientChoices {
  /** Further options for the PostgreSQL driver. */
  readonly options?: ClientConfig & { readonly replication?: string };
  /** Further options for connections with TLS, such as the client's certificate. */
  readonly tls?: ConnectionOptions;
}

/**
 * Connects to the first of the URL's servers that answers and is of the kind that `targetServerType` asks for. All values
 * come as the texts that PostgreSQL sends. Throws a DatabaseError.
 */
export async function openClient(url: DatabaseUrl, choices: ClientChoices = {}): Promise<Client> {
  const target = url.parameters.get("targetServerType") ?? "any";
  if (/^any$/i.test(target)) return openFirst(url, choices);
  const wanted = /secondary|slave/i.test(target) ? "on" : "off";
  let failure: unknown;
  for (const host of url.hosts) {
    let client: Client | undefined;
    try {
      client = await openFirst({ ...url, hosts: [host] }, choices);
      const { rows } = await client.query<{ transaction_read_only: string }>("SHOW transaction_read_only");
      if (rows[0]!.transaction_read_only === wanted) return client;
      failure = new DatabaseError("away", `${url.address}: no server fits targetServerType=${target}`, null);
    } catch (error) {
      failure = error;
    }
    await client?.end().catch(() => {});
  }
  if (/^prefer/i.test(target)) return openFirst(url, choices);
  throw refused(failure, url);
}

/** `lookup` is set for the connection that only asks about another one. */
async function openFirst(url: DatabaseUrl, choices: ClientChoices, lookup?: LookupFunction): Promise<Client> {
  const { options, tls } = choices;
  const { default: pg } = await import("pg");
  let failure: unknown;
  for (const { host, port } of url.hosts)
    for (const ssl of tlsChoices(tlsModeOf(url), url.parameters.get("sslrootcert"))) {
      const secured = ssl === false ? ssl : { ...ssl, ...clientCertificate(url), ...tls };
      const stream = () => socketToDial(lookup);
      const client = new pg.Client({ ...clientOptions(url), ...options, ssl: secured, host, port, stream });
      // When a connection is lost, the driver emits `error` and also rejects the running call (or the next one, if none is running). Without a listener for
      // `error`, Node.js would end the process.
      client.on("error", () => {});
      try {
        await client.connect();
        // A stream of changes has heartbeats instead.
        if (lookup === undefined && options?.replication === undefined)
          watchClient(client, { ...url, hosts: [{ host, port }] }, choices);
        return client;
      } catch (error) {
        failure = error;
        await client.end().catch(() => {});
        if (!isTlsRefused(error)) break;
      }
    }
  throw refused(failure, url);
}

/**
 * A login that has a default role would not see what its own sessions do. `disabled` is the state of every session if the
 * server does not track them.
 */
const workingQuery = `SET LOCAL ROLE NONE; SELECT pg_is_in_recovery() AS is_replica, EXISTS (
  SELECT FROM pg_stat_activity WHERE usename = session_user AND backend_type = 'client backend'
  AND pid <> pg_backend_pid() AND (state = 'disabled' OR (state = 'active' AND wait_event IS DISTINCT FROM 'ClientRead'
  AND query_start < clock_timestamp() - interval '${workingSecondsMin} s'))) AS is_at_work`;

export const isAwaitingAnswer = (client: Client): boolean =>
  (client as Client & { readonly readyForQuery?: boolean }).readyForQuery === false;

function watchClient(client: Client, url: DatabaseUrl, { tls }: ClientChoices): void {
  const socket = client.connection.stream as Socket;
  // The kernel reports the end of a server on this machine.
  if (socket.remoteAddress === undefined) return;
  const lookup = sameAddress(socket);
  watchSilence({
    socket,
    isWaiting: () => isAwaitingAnswer(client),
    async isAtWork(onLoggedIn) {
      const asking = await openFirst(url, { options: { query_timeout: silenceMs }, ...(tls && { tls }) }, lookup);
      onLoggedIn();
      try {
        const [row] = [await asking.query(workingQuery)].flat().at(-1)!.rows;
        return row.is_at_work === "t" || (row.is_replica === "t" ? null : false);
      } finally {
        asking.end().catch(() => {});
      }
    },
  });
}

function tlsModeOf({ parameters }: DatabaseUrl): string {
  const isTrusting = /NonValidatingFactory$/i.test(parameters.get("sslfactory") ?? "");
  return (
    parameters.get("sslmode") ?? (!isOn(parameters.get("ssl")) ? "prefer" : isTrusting ? "require" : "verify-full")
  );
}

/** Reads the client's certificate and key. The key may be PEM, or PKCS 8 in DER as for Java's driver, or PKCS 12. */
function clientCertificate({ parameters }: DatabaseUrl): ConnectionOptions {
  const [certificate, file, passphrase] = ["sslcert", "sslkey", "sslpassword"].map((name) => parameters.get(name));
  if (!file) return {};
  const bytes = readFileSync(file);
  const secret = passphrase === undefined ? {} : { passphrase };
  if (/\.(p12|pfx)$/i.test(file)) return { pfx: bytes, ...secret };
  const format = bytes.includes("-----BEGIN") ? "pem" : "der";
  const key = createPrivateKey({ key: bytes, format, type: "pkcs8", ...secret }).export({
    format: "pem",
    type: "pkcs8",
  });
  return { key, ...(certificate ? { cert: readFileSync(certificate) } : {}) };
}

/**
 * Whether a connection without TLS may succeed after this error. That is so if the server has no TLS, if Node.js cannot use the server's TLS, or if the
 * server's pg_hba.conf excludes connections with TLS (28000).
 */
function isTlsRefused(error: unknown): boolean {
  const { code = "" } = error as { readonly code?: string };
  return /SSL connection/.test(messageOf(error)) || /^(28000|EPROTO|ERR_SSL_\w+)$/.test(code);
}

function clientOptions({ database, parameters }: DatabaseUrl): ClientConfig {
  const seconds = Number(parameters.get("connectTimeout") ?? parameters.get("loginTimeout") ?? 10);
  const schemas = parameters.get("currentSchema");
  const options = [
    parameters.get("options"),
    schemas === undefined ? undefined : `-c search_path=${schemas.replace(/[\s\\]/g, "\\$&")}`,
  ];
  const user = parameters.get("user");
  const password = parameters.get("password");
  return {
    ...(user === undefined ? {} : { user }),
    // An empty password, so that the driver does not look for one in the file `.pgpass`.
    password: password ?? "",
    database: database === "" ? (user ?? "postgres") : database,
    application_name: parameters.get("ApplicationName") ?? "blumfeld",
    connectionTimeoutMillis: seconds * 1000,
    query_timeout: Number(parameters.get("socketTimeout") ?? 0) * 1000,
    options: options.filter((option) => option !== undefined).join(" "),
    // Every value stays the text that PostgreSQL sends: the driver must not convert it to a JavaScript type.
    types: { getTypeParser: () => (text: string | Buffer) => text } as unknown as NonNullable<ClientConfig["types"]>,
  };
}

/** Classes of SQLSTATE after which the same statement may succeed in a moment: connection, resources, operator intervention, transaction rollback. */
const awayStates = /^(08|53|57P|40|55P03|25006|25P0[34])/;
/**
 * Classes of SQLSTATE for refused data. After such an error, the records are written one by one. Class 21 is included because PostgreSQL refuses a statement
 * that upserts the same row twice, for example for the keys 1.0 and 1.00 of a decimal. One by one, it accepts both records.
 * The others are errors of triggers, a value that is too large for an index, and the CHECK OPTION of a view.
 */
const dataStates = /^(21|22|23|27|09|2F|38|44|54000|P0)/;
/** The server's functions that raise a trigger's own error and a refusal by row-level security, with any SQLSTATE. */
const dataRoutines = /^(exec_stmt_raise|ExecWithCheckOptions)$/;

/** Makes the error that is thrown when a statement or a connection has failed. The error names the database's address. */
export function refused(error: unknown, { address }: DatabaseUrl): DatabaseError {
  if (error instanceof DatabaseError) return error;
  const state = (error as { code?: string }).code ?? "";
  // The message about a refused value or statement may quote any word, such as the name of a column `timeout`. So its words say nothing about the connection.
  const isData = dataStates.test(state) || dataRoutines.test((error as { routine?: string }).routine ?? "");
  const isAboutText = isData || state.startsWith("42");
  const isLost = !isAboutText && (isNetworkError(error) || /terminated|not queryable|timeout/i.test(messageOf(error)));
  const refusal: Refusal = awayStates.test(state) || isLost ? "away" : isData ? "data" : "statement";
  const detail = (error as { detail?: string }).detail;
  const text = detail === undefined ? messageOf(error) : `${messageOf(error)}. ${detail}`;
  const failure = new DatabaseError(
    refusal,
    `${address}: ${text}${/^\w{5}$/.test(state) ? ` (SQLSTATE ${state})` : ""}`,
    error,
  );
  // These are a statement's timeout and a violation of the protocol. PgBouncer reports outages as the latter, but names no routine.
  failure.mayRecur = state === "57014" || (state === "08P01" && (error as { routine?: string }).routine !== undefined);
  return failure;
}
