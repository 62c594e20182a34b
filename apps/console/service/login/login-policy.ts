// Decides from the console's settings whether users have to log in, and which kinds of login it accepts.
import { type ServiceContext, ServiceRefused } from "@blumfeld/service";
import { hostsSetting, isLoopbackHost } from "../requests/page-guard.ts";
import { hasCertificate, type PeopleOptions } from "../requests/people.ts";
import type { ConsoleSettings } from "../requests/settings.ts";

type Context = Pick<ServiceContext<ConsoleSettings>, "cluster" | "remoteUrls" | "settings">;

/** `hasProvider`: whether an OpenID provider is configured. */
export function loginPolicy(context: Context, hasProvider: boolean): PeopleOptions {
  const { settings } = context;
  const method = settings.get("authentication.method");
  return {
    isLoginNeeded: hasProvider || needsLogin(context),
    sessionIdleMsMax: settings.get("blumfeld.session.idle.ms"),
    takesPasswords: !hasProvider || method !== "BEARER",
    takesTokens: hasProvider || method === "BEARER",
    takesCertificates: knowsUsers(context),
  };
}

/** Whether the console itself logs in to the cluster, so that the cluster can tell users apart. */
const knowsUsers = ({ cluster }: Context): boolean => cluster.sasl !== undefined || hasCertificate(cluster.tls);

/**
 * Whether users have to log in: if the settings say so, and always if other machines can reach the console. Throws a
 * ServiceRefused if they can reach it, the cluster checks no logins, and the settings do not name the console's hosts.
 */
function needsLogin(context: Context): boolean {
  const { cluster, remoteUrls, settings } = context;
  const needsCertificate = settings.get("ssl.client.authentication") === "REQUIRED" || settings.get("ssl.client.auth");
  if (needsCertificate && knowsUsers(context)) return true;
  const asked = settings.get("authentication.method") !== "NONE";
  const isOpen = !remoteUrls.every((url) => isLoopbackHost(new URL(url).hostname.replace(/^\[|\]$/g, "")));
  if (cluster.sasl !== undefined) return asked || isOpen;
  if (isOpen && settings.get(hostsSetting).length === 0)
    throw new ServiceRefused(
      "the console listens where others can reach it, and this cluster checks no logins",
      `listen on 127.0.0.1, or name in ${hostsSetting} the hosts by which browsers may address it: then everybody who reaches it may do everything`,
    );
  return false;
}
