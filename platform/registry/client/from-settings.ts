// Reads from a service's settings how the service connects to the Schema Registry. With `SASL_INHERIT`, it uses the same login as for the Kafka cluster.
import { ServiceRefused } from "@blumfeld/service";
import { registryFromProperties } from "./connection-properties.ts";
import type { RegistryConnection } from "./registry-http.ts";

interface GivenSettings {
  get(name: "schema.registry.url"): string | null;
  readonly unknown: ReadonlyMap<string, string>;
}

/**
 * Returns the registry's address and the login for it. Throws ServiceRefused if a setting is wrong. `declared`: the
 * values of further settings `schema.registry.…` that are in the service's table.
 */
export function registryConnectionFrom(
  settings: GivenSettings,
  declared: Readonly<Record<string, string | null>> = {},
): RegistryConnection {
  const texts = new Map<string, string>();
  for (const [name, value] of settings.unknown)
    if (/^client\.(sasl|schema\.registry|basic\.auth|bearer\.auth)\./.test(name))
      texts.set(name.slice("client.".length), value);
  for (const [name, value] of [...settings.unknown, ...Object.entries(declared)])
    if (name.startsWith("schema.registry.") && value !== null) texts.set(name, value);
  const url = settings.get("schema.registry.url") ?? "";
  try {
    return { ...registryFromProperties(texts), url };
  } catch (error) {
    throw new ServiceRefused(
      `a setting schema.registry.… is wrong: ${(error as Error).message}`,
      "Correct or remove it.",
      error,
    );
  }
}

export const withoutLogins = (urls: string): string => urls.replaceAll(/(^|,|\/\/)[^/,?#\\]*@/g, "$1");

/** Keeps only the address and whom to trust, so that a service can call the registry as a user. A keystore is a login too. */
export function withoutOwnLogin({ tls, url }: RegistryConnection): RegistryConnection {
  const trust = Object.entries(tls?.settings ?? {}).filter(([name]) => !/^ssl\.key(store)?\./.test(name));
  return { url: withoutLogins(String(url)), ...(trust.length > 0 && { tls: { settings: Object.fromEntries(trust) } }) };
}
