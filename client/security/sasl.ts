// Logs in to a broker with PLAIN, SCRAM, OAUTHBEARER or GSSAPI. Errors name the broker, the mechanism and the user, never a secret.
import type { Random } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import { extensionProblem } from "@blumfeld/core/security";
import { type Credentials, LoginRefused, LoginRefusedInOneForm, loginOf } from "@blumfeld/host/security";
import { clientError, errorFromCode } from "../base/errors.ts";
import type { Authenticator } from "../connection/broker-connection.ts";

const saslMechanismNames = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI"] as const;
/** The mechanisms for logging in. */
export type SaslMechanismName = (typeof saslMechanismNames)[number];

/** The mechanism and its credentials. */
export type SaslOptions = Credentials;

const refusedInOneForm = new WeakSet<object>();

/**
 * Whether the client should reconnect at once after this login error. A SCRAM password can have two forms, as given and normalized (NFKC). If the broker has
 * refused one of them, the next login uses the other.
 */
export function isOtherFormLeft(error: unknown): boolean {
  return typeof error === "object" && error !== null && refusedInOneForm.has(error);
}

/** Returns the function that logs in on each new connection. Throws CLIENT_INVALID_OPTION if an option is missing. */
export function saslAuthenticator(options: SaslOptions, random: Random): Authenticator {
  const { mechanism } = options;
  if (!saslMechanismNames.includes(mechanism))
    throw clientError(
      "CLIENT_INVALID_OPTION",
      `sasl.mechanism=${mechanism} is not one of ${saslMechanismNames.join(", ")}`,
    );
  checkOptions(options);
  const who = nameIn(options);
  const logIn = loginOf(options, random);
  return async ({ address, request }) => {
    const exchange = {
      host: address.host,
      handshake: (name: string) => request(ApiKey.SaslHandshake, { mechanism: name }),
      token: (authBytes: Buffer) => request(ApiKey.SaslAuthenticate, { authBytes }),
    };
    try {
      return await logIn(exchange);
    } catch (error) {
      if (!(error instanceof LoginRefused)) throw error;
      const where = `${address.host}:${address.port}`;
      const failure = errorFromCode(error.errorCode, `log in to ${where} ${who} with ${mechanism}`, error.message);
      if (error instanceof LoginRefusedInOneForm) refusedInOneForm.add(failure);
      throw failure;
    }
  };
}

function nameIn(options: SaslOptions): string {
  if (options.mechanism === "OAUTHBEARER") return "with a token";
  if (options.mechanism === "GSSAPI")
    return options.principal === undefined ? "with a Kerberos ticket" : `as ${options.principal}`;
  return `as ${options.username}`;
}

function checkOptions(options: SaslOptions): void {
  if (options.mechanism === "GSSAPI") {
    for (const name of ["serviceName", "principal", "keytab", "ticketCache"] as const) {
      const value: unknown = options[name];
      if (value !== undefined && (typeof value !== "string" || value === "" || value.includes("\0")))
        throw clientError("CLIENT_INVALID_OPTION", `sasl.${name} is not a string, or contains a NUL character`);
    }
    return;
  }
  if (options.mechanism === "OAUTHBEARER") {
    if (typeof options.token !== "function")
      throw clientError("CLIENT_INVALID_OPTION", "sasl.token is not a function that returns a token");
    const problem = extensionProblem(options.extensions ?? {});
    if (problem !== null) throw clientError("CLIENT_INVALID_OPTION", `sasl.extensions cannot be sent: ${problem}`);
    return;
  }
  for (const name of ["username", "password"] as const) {
    const value: unknown = options[name];
    if (typeof value !== "string" || value === "" || value.includes("\0"))
      throw clientError("CLIENT_INVALID_OPTION", `sasl.${name} is empty, or contains a NUL character`);
  }
}
