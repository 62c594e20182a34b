// Finds the SQL dialect of the database that `connection.url` names.
import type { Logger } from "@blumfeld/core/base";
import { parseDatabaseUrl } from "../base/url.ts";
import { checkParameters } from "../base/url-parameters.ts";
import type { Dialect } from "./dialect.ts";
import { mysql } from "./mysql.ts";
import { postgresql } from "./postgresql.ts";
import { sqlite } from "./sqlite.ts";

const dialects = { postgresql, mysql, sqlite } as const;
const ownSettings = new Set(["url", "user", "password", "attempts", "backoff.ms"]);

/**
 * Returns the dialect for the database in `connection.url`. `config` is the connector's configuration. Settings such as `connection.connectTimeout` are
 * parameters of the driver, as in Confluent's connector. Throws a TypeError if the URL is wrong.
 * Parameters that have no effect are named in the log of `logger`.
 */
export function dialectFor(config: Readonly<Record<string, string | undefined>>, logger?: Logger): Dialect {
  const url = parseDatabaseUrl(config["connection.url"] ?? "");
  if (typeof url === "string") throw new TypeError(`connection.url ${url}`);
  const parameters = new Map(url.parameters);
  for (const [name, value] of Object.entries(config)) {
    const parameter = name.startsWith("connection.") ? name.slice("connection.".length) : null;
    if (parameter !== null && !ownSettings.has(parameter) && value !== undefined) parameters.set(parameter, value);
  }
  const { "connection.password": password, "connection.user": user } = config;
  if (user !== undefined) parameters.set("user", user);
  if (password !== undefined) parameters.set("password", password);
  const checked = checkParameters({ ...url, parameters });
  if (checked.unused.length > 0)
    logger?.warn({ parameters: checked.unused.join(", ") }, "these parameters of connection.url have no effect");
  return dialects[url.kind](checked.url);
}
