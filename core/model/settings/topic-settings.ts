// Resolves a topic's settings: its own value, otherwise that of the matching broker setting (dynamic, then static), otherwise the default.

import type { ValueOf } from "../../settings/index.ts";
import {
  checkValue,
  type DescribedSetting,
  definitionOf,
  longNumber,
  type SettingSynonym,
  type SettingValue,
  settingSource,
} from "../../settings/index.ts";
import type { BrokerSettings } from "./broker-settings.ts";
import { groupDefinitions, topicDefinitions } from "./definitions.ts";
import { topicSynonyms } from "./synonyms.ts";

type TopicDefinitions = typeof topicDefinitions;
export type TopicSettingName = keyof TopicDefinitions & string;

export interface TopicSettings {
  get<N extends TopicSettingName>(name: N): ValueOf<TopicDefinitions[N]>;
  /** Whether the topic itself sets `name`. */
  isOverridden(name: string): boolean;
}

interface Inherited {
  readonly value: SettingValue;
  /**
   * Returns the value's text, which only DescribeConfigs needs. The text is not made in advance, because the value alone is read for the configuration of every
   * log, and a broker may have many logs.
   */
  text(): string | null;
}

/**
 * The settings that apply to a topic. Ignores overrides that cannot be parsed: the controller does not accept such an override, but a broker must serve the
 * topic even if it has one.
 */
export function topicSettingsOf(broker: BrokerSettings, overrides: ReadonlyMap<string, string>): TopicSettings {
  const own = new Map<string, SettingValue>();
  for (const [name, text] of overrides) {
    const definition = definitionOf(topicDefinitions, name);
    const checked = definition === undefined ? null : checkValue(name, definition, text);
    if (checked !== null && !("message" in checked)) own.set(name, checked.value);
  }
  return {
    get: (name) => (own.has(name) ? own.get(name) : inherited(broker, name).value) as never,
    isOverridden: (name) => own.has(name),
  };
}

/** The value that the topic inherits from the brokers' settings. */
function inherited(broker: BrokerSettings, name: TopicSettingName): Inherited {
  const definition = topicDefinitions[name];
  const synonyms = topicSynonyms[name];
  for (const synonym of synonyms ?? []) {
    const value = broker.get(synonym.name as never) as SettingValue;
    if (value === null) continue;
    if (synonym.factor === 1) return { value, text: () => broker.describe(synonym.name)?.value ?? null };
    // A negative number of hours or minutes means no limit, which is -1 in the topic's setting.
    const exact = (value as number) < 0 ? -1n : BigInt(value as number) * BigInt(synonym.factor);
    return { value: longNumber(exact), text: () => String(exact) };
  }
  return { value: definition.defaultValue as SettingValue, text: () => definition.defaultText };
}

/** The setting as DescribeConfigs shows it for a topic. Null for a name that topics do not have. */
export function describeTopicSetting(
  broker: BrokerSettings,
  overrides: ReadonlyMap<string, string>,
  name: string,
): DescribedSetting | null {
  const definition = definitionOf(topicDefinitions, name);
  if (definition === undefined) return null;
  const override = overrides.get(name);
  const checked = override === undefined ? null : checkValue(name, definition, override);
  const own = checked === null || "message" in checked ? null : checked.text;
  const synonyms: SettingSynonym[] = own === null ? [] : [{ name, value: own, source: settingSource.topic }];
  const strongest = topicSynonyms[name]?.[0];
  // As in Kafka, the synonyms include only the broker setting with the highest priority (log.retention.ms), not its forms in hours or minutes.
  if (strongest !== undefined)
    synonyms.push(...broker.synonymsOf(strongest.name).filter((one) => one.name === strongest.name));
  const text = own ?? inherited(broker, name as TopicSettingName).text();
  const source = synonyms[0]?.source ?? settingSource.default;
  return { name, value: text, source, isSensitive: false, isReadOnly: false, type: definition.type, synonyms };
}

/** The names that DescribeConfigs lists if the request names none. Internal settings are included only if the topic sets them. */
export function describedTopicNames(overrides: ReadonlyMap<string, string>): string[] {
  return Object.entries(topicDefinitions)
    .filter(([name, definition]) => !definition.internal || overrides.has(name))
    .map(([name]) => name);
}

/** The names that DescribeConfigs lists for a group if the request names none. Internal settings are included only if the group sets them. */
export function describedGroupNames(overrides: ReadonlyMap<string, string>): string[] {
  return Object.entries(groupDefinitions)
    .filter(([name, definition]) => !definition.internal || overrides.has(name))
    .map(([name]) => name);
}

/** A group's setting: its own value, otherwise the brokers' default for groups (`group.` before the name). */
export function describeGroupSetting(
  broker: BrokerSettings,
  overrides: ReadonlyMap<string, string>,
  name: string,
): DescribedSetting | null {
  const definition = definitionOf(groupDefinitions, name);
  if (definition === undefined) return null;
  const own = overrides.get(name);
  const brokerName = name === "streams.assignor.name" ? "group.streams.assignors" : `group.${name}`;
  const synonyms: SettingSynonym[] = own === undefined ? [] : [{ name, value: own, source: settingSource.group }];
  if (typeof broker.describe(brokerName)?.value === "string") synonyms.push(...broker.synonymsOf(brokerName));
  const value = own ?? broker.describe(brokerName)?.value ?? definition.defaultText;
  const source = synonyms[0]?.source ?? settingSource.default;
  return { name, value, source, isSensitive: false, isReadOnly: false, type: definition.type, synonyms };
}
