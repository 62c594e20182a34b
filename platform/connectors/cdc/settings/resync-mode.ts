// `blumfeld.resync.mode`: whether a connector reads a table again by itself when its changes cannot be followed.
import { type Config, definePluginSettings, pluginSetting } from "@blumfeld/connect";
import { medium, oneOfAnyCase, string } from "@blumfeld/core/settings";

export const resyncSettings = definePluginSettings({
  "blumfeld.resync.mode": pluginSetting(
    string("manual", medium, oneOfAnyCase("manual", "auto")),
    "What happens if the log lacks what was done to a table's rows, as after a migration. manual: a notice names the table, and blum resync repairs it. auto: the connector sends a truncate record and all rows again; it also sends TRUNCATE, unless skipped.operations is set.",
    { group: "Snapshot", displayName: "Resync mode", width: "SHORT" },
  ),
});

export const isResyncAutomatic = (config: Config): boolean =>
  config["blumfeld.resync.mode"]?.trim().toLowerCase() === "auto";

/** Adds the settings that the mode `auto` implies, unless the user has set them. */
export function withResyncDefaults(config: Config): Config {
  const isChosen = config["skipped.operations"] !== undefined || config["truncate.handling.mode"] !== undefined;
  return isResyncAutomatic(config) && !isChosen ? { ...config, "skipped.operations": "none" } : config;
}
