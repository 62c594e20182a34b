// The client's side of SASL (KIP-43, KIP-152): exchanges messages on a connection until the broker has authenticated the client. Used by clients, and by
// nodes that connect to each other. Passwords are hashed on the thread pool, and errors never contain a secret.
import { pbkdf2 } from "node:crypto";
import { promisify } from "node:util";
import type { Random } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import {
  GssFailure,
  gssapiChoice,
  oauthBearerMessage,
  plainToken,
  type SaslExtensions,
  ScramClient,
  type ScramMechanism,
  ScramRefused,
  type StretchPassword,
  scramNonce,
} from "@blumfeld/core/security";
import { type KerberosCredentials, kerberosInitiator } from "./kerberos/kerberos.ts";

export interface PasswordCredentials {
  readonly mechanism: "PLAIN" | ScramMechanism;
  readonly username: string;
  readonly password: string;
  /** For SCRAM: the user name is a delegation token's id, and the password its HMAC in base64 (KIP-48). */
  readonly isDelegationToken?: boolean;
}

export interface TokenCredentials {
  readonly mechanism: "OAUTHBEARER";
  /** Called at each login. Returns a JWT that has not expired. */
  readonly token: () => Promise<string>;
  /** Sent to the broker with the token (KIP-342). Names consist of letters, values of ASCII characters. */
  readonly extensions?: SaslExtensions;
}

export type Credentials = PasswordCredentials | TokenCredentials | KerberosCredentials;

/** The two requests of a login, SaslHandshake and SaslAuthenticate, on one connection. */
export interface LoginExchange {
  /** The broker's host name, to which the client has connected. Kerberos requests a ticket for it. */
  readonly host: string;
  handshake(mechanism: string): Promise<{ readonly errorCode: number; readonly mechanisms: readonly string[] }>;
  token(authBytes: Buffer): Promise<{
    readonly errorCode: number;
    readonly errorMessage: string | null;
    readonly authBytes: Buffer;
    readonly sessionLifetimeMs: bigint;
  }>;
}

/** Thrown if the broker refuses the login, or if it cannot prove its own identity. */
export class LoginRefused extends Error {
  override name = "LoginRefused";
  readonly errorCode: number;
  constructor(errorCode: number, message: string, cause?: unknown) {
    super(message, { cause });
    this.errorCode = errorCode;
  }
}

const stretchWith = promisify(pbkdf2);
const stretch: StretchPassword = (digest, password, salt, iterations, bytes) =>
  stretchWith(password, salt, iterations, bytes, digest);

/**
 * Logs in, and returns how long the session is valid, in milliseconds; 0 if it is valid as long as the connection. Throws LoginRefused if the broker refuses
 * the login or cannot prove its own identity.
 */
export async function logIn(exchange: LoginExchange, credentials: Credentials, random: Random): Promise<number> {
  const { errorCode, mechanisms } = await exchange.handshake(credentials.mechanism);
  if (errorCode !== ErrorCode.NONE) {
    const known = mechanisms.length === 0 ? "none" : mechanisms.join(", ");
    throw new LoginRefused(errorCode, `the broker supports ${known}`);
  }
  const send = async (token: Buffer): Promise<{ readonly authBytes: Buffer; readonly lifetimeMs: number }> => {
    const answer = await exchange.token(token);
    if (answer.errorCode !== ErrorCode.NONE) throw new LoginRefused(answer.errorCode, answer.errorMessage ?? "");
    return { authBytes: answer.authBytes, lifetimeMs: Number(answer.sessionLifetimeMs) };
  };
  switch (credentials.mechanism) {
    case "PLAIN":
      return (await send(plainToken(credentials.username, credentials.password))).lifetimeMs;
    case "OAUTHBEARER":
      return bearerLogin(send, await credentials.token(), credentials.extensions);
    case "GSSAPI":
      return kerberosLogin(send, credentials, exchange.host);
    default:
      return scramLogin(send, { ...credentials, mechanism: credentials.mechanism }, random);
  }
}

type Send = (token: Buffer) => Promise<{ readonly authBytes: Buffer; readonly lifetimeMs: number }>;

async function bearerLogin(send: Send, token: string, extensions: SaslExtensions = {}): Promise<number> {
  const answer = await send(oauthBearerMessage(token, extensions));
  if (answer.authBytes.length === 0) return answer.lifetimeMs;
  // By RFC 7628 a refusal comes as a challenge, which the client has to answer with one byte.
  await send(Buffer.from([1]));
  throw new LoginRefused(ErrorCode.SASL_AUTHENTICATION_FAILED, "the broker refused the token");
}

/** The most messages that a client sends in one Kerberos login. Kerberos needs fewer, but a faulty broker could continue forever without a limit. */
const contextTokensMax = 8;

async function kerberosLogin(send: Send, credentials: KerberosCredentials, host: string): Promise<number> {
  try {
    const context = await kerberosInitiator(credentials, host);
    try {
      let challenge: Buffer = Buffer.alloc(0);
      for (let count = 0; count < contextTokensMax; count++) {
        const { isDone, token } = await context.step(challenge);
        challenge = (await send(token)).authBytes;
        if (!isDone) continue;
        const choice = context.wrap(gssapiChoice(context.unwrap(challenge)));
        return (await send(choice)).lifetimeMs;
      }
      throw new GssFailure(`the broker did not complete the Kerberos login within ${contextTokensMax} messages`);
    } finally {
      context.close();
    }
  } catch (error) {
    if (!(error instanceof GssFailure)) throw error;
    throw new LoginRefused(ErrorCode.SASL_AUTHENTICATION_FAILED, error.message, error);
  }
}

async function scramLogin(
  send: Send,
  credentials: PasswordCredentials & { readonly mechanism: ScramMechanism },
  random: Random,
): Promise<number> {
  const { isDelegationToken = false, mechanism, password, username } = credentials;
  const client = new ScramClient({
    mechanism,
    password,
    stretch,
    user: username,
    isToken: isDelegationToken,
    nonce: scramNonce(random),
  });
  try {
    const challenge = await send(client.first());
    const last = await send(await client.final(challenge.authBytes));
    client.check(last.authBytes);
    return last.lifetimeMs;
  } catch (error) {
    if (!(error instanceof ScramRefused)) throw error;
    throw new LoginRefused(ErrorCode.SASL_AUTHENTICATION_FAILED, error.message, error);
  }
}
