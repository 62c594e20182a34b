// Reads the address and the login of a registry from the properties of Confluent's Java clients, such as `schema.registry.url` and `basic.auth.user.info`. A
// file with the settings of a producer or consumer usually has them too.
import { type PropertiesSource, propertyTexts } from "@blumfeld/client";
import { looksSecret, userInfoFrom, userInfoNextStep } from "@blumfeld/core/model/settings";
import { credentialsFrom, resolvePlaceholders } from "@blumfeld/host/security";
import { RegistryCallError } from "./registry-call-error.ts";
import type { RegistryConnection, RegistryLogin } from "./registry-http.ts";

const prefix = "schema.registry.";
const urlName = `${prefix}url`;
const own = /^(schema\.registry\.|basic\.auth\.|bearer\.auth\.|sasl\.|rule\.executors\.|config\.providers)/;

/**
 * The settings of the connection to a registry that the properties contain. `url` is missing if they do not name a registry. Throws a RegistryCallError if a
 * login is incomplete, or of a kind that this client does not have.
 */
export function registryFromProperties(source: PropertiesSource): Partial<RegistryConnection> {
  const texts = new Map([...propertyTexts(source)].filter(([name]) => own.test(name)));
  const { pairs, problems } = resolvePlaceholders(texts, { isSecret: looksSecret });
  if (problems.length > 0)
    throw new RegistryCallError(problems.map(({ message }) => message).join("; "), { isFinal: true });
  // As in Confluent's clients, the settings of the login may have the prefix `schema.registry.` or not.
  const text = (name: string): string | undefined => pairs.get(prefix + name) || pairs.get(name) || undefined;
  const ssl = [...pairs].filter(([name]) => name.startsWith(`${prefix}ssl.`));
  const url = pairs.get(urlName);
  const secret = pairs.get("rule.executors._default_.param.secret");
  return {
    ...(secret ? { keys: { secret } } : {}),
    ...(url === undefined ? {} : { url }),
    ...(ssl.length === 0
      ? {}
      : { tls: { settings: Object.fromEntries(ssl.map(([name, value]) => [name.slice(prefix.length), value])) } }),
    ...loginFrom(text, (name) => pairs.get(name) ?? null),
  };
}

function loginFrom(
  text: (name: string) => string | undefined,
  saslText: (name: string) => string | null,
): Pick<RegistryConnection, "login" | "token"> {
  const bearer = text("bearer.auth.credentials.source")?.toUpperCase();
  const token = text("bearer.auth.token");
  if (bearer !== undefined && bearer !== "STATIC_TOKEN")
    throw refused(
      "bearer.auth.credentials.source",
      bearer,
      "use STATIC_TOKEN, and give the token in bearer.auth.token",
    );
  if (token !== undefined) return { token };
  if (bearer !== undefined) throw refused("bearer.auth.token", "missing", "give the token there");
  const basic = text("basic.auth.credentials.source")?.toUpperCase() ?? "URL";
  switch (basic) {
    // URL means that the login is a part of the registry's address, from which the client reads it.
    case "URL":
      return {};
    case "USER_INFO":
      return { login: loginIn(text("basic.auth.user.info") ?? "") };
    case "SASL_INHERIT":
      return { login: saslLogin(saslText) };
    default:
      throw refused("basic.auth.credentials.source", basic, "use URL, USER_INFO or SASL_INHERIT");
  }
}

function loginIn(info: string): RegistryLogin {
  const login = userInfoFrom(info);
  if (login === null || login.user === "")
    throw refused("basic.auth.user.info", "no user and password", userInfoNextStep);
  return login;
}

/** Logs in to the registry with the same name and password as to the brokers. */
function saslLogin(text: (name: string) => string | null): RegistryLogin {
  const context = { jaasSetting: "sasl.jaas.config", allowedUrls: [] };
  const credentials = credentialsFrom(text("sasl.mechanism") ?? "PLAIN", text, context);
  if ("username" in credentials) return { user: credentials.username, password: credentials.password };
  const nextStep = "use a login with a name and a password, or basic.auth.credentials.source=USER_INFO";
  if ("problem" in credentials)
    throw new RegistryCallError(`${credentials.setting} ${credentials.problem}`, { isFinal: true, nextStep });
  throw refused("sasl.mechanism", credentials.mechanism, nextStep);
}

const refused = (name: string, value: string, nextStep: string): RegistryCallError =>
  new RegistryCallError(`${name} is ${value}`, { isFinal: true, nextStep });
