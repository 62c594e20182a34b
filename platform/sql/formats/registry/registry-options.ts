// The options of the formats whose schemas are in a Schema Registry, such as `avro-confluent`.

import type { SerdeContext } from "@blumfeld/client";
import { type RegistryConnection, registryFromProperties } from "@blumfeld/registry/client";
import { isAmong } from "../../connectors/addresses.ts";
import { TableOptions } from "../../connectors/table-options.ts";
import type { FormatTable } from "../format.ts";

/** Flink's options for the connection to the registry, and the settings of Confluent's clients that mean the same. */
const connectionOptions: Readonly<Record<string, string>> = {
  "basic-auth.credentials-source": "basic.auth.credentials.source",
  "basic-auth.user-info": "basic.auth.user.info",
  "bearer-auth.credentials-source": "bearer.auth.credentials.source",
  "bearer-auth.token": "bearer.auth.token",
  "ssl.keystore.location": "schema.registry.ssl.keystore.location",
  "ssl.keystore.password": "schema.registry.ssl.keystore.password",
  "ssl.truststore.location": "schema.registry.ssl.truststore.location",
  "ssl.truststore.password": "schema.registry.ssl.truststore.password",
};

export interface RegistryOptions<More> {
  readonly connection: RegistryConnection;
  /** The subject of the registry under which the schema of written records is registered. */
  readonly subject: string;
  /** The schema to write records with. Null: the schema that follows from the table's columns. */
  readonly schema: string | null;
  /** The options that only this format has, besides those that all formats with a registry have. */
  readonly more: More;
}

/** The registry of the session. Tables use it if they name no other one. Null: there is none. */
export type SessionRegistry = RegistryConnection | null;

/** Reads the options of a table's format. `more` reads those that only this format has. */
export function registryOptions<More = undefined>(
  format: string,
  table: FormatTable,
  session: SessionRegistry,
  more?: (options: TableOptions) => More,
): RegistryOptions<More> {
  const options = new TableOptions(format, table.options, "format");
  const url = options.text("url") ?? options.text("schema-registry.url");
  options.refuse("properties", `write each setting as an option of its own: '${format}.properties.NAME'`);
  if (url === null && session === null)
    options.problem(`'${format}.url' is missing: the address of the Schema Registry`);
  const given = options.text("subject") ?? options.text("schema-registry.subject");
  const subject = given ?? (table.topic === null ? null : `${table.topic}-${table.isKey ? "key" : "value"}`);
  const properties = options.below("properties.");
  for (const [option, property] of Object.entries(connectionOptions)) {
    const value = options.text(option);
    if (value !== null) properties.set(property, value);
  }
  const schema = options.text("schema");
  const own = more?.(options) as More;
  options.finish();
  return { connection: connectionOf(url, properties, session), subject: subject ?? "", schema, more: own };
}

/** The login of the session's registry is not sent to any other registry. */
function connectionOf(
  url: string | null,
  properties: ReadonlyMap<string, string>,
  session: SessionRegistry,
): RegistryConnection {
  const own = registryFromProperties(Object.fromEntries(properties));
  const isOfSession = session !== null && (url === null || isAmong(url, String(session.url)));
  return isOfSession ? { ...session, ...own, url: session.url } : { ...own, url: url! };
}

/** Record headers that are always empty: the Kafka source has put an id from a header before the payload. */
export const noHeaders = { header: () => undefined };

export const contextOf = ({ isKey, topic }: FormatTable): SerdeContext => ({
  topic: topic ?? "",
  part: isKey ? "key" : "value",
});

/** The id in the five bytes before a payload. Null if the bytes do not begin with one. */
export const schemaIdOf = (bytes: Buffer): number | null =>
  bytes.length >= 5 && bytes[0] === 0 ? bytes.readInt32BE(1) : null;
