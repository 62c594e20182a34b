// Delegation tokens (KIP-48, KIP-373): temporary secrets for logging in by SCRAM. With a token, a worker does not need the user's password.
import { ApiKey } from "@blumfeld/core/protocol";
import { clientError } from "../base/errors.ts";
import { type AdminCalls, type CallOptions, throwCode } from "./calls.ts";

/** A temporary secret for logging in, with the permissions of its owner. */
export interface DelegationToken {
  /** The token's id. It is the user name for logging in. */
  readonly id: string;
  /** The token's secret. Encoded as base64, it is the password for logging in. Other calls identify the token by this secret. */
  readonly hmac: Buffer;
  /** The principal whose permissions the token has, such as "User:alice". */
  readonly owner: string;
  /** The principal that created the token; the owner if the broker does not report it (before Kafka 3.3). */
  readonly requester: string;
  /** Principals that may renew the token besides the owner. */
  readonly renewers: readonly string[];
  /** When the token was created, in milliseconds since 1970. */
  readonly issuedMs: number;
  readonly expiresMs: number;
  /** The latest expiry time that renewals can reach. */
  readonly expiresMsMax: number;
}

/** The owner and lifetime of a new token. */
export interface NewToken {
  /** The user who owns the token. Default: the user who creates it. For another owner you need permission to create tokens for that user. */
  readonly owner?: string;
  readonly renewers?: readonly string[];
  /** How long renewals can keep the token valid, in milliseconds. Default: the brokers' delegation.token.max.lifetime.ms. */
  readonly lifetimeMsMax?: number;
}

interface Principal {
  readonly principalType: string;
  readonly principalName: string;
}

function principalOf(text: string): Principal {
  const at = text.indexOf(":");
  if (at > 0 && at < text.length - 1) return { principalType: text.slice(0, at), principalName: text.slice(at + 1) };
  throw clientError("CLIENT_INVALID_ARGUMENT", `${text} is not a principal; write it as User:alice`);
}

function formatPrincipal({ principalName, principalType }: Principal): string {
  return `${principalType}:${principalName}`;
}

export async function createToken(calls: AdminCalls, token: NewToken, options: CallOptions): Promise<DelegationToken> {
  const owner = token.owner === undefined ? null : principalOf(token.owner);
  const body = {
    ...(owner === null ? {} : { ownerPrincipalType: owner.principalType, ownerPrincipalName: owner.principalName }),
    renewers: (token.renewers ?? []).map(principalOf),
    maxLifetimeMs: token.lifetimeMsMax ?? -1,
  };
  const answer = await calls.any(ApiKey.CreateDelegationToken, body, options, (whole) =>
    throwCode(whole.errorCode, "create a delegation token"),
  );
  const requester = {
    principalType: answer.tokenRequesterPrincipalType,
    principalName: answer.tokenRequesterPrincipalName,
  };
  return {
    id: answer.tokenId,
    hmac: Buffer.from(answer.hmac),
    owner: formatPrincipal(answer),
    requester: requester.principalName === "" ? formatPrincipal(answer) : formatPrincipal(requester),
    renewers: token.renewers ?? [],
    issuedMs: Number(answer.issueTimestampMs),
    expiresMs: Number(answer.expiryTimestampMs),
    expiresMsMax: Number(answer.maxTimestampMs),
  };
}

/** Renews the token, so that it expires later. Returns its new expiry time. */
export async function renewToken(
  calls: AdminCalls,
  hmac: Uint8Array,
  options: CallOptions & { readonly periodMs?: number },
): Promise<number> {
  const body = { hmac, renewPeriodMs: options.periodMs ?? -1 };
  const answer = await calls.any(ApiKey.RenewDelegationToken, body, options, (whole) =>
    throwCode(whole.errorCode, "renew a delegation token"),
  );
  return Number(answer.expiryTimestampMs);
}

/** Lets the token expire at once, or after `afterMs`. Returns its new expiry time. */
export async function expireToken(
  calls: AdminCalls,
  hmac: Uint8Array,
  options: CallOptions & { readonly afterMs?: number },
): Promise<number> {
  const body = { hmac, expiryTimePeriodMs: options.afterMs ?? -1 };
  const answer = await calls.any(ApiKey.ExpireDelegationToken, body, options, (whole) =>
    throwCode(whole.errorCode, "expire a delegation token"),
  );
  return Number(answer.expiryTimestampMs);
}

/** The tokens that these principals own or may renew; null: all tokens that you may see. */
export async function describeTokens(
  calls: AdminCalls,
  owners: readonly string[] | null,
  options: CallOptions,
): Promise<DelegationToken[]> {
  const body = { owners: owners === null ? null : owners.map(principalOf) };
  const answer = await calls.any(ApiKey.DescribeDelegationToken, body, options, (whole) =>
    throwCode(whole.errorCode, "describe delegation tokens"),
  );
  return answer.tokens.map((token) => ({
    id: token.tokenId,
    hmac: Buffer.from(token.hmac),
    owner: formatPrincipal(token),
    requester:
      token.tokenRequesterPrincipalName === ""
        ? formatPrincipal(token)
        : `${token.tokenRequesterPrincipalType}:${token.tokenRequesterPrincipalName}`,
    renewers: token.renewers.map(formatPrincipal),
    issuedMs: Number(token.issueTimestamp),
    expiresMs: Number(token.expiryTimestamp),
    expiresMsMax: Number(token.maxTimestamp),
  }));
}
