// Creates, renews and expires delegation tokens (KIP-48, KIP-373) for users that have logged in without a token. A token's secret is never stored: it
// is the HMAC of the token id with the cluster's secret key, which every node has in its settings.

import { createHmac, timingSafeEqual } from "node:crypto";
import { randomUuid } from "../../base/index.ts";
import {
  type CreateDelegationTokenRequest,
  type CreateDelegationTokenResponseInit,
  ErrorCode,
  type ExpireDelegationTokenRequest,
  type ExpireDelegationTokenResponseInit,
  type MetadataRecordInit,
  type RenewDelegationTokenRequest,
  type RenewDelegationTokenResponseInit,
} from "../../protocol/index.ts";
import { tokenRecord } from "../image/image-writer.ts";
import { type DelegationToken, metadataVersions } from "../image/index.ts";
import { type DecideContext, type Decision, decisionOf } from "./decision.ts";

export interface TokenPrincipal {
  readonly principalType: string;
  readonly name: string;
}

/** The value of the timestamps in a response that has an error instead of a token. */
const noTimeMs = -1;
/** The maximum number of expired tokens that one call of `removeExpiredTokens` removes. */
const sweptTokensMax = 1_000;

const tokenPrincipalText = ({ name, principalType }: TokenPrincipal): string => `${principalType}:${name}`;

/** The token's secret, which a client uses to log in. */
export function delegationTokenHmac(secretKey: string, tokenId: string): Buffer {
  return createHmac("sha512", secretKey).update(tokenId).digest();
}

export function createDelegationToken(
  context: DecideContext,
  request: CreateDelegationTokenRequest,
  requester: TokenPrincipal,
): Decision<CreateDelegationTokenResponseInit> {
  const { image, nowMs, random, settings } = context;
  const { maxLifetimeMs, ownerPrincipalName, ownerPrincipalType, renewers } = request;
  const isForAnother = ownerPrincipalName !== null && ownerPrincipalName !== "";
  const owner = isForAnother ? { principalType: ownerPrincipalType ?? "User", name: ownerPrincipalName } : requester;
  const principals = {
    principalType: owner.principalType,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.principalType,
    tokenRequesterPrincipalName: requester.name,
    throttleTimeMs: 0,
  };
  const refuse = (errorCode: ErrorCode): Decision<CreateDelegationTokenResponseInit> =>
    decisionOf({
      ...principals,
      errorCode,
      tokenId: "",
      hmac: Buffer.alloc(0),
      issueTimestampMs: noTimeMs,
      expiryTimestampMs: noTimeMs,
      maxTimestampMs: noTimeMs,
    });
  const secretKey = settings.get("delegation.token.secret.key");
  if (secretKey === null) return refuse(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);
  if (image.features.metadataVersion < metadataVersions.delegationTokens) return refuse(ErrorCode.UNSUPPORTED_VERSION);
  if (renewers.some(({ principalType }) => principalType !== "User")) return refuse(ErrorCode.INVALID_PRINCIPAL_TYPE);
  const maxTimestampMs = nowMs + boundedPeriod(maxLifetimeMs, settings.get("delegation.token.max.lifetime.ms"));
  const expirationTimestampMs = Math.min(maxTimestampMs, nowMs + settings.get("delegation.token.expiry.time.ms"));
  const tokenId = randomUuid(random);
  const record = tokenRecord({
    tokenId,
    owner: tokenPrincipalText(owner),
    requester: tokenPrincipalText(requester),
    renewers: renewers.map((one) => tokenPrincipalText({ principalType: one.principalType, name: one.principalName })),
    issueTimestampMs: BigInt(nowMs),
    maxTimestampMs: BigInt(maxTimestampMs),
    expirationTimestampMs: BigInt(expirationTimestampMs),
  });
  const times = { issueTimestampMs: nowMs, expiryTimestampMs: expirationTimestampMs, maxTimestampMs };
  const hmac = delegationTokenHmac(secretKey, tokenId);
  return decisionOf({ ...principals, errorCode: ErrorCode.NONE, ...times, tokenId, hmac }, [record]);
}

