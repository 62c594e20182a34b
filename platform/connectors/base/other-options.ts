// Options that the original Java connectors have and this project's connectors do not have. An option that changes nothing here is accepted. One that would
// change what happens to the records is refused, because the connector would otherwise do something else than the configuration says.
import { type PluginSetting, pluginSetting } from "@blumfeld/connect";
import { low, otherOptions, string } from "@blumfeld/core/settings";

/** Makes settings that are accepted and without effect. `reasons` says for each why it has none. */
export function needlessSettings<const Name extends string>(
  reasons: Readonly<Record<Name, string>>,
): Readonly<Record<Name, PluginSetting<string | null>>> {
  const settings = Object.entries<string>(reasons).map(([name, reason]) => [
    name,
    pluginSetting(string(null, low), `Accepted and without effect: ${reason}.`),
  ]);
  return Object.fromEntries(settings) as Record<Name, PluginSetting<string | null>>;
}

/**
 * Options that are refused. Each has a text that says what to do instead, and a list of values that are accepted, because with them the option has no effect in
 * the original connector either.
 */
export type RefusedOptions = Readonly<Record<string, readonly [instead: string, ...harmless: string[]]>>;

const encryption = "decrypt the fields before they get here, or remove it";
/** Options that all of Confluent's connectors have. */
export const confluentOptions: RefusedOptions = { "csfle.enabled": [encryption, "false"] };

/** Settings with which Confluent's paid connectors look for their licence. */
export const licenceSettings = {
  ...needlessSettings({
    "confluent.license": "no licence is needed",
    "confluent.topic.bootstrap.servers": "no licence is needed",
    "confluent.topic.replication.factor": "no licence is needed",
  }),
  ...otherOptions({ withoutEffect: { "confluent.topic*": "no licence is needed, so no client connects for one" } }),
};
