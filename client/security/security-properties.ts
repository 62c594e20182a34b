// Converts security.protocol and the `sasl.*` and `ssl.*` settings of Kafka's Java clients to this client's `sasl` and `tls` options.
import type { Definitions, Settings } from "@blumfeld/core/model/settings";
import { allowedUrlsVariable, credentialsFrom, listedIn } from "@blumfeld/host/security";
import { clientError } from "../base/errors.ts";
import type { SaslOptions } from "./sasl.ts";
import type { TlsOptions } from "./tls.ts";

export interface SecurityOptions {
  readonly sasl?: SaslOptions;
  readonly tls?: TlsOptions;
}

/**
 * Returns the client's `sasl` and `tls` options for these settings of a Java client. Throws CLIENT_INVALID_OPTION if a setting is missing or invalid. The
 * message never contains a secret.
 */
export function securityFromProperties(settings: Settings<Definitions>): SecurityOptions {
  const protocol = String(settings.get("security.protocol"));
  return {
    ...(protocol.startsWith("SASL_") ? { sasl: saslFrom(settings) } : {}),
    ...(protocol.endsWith("SSL") ? { tls: tlsFrom(settings) } : {}),
  };
}

/** Whether the setting is about security and has an effect with the chosen security.protocol. */
export function isSecuritySetting(name: string, settings: Settings<Definitions>): boolean {
  const protocol = String(settings.get("security.protocol"));
  if (name === "security.protocol") return true;
  if (name.startsWith("sasl.")) return protocol.startsWith("SASL_");
  return name.startsWith("ssl.") && protocol.endsWith("SSL");
}

function saslFrom(settings: Settings<Definitions>): SaslOptions {
  const credentials = credentialsFrom(String(settings.get("sasl.mechanism")), (name) => settings.formatValue(name), {
    jaasSetting: "sasl.jaas.config",
    allowedUrls: listedIn(process.env[allowedUrlsVariable]),
  });
  if (!("problem" in credentials)) return credentials;
  const { nextStep, problem, setting } = credentials;
  throw clientError("CLIENT_INVALID_OPTION", `${setting} ${problem}; ${nextStep}`);
}

function tlsFrom(settings: Settings<Definitions>): TlsOptions {
  const texts = [...settings.givenTexts()].filter(([name]) => name.startsWith("ssl."));
  return { settings: Object.fromEntries(texts) };
}
