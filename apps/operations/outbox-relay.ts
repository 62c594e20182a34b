// Turns the one line that declares an outbox's relay into the configuration of a connector for change data capture.
import { createHash } from "node:crypto";
import { pluginClasses } from "./plugin-classes.ts";

const table = "public.blumfeld_outbox";
const bytesConverter = "org.apache.kafka.connect.converters.ByteArrayConverter";
const tlsParameters = ["sslmode", "sslrootcert", "sslcert", "sslkey", "sslpassword"];
const placeholder = String.raw`\$\{[^}]*\}`;
/** A placeholder may contain the characters that divide a URL, so the class URL cannot read this one. */
const part = (name: string, ends: string): string => `(?<${name}>(?:${placeholder}|(?!${placeholder})[^${ends}])+)`;
const login = `${part("user", ":@/")}(?::${part("password", "@/")})?`;
const server = String.raw`(?:\[(?<ipv6>[\da-fA-F:.]+)\]|${part("host", ":/@,")})(?::${part("port", "/@,")})?`;
const urlForm = new RegExp(`^postgres(?:ql)?://${login}@${server}/${part("database", "?/@")}(?:[?](?<query>.*))?$`);

/** Throws if the URL is invalid. Placeholders in it stay for the worker. */
export function outboxRelayConfig(name: string, url: string): Record<string, string> {
  const parts = urlForm.exec(url)?.groups;
  // The URL is not quoted, because it may contain a password.
  if (parts === undefined || /%(?![\da-f]{2})/i.test(url))
    throw new Error(
      `the outbox ${name} has an invalid URL; write postgresql://USER:PASSWORD@HOST:PORT/DATABASE, and percent-encode special characters`,
    );
  const database = decodeURIComponent(parts.database!);
  return {
    "connector.class": pluginClasses.PostgresCdc,
    "database.hostname": parts.ipv6 ?? parts.host!,
    "database.port": parts.port ?? "5432",
    "database.user": decodeURIComponent(parts.user!),
    ...(parts.password !== undefined && { "database.password": decodeURIComponent(parts.password) }),
    "database.dbname": database,
    ...Object.fromEntries([...new URLSearchParams(parts.query)].map(([key, value]) => settingOf(name, key, value))),
    "topic.prefix": name,
    // The slot is named after the database, so that a second relay is refused instead of sending each event again.
    "slot.name": `blumfeld_outbox_${createHash("sha256").update(database).digest("hex").slice(0, 12)}`,
    "publication.name": "blumfeld_outbox",
    "publication.autocreate.mode": "filtered",
    "table.include.list": table,
    "blumfeld.outbox.table": table,
    "blumfeld.outbox.format": "records",
    "blumfeld.exactly.once": "true",
    "offsets.storage.topic": `${name}-offsets`,
    "key.converter": bytesConverter,
    "value.converter": bytesConverter,
    "header.converter": bytesConverter,
  };
}

function settingOf(name: string, parameter: string, value: string): [string, string] {
  if (parameter === "resume") {
    if (value !== "slot" && value !== "offset")
      throw new Error(`the outbox ${name} has resume=${value}; use offset or slot`);
    return ["offset.mismatch.strategy", `trust_${value}`];
  }
  if (parameter === "skip") return ["blumfeld.outbox.skip.ids", value];
  if (tlsParameters.includes(parameter)) return [`database.${parameter}`, value];
  throw new Error(
    `the outbox ${name} has the unknown parameter ${parameter}; use ${tlsParameters.join(", ")}, skip or resume`,
  );
}
