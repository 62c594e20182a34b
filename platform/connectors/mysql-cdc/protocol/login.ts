// Connects to a server and logs in. The driver `mysql2` does this, because it knows all ways to log in, and TLS. Afterwards the connector uses the driver's
// socket itself: the driver's streams do not wait for a slow reader.

import type { Duplex } from "node:stream";
import type { SecureContextOptions } from "node:tls";
import { dialTcp } from "@blumfeld/host/transport";
import type { Connection, ConnectionOptions } from "mysql2";
import { isNetworkError } from "../../jdbc/dialect/dialect.ts";
import { ServerConnection } from "./connection.ts";
import { ed25519Login } from "./ed25519-login.ts";
import { ConnectionLost, ServerError } from "./errors.ts";

export interface Login {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly connectTimeoutMs: number;
  readonly tls: TlsChoice;
  /**
   * Whether, without TLS, the password may be encrypted with a public key that the server sends. An attacker between client and server could send a key of his
   * own and learn the password.
   */
  readonly isServerKeyTrusted: boolean;
}

export interface TlsChoice {
  /** As MySQL's `--ssl-mode`. `preferred`: with TLS if the server supports it. */
  readonly mode: "disabled" | "preferred" | "required" | "verify_ca" | "verify_identity";
  readonly material: Pick<SecureContextOptions, "ca" | "cert" | "key" | "passphrase">;
}

/** Features of the protocol that are switched off, because with them the server would write packets in a form that this client does not read. */
const unwantedFlags = ["-LOCAL_FILES", "-CLIENT_QUERY_ATTRIBUTES", "-SESSION_TRACK", "-MULTI_RESULTS"];
/**
 * The driver's error for a login that needs TLS or the server's public key. MySQL asks for one of them if it does not have the user's password in its cache
 * yet.
 */
const publicKeyCode = "PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED";

export async function logIn(login: Login): Promise<ServerConnection> {
  const { mode } = login.tls;
  if (mode !== "preferred") return connect(login, mode !== "disabled");
  try {
    return await connect(login, true);
  } catch (error) {
    if ((error as { cause?: { code?: string } }).cause?.code !== "HANDSHAKE_NO_SSL_SUPPORT") throw error;
    return connect(login, false);
  }
}

async function connect(login: Login, isTls: boolean): Promise<ServerConnection> {
  const driver = await import("mysql2");
  const { createConnection } = driver.default ?? driver;
  const { mode, material } = login.tls;
  const ssl = {
    ...material,
    rejectUnauthorized: mode === "verify_ca" || mode === "verify_identity",
    verifyIdentity: mode === "verify_identity",
  };
  const connection = createConnection({
    host: login.host,
    port: login.port,
    user: login.user,
    password: login.password,
    connectTimeout: login.connectTimeoutMs,
    allowPublicKeyRetrieval: login.isServerKeyTrusted,
    charset: "utf8mb4",
    flags: unwantedFlags,
    stream: () => dialTcp({ host: login.host, port: login.port }),
    authPlugins: { client_ed25519: ed25519Login(login.password) },
    ...(isTls ? { ssl } : {}),
  } as ConnectionOptions);
  // The driver gives an error to the running call, and also emits it as an event. Without a listener for the event, Node.js would end the process.
  connection.on("error", () => {});
  try {
    // The driver may send a query of its own after the login. The server answers `SELECT 1` after that query, so the connection is free when this answer has
    // arrived.
    await new Promise<void>((resolve, reject) => {
      connection.query("SELECT 1", (error) => (error === null ? resolve() : reject(error)));
    });
  } catch (error) {
    connection.destroy();
    throw loginError(error as DriverError, login);
  }
  return new ServerConnection(takeSocket(connection));
}

function takeSocket(connection: Connection): Duplex {
  const socket = (connection as unknown as { readonly stream: Duplex }).stream;
  socket.removeAllListeners("data");
  return socket;
}

interface DriverError extends Error {
  readonly code?: string;
  readonly errno?: number;
  readonly sqlState?: string;
}

function loginError(error: DriverError, { host, port, user }: Login): Error {
  const place = `${user}@${host}:${port}`;
  if (error.code === publicKeyCode)
    return new Error(
      `${place}: the server takes this password only over TLS; set database.ssl.mode=required, or driver.allowPublicKeyRetrieval=true if nobody can change what is on the way`,
      {
        cause: error,
      },
    );
  if (typeof error.errno === "number" && error.errno > 0 && error.sqlState !== undefined)
    return new ServerError(error.errno, error.sqlState, `${place}: ${error.message}`);
  const message = `${place}: ${error.message}`;
  return isNetworkError(error) ? new ConnectionLost(message, { cause: error }) : new Error(message, { cause: error });
}
