// A further instance of a service that answers below a path of the first one, on its listeners.
import { problem, type Settings, SettingsRefused } from "@blumfeld/core/model/settings";
import type { BoundUrls, Listener } from "./http/listeners.ts";
import type { Service } from "./service.ts";
import { type HttpSettings, httpSettings } from "./settings/http-settings.ts";
import type { SettingsSources } from "./settings/read-settings.ts";

/** What the further instance has of the first one. */
export interface Below extends BoundUrls {
  /** Such as `/clusters/test`. */
  readonly path: string;
  readonly settings: Settings<HttpSettings>;
  readonly listeners: readonly Listener[];
}

type Name = keyof HttpSettings;

/** These decide what a client's certificate means, and the listeners ask for it on behalf of all instances. */
const inherited: readonly Name[] = ["ssl.client.authentication", "ssl.client.auth", "ssl.principal.mapping.rules"];
const ofListeners = /^(listener|ssl\.|http2\.|idle\.|max\.request\.|server\.|shutdown\.)/;

/** Of the environment, the instance gets the variables that its placeholders may name, and none that sets a setting. */
export function sourcesBelow<S extends SettingsSources>(
  { environmentPrefix, listenerPrefix = "" }: Pick<Service, "environmentPrefix" | "listenerPrefix">,
  own: S,
  { settings }: Below,
  { environment = {} }: SettingsSources,
): S {
  const shared = inherited
    .filter((name) => settings.isGiven(name))
    .map((name) => [listenerPrefix + name, settings.formatValue(name) ?? ""]);
  const variables = Object.entries(environment).filter(([name]) => !name.startsWith(environmentPrefix));
  return {
    ...own,
    defaults: { ...own.defaults, ...Object.fromEntries(shared) },
    environment: Object.fromEntries(variables),
  };
}

/** Throws SettingsRefused if the instance wants other listeners than it shares. */
export function refuseOwnListeners(own: Settings<HttpSettings>, { settings }: Below): void {
  const problems = (Object.keys(httpSettings) as Name[])
    .filter((name) => ofListeners.test(name) && own.isGiven(name))
    .filter((name) => own.formatValue(name) !== settings.formatValue(name))
    .map((name) => problem(name, null, "belongs to the shared listeners", "set it in the main settings instead"));
  if (problems.length > 0) throw new SettingsRefused(problems);
}
