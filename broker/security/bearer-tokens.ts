// Decides which OAUTHBEARER tokens a listener accepts. Refuses settings that name no source of keys, because the listener would then accept any token.
import type { Logger } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { OauthBearerServer, parseJaas, type SaslServer } from "@blumfeld/core/security";
import {
  allowedUrlsName,
  allowedUrlsVariable,
  jwtCheck,
  listedIn,
  oauthLoginModule,
  providerTls,
  type SecurityProblem,
  type SettingText,
  urlProblem,
} from "@blumfeld/host/security";

/** The URLs of identity providers that the operator allows. They never come from a dynamic setting, because clients may be able to change those. */
export function allowedUrlsIn(settings: BrokerSettings): string[] {
  const written = settings.given.unknown.get(allowedUrlsName);
  return [...listedIn(written), ...listedIn(process.env[allowedUrlsVariable])];
}

export function bearerServerOf(
  settings: BrokerSettings,
  text: SettingText,
  logger: Logger,
): { readonly create: () => SaslServer } | SecurityProblem {
  const setting = "sasl.oauthbearer.jwks.endpoint.url";
  const keysUrl = text("sasl.oauthbearer.jwks.endpoint.url");
  if (keysUrl === null || keysUrl === "")
    return {
      setting,
      problem: "is not set, so OAUTHBEARER would accept any token",
      nextStep: "set it to the URL of the identity provider's keys (JWKS)",
    };
  const refusal = urlProblem(setting, keysUrl, allowedUrlsIn(settings));
  if (refusal !== null) return refusal;
  // The trusted certificates for the identity provider's URL are in the JAAS configuration, as in Apache Kafka.
  const login = parseJaas(text("sasl.jaas.config") ?? "");
  const isOwn = !("problem" in login) && login.loginModule === oauthLoginModule;
  const tls = isOwn ? providerTls(login.options) : null;
  if (tls !== null && "problem" in tls) return tls;
  const unverified = unverifiedClaim(settings, text, logger);
  if (unverified !== null) return unverified;
  const number = (name: string): number => Number(text(name));
  const check = jwtCheck({
    keysUrl,
    tls,
    logger,
    refreshMs: number("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
    retryMs: number("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
    retryMsMax: number("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
    issuer: text("sasl.oauthbearer.expected.issuer"),
    audience: listedIn(text("sasl.oauthbearer.expected.audience")),
    clockSkewSeconds: number("sasl.oauthbearer.clock.skew.seconds"),
    userClaim: text("sasl.oauthbearer.sub.claim.name") ?? "sub",
    scopeClaim: text("sasl.oauthbearer.scope.claim.name") ?? "scope",
  });
  return { create: () => new OauthBearerServer(check) };
}

/**
 * Kafka refuses to start without an expected audience and issuer. Earlier releases of Blumfeld did start, so this is a
 * warning unless the operator has written that the claim must be verified (docs/decisions/0055).
 */
function unverifiedClaim(settings: BrokerSettings, text: SettingText, logger: Logger): SecurityProblem | null {
  const written = [...settings.given.givenTexts()];
  const allowed = {
    audience: text("sasl.oauthbearer.allow.unverified.audience"),
    issuer: text("sasl.oauthbearer.allow.unverified.issuer"),
  };
  for (const claim of ["audience", "issuer"] as const) {
    const setting = `sasl.oauthbearer.expected.${claim}`;
    const allowance = `sasl.oauthbearer.allow.unverified.${claim}`;
    if (listedIn(text(setting)).length > 0 || allowed[claim]?.trim().toLowerCase() === "true") continue;
    const problem = `is not set, so tokens of any ${claim} are valid`;
    const nextStep = `set it, or set ${allowance}=true`;
    if (written.some(([name]) => name.endsWith(allowance))) return { setting, problem, nextStep };
    logger.warn({ setting }, `${setting} ${problem}; ${nextStep}`);
  }
  return null;
}
