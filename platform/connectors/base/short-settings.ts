// Short forms for the usual kinds of settings.
import { type ConfigProblem, type PluginSetting, pluginSetting } from "@blumfeld/connect";
import { atLeast, bool, high, int, medium, oneOfAnyCase, required, string } from "@blumfeld/core/settings";

type Lead = Pick<PluginSetting, "leadsTo">;
export const needed = (help: string, lead: Lead = {}) => pluginSetting(string(required, high), help, lead);
export const text = (fallback: string, help: string, lead: Lead = {}) =>
  pluginSetting(string(fallback, medium), help, lead);
export const count = (fallback: number, min: number, help: string) =>
  pluginSetting(int(fallback, medium, atLeast(min)), help);
export const flag = (fallback: boolean, help: string) => pluginSetting(bool(fallback, medium), help);
/** The first value is the default. */
export const choice = (values: readonly string[], help: string) =>
  pluginSetting(string(values[0]!, medium, oneOfAnyCase(...values)), help);

/** What `check` throws, as a problem of the setting. */
export function problemsOf(name: string, check: () => unknown): ConfigProblem[] {
  try {
    check();
    return [];
  } catch (error) {
    return [{ name, message: `${name}: ${(error as Error).message}` }];
  }
}