export function renewDelegationToken(
  context: DecideContext,
  { hmac, renewPeriodMs }: RenewDelegationTokenRequest,
  requester: TokenPrincipal,
): Decision<RenewDelegationTokenResponseInit> {
  const token = tokenOf(context, hmac, requester);
  if (typeof token === "number") return refusedTime(token);
  const periodMs = boundedPeriod(renewPeriodMs, context.settings.get("delegation.token.expiry.time.ms"));
  return movedExpiry(context, token, periodMs);
}

export function expireDelegationToken(
  context: DecideContext,
  { expiryTimePeriodMs, hmac }: ExpireDelegationTokenRequest,
  requester: TokenPrincipal,
): Decision<ExpireDelegationTokenResponseInit> {
  const token = tokenOf(context, hmac, requester);
  if (typeof token === "number") return refusedTime(token);
  if (expiryTimePeriodMs >= 0n) return movedExpiry(context, token, Number(expiryTimePeriodMs));
  const answer = { errorCode: ErrorCode.NONE, expiryTimestampMs: expiryTimePeriodMs, throttleTimeMs: 0 };
  return decisionOf(answer, [removalOf(token)]);
}

/** Removes tokens that have expired. */
export function removeExpiredTokens({ image, nowMs }: DecideContext): Decision<{ readonly removedCount: number }> {
  const expired = [...image.tokens.byId.values()].filter((token) => isExpired(token, nowMs)).slice(0, sweptTokensMax);
  return decisionOf({ removedCount: expired.length }, expired.map(removalOf));
}

export function isExpired(token: DelegationToken, nowMs: number): boolean {
  return Number(token.expirationTimestampMs) < nowMs || Number(token.maxTimestampMs) < nowMs;
}

/** The token with this HMAC if the requester may renew or expire it; otherwise the error code. */
function tokenOf(
  { image, nowMs, settings }: DecideContext,
  hmac: Buffer,
  requester: TokenPrincipal,
): DelegationToken | ErrorCode {
  const secretKey = settings.get("delegation.token.secret.key");
  if (secretKey === null) return ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  const token = [...image.tokens.byId.values()].find(({ tokenId }) => {
    const expected = delegationTokenHmac(secretKey, tokenId);
    return expected.length === hmac.length && timingSafeEqual(expected, hmac);
  });
  if (token === undefined) return ErrorCode.DELEGATION_TOKEN_NOT_FOUND;
  if (isExpired(token, nowMs)) return ErrorCode.DELEGATION_TOKEN_EXPIRED;
  return isOwnerOrRenewer(token, requester) ? token : ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH;
}

export function isOwnerOrRenewer(token: DelegationToken, principal: TokenPrincipal): boolean {
  const text = tokenPrincipalText(principal);
  return token.owner === text || token.renewers.includes(text);
}

/**
 * Limits a period that a request about a delegation token asks for: returns `askedMs`, but at most `mostMs`. If the request does not name a period, returns
 * `mostMs`.
 */
function boundedPeriod(askedMs: bigint, mostMs: number): number {
  return askedMs > 0n && askedMs < BigInt(mostMs) ? Number(askedMs) : mostMs;
}

type TimeAnswer = Decision<{ errorCode: ErrorCode; expiryTimestampMs: bigint; throttleTimeMs: number }>;

function refusedTime(errorCode: ErrorCode): TimeAnswer {
  return decisionOf({ errorCode, expiryTimestampMs: BigInt(noTimeMs), throttleTimeMs: 0 });
}

function movedExpiry({ nowMs }: DecideContext, token: DelegationToken, periodMs: number): TimeAnswer {
  const expirationTimestampMs = BigInt(Math.min(Number(token.maxTimestampMs), nowMs + periodMs));
  const answer = { errorCode: ErrorCode.NONE, expiryTimestampMs: expirationTimestampMs, throttleTimeMs: 0 };
  return decisionOf(answer, [tokenRecord({ ...token, expirationTimestampMs })]);
}

function removalOf({ tokenId }: DelegationToken): MetadataRecordInit {
  return { type: "RemoveDelegationTokenRecord", version: 0, value: { tokenId } };
}
