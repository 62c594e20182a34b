// Blumfeld's catalog of Iceberg tables, for the services that write tables as their users.
import { low, medium, string } from "@blumfeld/core/settings";
import { authorizationOf } from "./login/user.ts";
import { defineServiceSettings, setting } from "./settings/definition.ts";

export const homeCatalogSettings = defineServiceSettings({
  "blumfeld.catalog.url": setting(
    string("", medium),
    "Blumfeld's catalog, for Iceberg tables that name none. It gets the login of the user who writes the table, so name no other program here. Empty: none.",
  ),
  "blumfeld.catalog.ssl.truststore.location": setting(
    string(null, low),
    "The authority that signed that catalog's certificate, as PEM.",
  ),
});

export interface HomeCatalog {
  readonly url: string;
  /** The file with the authority of its certificate. */
  readonly truststore: string | null;
  /** The header `Authorization` for one request. */
  authorization(): Promise<string | null>;
}

export function homeCatalog(
  properties: Readonly<Record<string, string>>,
  user: Parameters<typeof authorizationOf>[0],
): HomeCatalog | null {
  const { "blumfeld.catalog.url": url = "", "blumfeld.catalog.ssl.truststore.location": truststore = null } =
    properties;
  return url === "" ? null : { url, truststore, authorization: () => authorizationOf(user) };
}
