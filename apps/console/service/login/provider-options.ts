// Reads the settings for logins by OpenID Connect.
import { type ServiceContext, ServiceRefused } from "@blumfeld/service";
import { isLoopbackHost } from "../requests/page-guard.ts";
import type { ConsoleSettings } from "../requests/settings.ts";

type Context = Pick<ServiceContext<ConsoleSettings>, "cluster" | "settings">;

export interface ProviderOptions {
  readonly issuer: URL;
  readonly clientId: string;
  readonly clientSecret: string | null;
  readonly scope: string;
  readonly parameters: Readonly<Record<string, string>>;
  /** The console's address for browsers, with a slash at its end. Null: as each request names it. */
  readonly pageUrl: string | null;
}

/** Null if no provider is configured. Throws a ServiceRefused if a setting is wrong. */
export function providerOptions({ cluster, settings }: Context): ProviderOptions | null {
  const clientId = settings.get("blumfeld.oidc.client.id") ?? "";
  const hasIssuer = (settings.get("blumfeld.oidc.issuer.url") ?? "") !== "";
  if (!hasIssuer && clientId === "") return null;
  if (!hasIssuer || clientId === "")
    throw new ServiceRefused(
      "a login by OpenID Connect needs both blumfeld.oidc.issuer.url and blumfeld.oidc.client.id",
      "set both, or neither",
    );
  if (cluster.sasl === undefined)
    throw new ServiceRefused(
      "blumfeld.oidc.issuer.url needs a cluster that checks tokens, and the console connects without a login",
      "connect to a listener with SASL, whose mechanisms include OAUTHBEARER",
    );
  const urlIn = (name: "blumfeld.oidc.issuer.url" | "blumfeld.oidc.console.url"): URL => {
    const text = settings.get(name) ?? "";
    const url = URL.canParse(text) ? new URL(text) : null;
    if (url !== null && isEncrypted(url)) return url;
    throw new ServiceRefused(`${name} is ${text}, which is not an https address`, "use http only on this machine");
  };
  const parameters = settings.get("blumfeld.oidc.parameters").map((pair): [string, string] => {
    const [, name, value] = /^([^=]+)=(.*)$/.exec(pair) ?? [];
    if (name !== undefined) return [name, value!];
    throw new ServiceRefused(`blumfeld.oidc.parameters has ${pair}`, "write each parameter as NAME=VALUE");
  });
  return {
    issuer: urlIn("blumfeld.oidc.issuer.url"),
    clientId,
    clientSecret: settings.get("blumfeld.oidc.client.secret") || null,
    scope: [...new Set(["openid", ...settings.get("blumfeld.oidc.scopes")])].join(" "),
    parameters: Object.fromEntries(parameters),
    pageUrl: settings.get("blumfeld.oidc.console.url")
      ? urlIn("blumfeld.oidc.console.url").href.replace(/\/?$/, "/")
      : null,
  };
}

/** Whether nobody else can read what is sent to this address. */
export const isEncrypted = ({ hostname, protocol }: URL): boolean =>
  protocol === "https:" || (protocol === "http:" && isLoopbackHost(hostname.replace(/^\[|\]$/g, "")));
