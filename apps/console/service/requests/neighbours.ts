// Clients for the services around the cluster: Schema Registry, Connect and others. Their addresses come only from the settings, never from the page.
import { ConnectClient } from "@blumfeld/connect/client";
import type { Clock } from "@blumfeld/core/base";
import type { Settings } from "@blumfeld/core/model/settings";
import { RegistryClient, registryFromProperties } from "@blumfeld/registry/client";
import { ServiceRefused } from "@blumfeld/service";
import { Schemas } from "../decoding/schemas.ts";
import type { ConsoleSettings } from "./settings.ts";

export interface Neighbours {
  readonly registry: RegistryClient | null;
  readonly schemas: Schemas | null;
  readonly connect: ConnectClient | null;
  /** The services to which the page's requests can be passed on, with the HTTP headers that log in there. */
  readonly targets: Readonly<Record<"registry" | "connect" | "sql" | "rest" | "mqtt", Target | null>>;
}

export interface Target {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * The console's settings may have this value in place of a login for another service, such as the Schema Registry. The console then logs in to that service
 * with the name and password of the user who is logged in to the console.
 */
const inherited = "SASL_INHERIT";
/** How long a request to the Schema Registry may take, so that a registry that does not answer cannot hold up a page. */
const registryMsMax = 3_000;

/**
 * `login`: the name and password of the user who asks. The console logs in to a service with them only if the console's settings for that service say
 * `SASL_INHERIT`.
 */
export function neighboursFrom(
  settings: Settings<ConsoleSettings>,
  clock: Clock,
  login: { readonly user: string; readonly password: string } | null,
): Neighbours {
  const registryUrl = settings.get("schema.registry.url") ?? "";
  const texts = new Map([...settings.unknown].filter(([name]) => /^(schema\.registry|sasl)\./.test(name)));
  const isInherited = texts.get("schema.registry.basic.auth.credentials.source") === inherited && login !== null;
  let registry: RegistryClient | null = null;
  let registryHeaders: Readonly<Record<string, string>> = {};
  if (registryUrl !== "") {
    try {
      const given = isInherited ? { login } : registryFromProperties(texts);
      registryHeaders = given.login == null ? {} : basic(`${given.login.user}:${given.login.password}`);
      registry = new RegistryClient({ ...given, url: registryUrl, timeoutMs: registryMsMax, retryCount: 0 });
    } catch (error) {
      throw new ServiceRefused(
        `a setting schema.registry.… is wrong: ${(error as Error).message}`,
        "correct or remove it",
        error,
      );
    }
  }
  const connectUrl = settings.get("blumfeld.connect.url") ?? "";
  const loginIn = (setting: `blumfeld.${"connect" | "sql" | "rest" | "mqtt"}.login`): string | undefined => {
    const written = settings.get(setting) ?? undefined;
    return written !== inherited ? written : login === null ? undefined : `${login.user}:${login.password}`;
  };
  const connectLogin = loginIn("blumfeld.connect.login");
  const sqlLogin = loginIn("blumfeld.sql.login");
  // A SQL gateway without logins lets everybody read every topic. Users of a console with logins could then read more than their ACLs allow, so such a console
  // does not use this gateway.
  const isSqlOpen = login === null || sqlLogin !== undefined;
  const target = (url: string | null, headers: Target["headers"] = {}): Target | null =>
    url === null || url === "" ? null : { url: url.split(",")[0]!.trim().replace(/\/+$/, ""), headers };
  return {
    registry,
    schemas: registry === null ? null : new Schemas(registry, () => clock.monotonicMs()),
    connect: connectUrl === "" ? null : new ConnectClient({ url: connectUrl, login: connectLogin }),
    targets: {
      registry: target(registryUrl, registryHeaders),
      connect: target(connectUrl, basic(connectLogin)),
      sql: target(isSqlOpen ? settings.get("blumfeld.sql.url") : null, basic(sqlLogin)),
      rest: target(settings.get("blumfeld.rest.url"), basic(loginIn("blumfeld.rest.login"))),
      mqtt: target(settings.get("blumfeld.mqtt.url"), basic(loginIn("blumfeld.mqtt.login"))),
    },
  };
}

const basic = (login: string | undefined): Record<string, string> =>
  login === undefined ? {} : { authorization: `Basic ${Buffer.from(login).toString("base64")}` };
