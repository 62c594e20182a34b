// `blumfeld.topic.escape.enabled`: whether tables with names in other scripts get topics of their own.
import { type Config, definePluginSettings, pluginSetting } from "@blumfeld/connect";
import { bool, low } from "@blumfeld/core/settings";

export const topicEscapeSettings = definePluginSettings({
  "blumfeld.topic.escape.enabled": pluginSetting(
    bool(false, low),
    "Whether a character outside ASCII in the name of a table or schema is escaped in its topic, as in _u00e9, and a dot becomes an underscore. Other names keep their topics. Has no effect with a Unicode naming strategy.",
    { group: "Connector", displayName: "Escape topic names", width: "SHORT" },
  ),
});

export const escapesTopics = (config: Config): boolean =>
  config["blumfeld.topic.escape.enabled"]?.trim().toLowerCase() === "true";
