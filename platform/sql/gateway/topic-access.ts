// Decides with which login a session of the gateway reads topics as tables without CREATE TABLE. It is never the
// gateway's own login, which may have more permissions than the session's user.
import type { ClientOptions } from "@blumfeld/client";
import { plainLoginModule, scramLoginModule } from "@blumfeld/core/security";

/**
 * The gateway's settings that say which brokers to trust. Its keystore is not among them, because a certificate is a
 * login.
 */
const trustSetting =
  /^client\.(ssl\.(truststore\.|endpoint\.|enabled\.protocols$|protocol$|cipher\.)|config\.providers)/;

const quoted = (text: string): string => `"${text.replaceAll(/["\\]/g, "\\$&")}"`;

/**
 * Returns the properties of Kafka's clients for a session. `own`: the gateway's connection, and `settings` its settings
 * for that. `user`: the connection of the user who has logged in, if any. Undefined: the session has to write CREATE
 * TABLE with a login. That is so for users with a token or a certificate, because a job needs a login that lasts.
 */
export function topicAccessOf(
  own: ClientOptions,
  settings: ReadonlyMap<string, string>,
  user: ClientOptions | undefined,
): Record<string, string> | undefined {
  const address = { "bootstrap.servers": [own.bootstrapServers].flat().join(",") };
  // Without logins and TLS, everybody can read all topics anyway.
  if (own.sasl === undefined && own.tls === undefined) return address;
  const sasl = user?.sasl;
  if (sasl === undefined || !("password" in sasl) || sasl.isDelegationToken === true) return undefined;
  const module = sasl.mechanism === "PLAIN" ? plainLoginModule : scramLoginModule;
  const trust = [...settings].filter(([name]) => trustSetting.test(name));
  return {
    ...address,
    ...Object.fromEntries(trust.map(([name, value]) => [name.slice("client.".length), value])),
    "security.protocol": own.tls === undefined ? "SASL_PLAINTEXT" : "SASL_SSL",
    "sasl.mechanism": sasl.mechanism,
    "sasl.jaas.config": `${module} required username=${quoted(sasl.username)} password=${quoted(sasl.password)};`,
  };
}
