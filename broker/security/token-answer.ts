// Answers SASL tokens that come without a request header (after SaslHandshake v0), and delays the answer to a failed login.
import { sleep, type Timers } from "@blumfeld/core/base";
import type { ConnectionAuthentication, TokenOutcome } from "./connection-authentication.ts";

/** Handles a SASL token without a request header. Returns the bytes to send, or the reason for closing the connection. */
export async function tokenAnswer(
  timers: Timers,
  authentication: ConnectionAuthentication,
  token: Buffer,
): Promise<{ readonly bytes: Buffer; readonly outcome: TokenOutcome } | { readonly reason: string }> {
  const outcome = await authentication.onToken(token);
  if (outcome === null) return { reason: "the client sent an unexpected SASL token" };
  if (outcome.kind !== "failed") return { bytes: outcome.bytes, outcome };
  await sleep(timers, authentication.failureDelayMs);
  return { reason: `authentication failed: ${outcome.reason}` };
}
