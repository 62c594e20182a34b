// The definitions of a plug-in's settings: what a connector, transform, predicate or converter takes from the user's configuration. They check the values and
// give them their types. GET /connector-plugins/NAME/config shows them.
import type { Definition, Settings } from "@blumfeld/core/settings";

/** How a form for users shows this setting, and what the worker has to know about the setting's value. */
export interface SettingDisplay {
  /**
   * Set if the value names a file, the URL of another system, the topic that a source writes, or a module whose code the
   * plug-in runs. The worker then checks that the connector may use it. A sink writes its files; other plug-ins read them.
   */
  readonly leadsTo?: "file" | "address" | "topic" | "module";
  /** The heading under which a form shows the setting, such as `Connection`. */
  readonly group?: string;
  readonly displayName?: string;
  readonly width?: "NONE" | "SHORT" | "MEDIUM" | "LONG";
  /** The names of the settings whose valid values depend on this setting. */
  readonly dependents?: readonly string[];
}

export type PluginSetting<Value = unknown> = Definition<Value> & { readonly text: string } & SettingDisplay;
export type PluginSettings = Readonly<Record<string, PluginSetting>>;
export type SettingsOf<S extends PluginSettings> = Settings<S>;

/**
 * Returns the definition of a setting, with a text for users.
 * @example file: pluginSetting(string(required, high), "The file to read.", { group: "File" })
 */
export function pluginSetting<Value>(
  definition: Definition<Value>,
  text: string,
  display: SettingDisplay = {},
): PluginSetting<Value> {
  return { ...definition, text, ...display };
}

/** Returns the settings unchanged, with their names as literal types. */
export function definePluginSettings<const S extends PluginSettings>(settings: S): S {
  return settings;
}

/** A mistake in one setting. The text says what is wrong, and what to write instead. */
export interface ConfigProblem {
  readonly name: string;
  readonly message: string;
}
