// The hosts and files that a JDBC connector uses, for the check of its owner's rights.
import { type Config, hostPlace, type Place } from "@blumfeld/connect";
import { passwordPlaces } from "./base/machine-password.ts";
import { parseDatabaseUrl } from "./base/url.ts";

const setting = "connection.url";
const fileParameter = /^(sslrootcert|sslcert|sslkey|serverSslCert)$/i;

/** `operation`: what the connector does with the rows of the database. */
export function databasePlaces(config: Config, operation: "read" | "write"): Place[] {
  const url = parseDatabaseUrl(config[setting] ?? "");
  if (typeof url === "string") return [];
  const parameters = [
    ...[...url.parameters].map(([name, value]) => ({ setting, name, value })),
    ...Object.entries(config).flatMap(([setting, value]) =>
      setting.startsWith("connection.") ? [{ setting, name: setting.slice("connection.".length), value }] : [],
    ),
  ];
  if (url.kind === "sqlite") {
    const changesJournal = parameters.some(({ name }) => name.toLowerCase() === "journal_mode");
    return sqlitePlaces(url.database, config.query?.trim() ?? "", changesJournal ? "write" : operation);
  }
  const passwords = parameters.filter(({ name }) => name.toLowerCase() === "password");
  const hasPassword = passwords.length > 0 && passwords.every(({ value }) => value.trim() !== "");
  return [
    ...url.hosts.map(({ host, port }) => hostPlace(setting, host, port)),
    ...parameters
      .filter(({ name, value }) => fileParameter.test(name) && value !== "")
      .filter(({ name, value }) => /^ssl(cert|key)$/i.test(name) || !value.startsWith("-----BEGIN"))
      .map(({ setting, value }): Place => ({ setting, kind: "file", path: value, operation: "read" })),
    ...(url.kind === "postgresql" && !hasPassword ? passwordPlaces("connection.password") : []),
  ];
}

/** SQLite runs inside the worker, so a statement such as `VACUUM INTO` or `ATTACH` could use any of the worker's files. */
function sqlitePlaces(path: string, query: string, operation: "read" | "write"): Place[] {
  if (path.startsWith("file:")) return [{ setting, kind: "worker", use: "names its file by a nested URI" }];
  if (query !== "" && !/^(select|with)\b/i.test(query))
    return [{ setting: "query", kind: "worker", use: "gives SQLite a statement other than SELECT" }];
  if (path === "" || path === ":memory:") return [];
  const mayWrite = /^with\b/i.test(query) && /\b(insert|update|delete|into)\b/i.test(query);
  return [{ setting, kind: "file", path, operation: mayWrite ? "write" : operation }];
}
