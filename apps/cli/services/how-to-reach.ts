// What `blum start --with` says when its services are ready: who can reach them, and how the other `blum` commands find
// them.

import { join } from "node:path";
import { isLoopback } from "@blumfeld/core/model/settings";
import { shellRulesOf } from "@blumfeld/host/system";
import { adminName } from "../secure/how-to-connect.ts";
import type { ReadyService } from "./service-process.ts";
import type { ServiceRow } from "./service-row.ts";
import type { Surroundings } from "./surroundings.ts";

export interface ReachedService extends ReadyService {
  readonly row: ServiceRow;
}

const isOpen = ({ remoteUrls }: ReachedService): boolean =>
  remoteUrls.some((url) => !isLoopback(new URL(url).hostname));
const titlesOf = (services: readonly ReachedService[]): string => services.map(({ row }) => row.title).join(", ");

/**
 * Says which services other hosts can reach, and how to open the others if the broker is open. Empty if everything is
 * on loopback.
 */
export function whoCanReach(services: readonly ReachedService[], { isBrokerOpen }: Surroundings): string {
  const open = services.filter(isOpen);
  const unguarded = open.filter(({ hasLogin }) => !hasLogin);
  const guarded = open.filter(({ hasLogin }) => hasLogin);
  const closed = services.filter((service) => !isOpen(service));
  return [
    unguarded.length > 0 &&
      `Open to other hosts, without a login: ${titlesOf(unguarded)}. Everybody who reaches them can use them; --secure adds logins.\n`,
    guarded.length > 0 && `Open to other hosts, with a login: ${titlesOf(guarded)}.\n`,
    isBrokerOpen &&
      closed.length > 0 &&
      `Listening on this machine only: ${titlesOf(closed)}. Open all with --services-host 0.0.0.0, or one with --set NAME.listeners=URL.\n`,
  ]
    .filter((line) => line !== false)
    .join("");
}

/**
 * The shell command after which `blum` commands reach this broker and these services. Empty if they do so by their
 * defaults.
 */
export function howToReach(services: readonly ReachedService[], { bootstrap, secureDirectory }: Surroundings): string {
  const variables = new Map<string, string>();
  if (secureDirectory !== null) variables.set("BLUM_COMMAND_CONFIG", join(secureDirectory, `${adminName}.properties`));
  else if (!bootstrap.split(",").includes("127.0.0.1:9092")) variables.set("BLUM_BOOTSTRAP", bootstrap);
  for (const { row, url, usualPort } of services)
    if (row.variable !== undefined && url !== `http://127.0.0.1:${usualPort}`) variables.set(row.variable, url);
  if (variables.size === 0) return "";
  const lines = shellRulesOf().setVariables(variables);
  return `To reach them with blum commands in another terminal:\n  ${lines.join("\n  ")}\n`;
}
