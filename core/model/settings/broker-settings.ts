// The settings of a running node: those of its properties file, overridden by the cluster's dynamic settings. Returns typed values and, for
// DescribeConfigs, the source of each value. Reads neither the file nor the metadata: the caller passes in both.

import type { HousekeepingPace } from "../../base/index.ts";
import {
  checkValue,
  type DescribedSetting,
  definitionOf,
  housekeepingInterval,
  isSensitive,
  looksSecret,
  type PairSource,
  parseSettings,
  parseValue,
  type SettingProblem,
  type SettingSynonym,
  type Settings,
  type SettingValue,
  settingSource,
  type ValueOf,
} from "../../settings/index.ts";
import {
  authorizerDefinitions,
  type BrokerDefinitions,
  brokerDefinitions,
  dynamicBrokerDefinitions,
} from "./definitions.ts";
import { housekeepingSettings } from "./housekeeping-settings.ts";
import { layOutNode, type NodeLayout } from "./node-rules.ts";
import { brokerSynonyms } from "./synonyms.ts";
import { type TopicSettings, topicSettingsOf } from "./topic-settings.ts";
import { isReadOnlyInAnswers } from "./update-modes.ts";

type DynamicDefinitions = typeof dynamicBrokerDefinitions;
export type BrokerSettingName = keyof DynamicDefinitions & string;

export type BrokerSettingsOutcome =
  | { readonly ok: true; readonly settings: BrokerSettings; readonly warnings: readonly SettingProblem[] }
  | { readonly ok: false; readonly problems: readonly SettingProblem[]; readonly warnings: readonly SettingProblem[] };

/** Turns the content of a properties file into a node's settings, or into the list of everything that is wrong with it. */
export function parseBrokerSettings(source: PairSource): BrokerSettingsOutcome {
  const withIds = withNodeId(source);
  if ("message" in withIds) return { ok: false, problems: [withIds], warnings: [] };
  const parsed = parseSettings(brokerDefinitions, withIds);
  const warnings = parsed.warnings.filter(({ name }) => !Object.hasOwn(authorizerDefinitions, name));
  if (!parsed.ok) return { ok: false, problems: parsed.problems, warnings };
  const shaped = layOutNode(parsed.settings);
  if (!shaped.ok) return { ok: false, problems: shaped.problems, warnings };
  return { ok: true, settings: new BrokerSettings(parsed.settings, shaped.shape), warnings };
}

/** Uses broker.id, the old name of node.id, if node.id is not set. Returns a problem if both are set and differ. */
function withNodeId(source: PairSource): ReadonlyMap<string, string> | SettingProblem {
  const pairs = new Map<string, string>();
  if (source instanceof Map) for (const [name, value] of source) pairs.set(name, value);
  else if (Symbol.iterator in source)
    for (const pair of source) pairs.set((pair as { name: string }).name, (pair as { value: string }).value);
  else for (const [name, value] of Object.entries(source)) pairs.set(name, String(value));
  const nodeId = pairs.get("node.id");
  const brokerId = pairs.get("broker.id");
  if (brokerId === undefined || brokerId === "-1") return pairs;
  if (nodeId === undefined) return pairs.set("node.id", brokerId);
  if (nodeId === brokerId) return pairs;
  const complaint = `differs from node.id=${nodeId}`;
  return {
    name: "broker.id",
    value: brokerId,
    complaint,
    nextStep: "remove broker.id",
    message: `broker.id=${brokerId} ${complaint}; remove broker.id`,
  };
}

export class BrokerSettings {
  readonly given: Settings<BrokerDefinitions>;
  readonly shape: NodeLayout;
  /** The dynamic settings of this broker alone, for which AlterConfigs has the broker's id as the resource name. */
  #ofBroker: ReadonlyMap<string, string> = new Map();
  /** The dynamic settings that apply to all brokers. AlterConfigs has an empty resource name for them. */
  #ofCluster: ReadonlyMap<string, string> = new Map();
  /** The names of dynamic settings that are stored in the metadata but ignored, because the broker cannot use their values. */
  #unusable: ReadonlySet<string> = new Set();
  readonly #dynamicValues = new Map<string, SettingValue>();
  readonly #housekeepingIntervals = new Map<string, number>();
  readonly #listeners = new Set<(changed: ReadonlySet<string>) => void>();

  constructor(given: Settings<BrokerDefinitions>, shape: NodeLayout) {
    this.given = given;
    this.shape = shape;
  }

  /** Makes the intervals of periodic checks that are not set follow the pace. DescribeConfigs still shows their defaults. */
  paceHousekeeping(pace: HousekeepingPace): void {
    for (const name of housekeepingSettings)
      this.#housekeepingIntervals.set(name, housekeepingInterval(pace, this.given, name));
  }

  /** The current value. If several settings have the same meaning (log.retention.ms, .minutes, .hours), the caller decides which one counts. */
  get<N extends BrokerSettingName>(name: N): ValueOf<DynamicDefinitions[N]> {
    const override = (this.#dynamicValues.has(name) ? this.#dynamicValues : this.#housekeepingIntervals).get(name);
    if (override !== undefined) return override as ValueOf<DynamicDefinitions[N]>;
    if (Object.hasOwn(brokerDefinitions, name)) return this.given.get(name as never) as ValueOf<DynamicDefinitions[N]>;
    return dynamicBrokerDefinitions[name].defaultValue as ValueOf<DynamicDefinitions[N]>;
  }

  /**
   * The value of a setting that is not in Kafka's table of broker settings, such as one of the authorizer or of a listener (`listener.name.…`). Null if it is
   * not set.
   */
  textOfUnknown(name: string): string | null {
    return this.#dynamicText(name) ?? this.given.unknown.get(name) ?? null;
  }

  /**
   * A setting as it applies to one listener: `listener.name.<listener>.<name>` if set, otherwise the plain setting. A SASL setting may also have the
   * name `listener.name.<listener>.<mechanism>.<name>`: pass `<mechanism>.<name>` as `name`, and read the plain setting separately.
   */
  textForListener(listenerName: string, name: string): string | null {
    const own = this.textOfUnknown(`listener.name.${listenerName.toLowerCase()}.${name}`);
    if (own !== null) return own;
    const dynamic = this.#dynamicText(name);
    if (dynamic !== undefined) return dynamic;
    return definitionOf(brokerDefinitions, name) === undefined ? null : this.given.formatValue(name as never);
  }

  #dynamicText(name: string): string | undefined {
    return this.#unusable.has(name) ? undefined : (this.#ofBroker.get(name) ?? this.#ofCluster.get(name));
  }

  /**
   * Replaces all dynamic settings with those of the metadata. Settings in `unusable`, and values that cannot be parsed, are stored but ignored.
   * Returns the names whose values have changed.
   */
  applyDynamic(
    ofBroker: ReadonlyMap<string, string>,
    ofCluster: ReadonlyMap<string, string>,
    unusable: ReadonlySet<string> = new Set(),
  ): ReadonlySet<string> {
    const before = this.#effectiveTexts();
    this.#ofBroker = new Map(ofBroker);
    this.#ofCluster = new Map(ofCluster);
    this.#unusable = unusable;
    this.#dynamicValues.clear();
    for (const [name, text] of this.#effectiveTexts()) {
      const definition = definitionOf(dynamicBrokerDefinitions, name);
      const checked = definition === undefined ? null : checkValue(name, definition, text);
      if (checked !== null && !("message" in checked)) this.#dynamicValues.set(name, checked.value);
    }
    const after = this.#effectiveTexts();
    const changed = new Set<string>();
    for (const name of new Set([...before.keys(), ...after.keys()]))
      if (before.get(name) !== after.get(name)) changed.add(name);
    if (changed.size > 0) for (const listener of this.#listeners) listener(changed);
    return changed;
  }

  /** The dynamic settings as they are in the metadata. */
  get dynamicTexts(): {
    readonly ofBroker: ReadonlyMap<string, string>;
    readonly ofCluster: ReadonlyMap<string, string>;
  } {
    return { ofBroker: this.#ofBroker, ofCluster: this.#ofCluster };
  }

  #effectiveTexts(): Map<string, string> {
    const texts = new Map([...this.#ofCluster, ...this.#ofBroker]);
    for (const name of this.#unusable) texts.delete(name);
    return texts;
  }

  /** Calls `listener` after each change, with the names of the settings that have changed. Returns a function that removes the listener. */
  onChange(listener: (changed: ReadonlySet<string>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** A topic's settings: its own values override those of the brokers. */
  topic(overrides: ReadonlyMap<string, string>): TopicSettings {
    return topicSettingsOf(this, overrides);
  }

  /** Every value that could apply to a broker setting, in order of priority: the first one applies. */
  synonymsOf(name: string): SettingSynonym[] {
    const names = brokerSynonyms(name);
    const hidden = isSensitiveBrokerSetting(name);
    const found: SettingSynonym[] = [];
    const add = (
      source: SettingSynonym["source"],
      readSynonym: (synonym: string) => string | null | undefined,
    ): void => {
      for (const synonym of names) {
        const text = readSynonym(synonym);
        if (text !== null && text !== undefined) found.push({ name: synonym, value: hidden ? null : text, source });
      }
    };
    const givenTexts = this.given.givenTexts();
    const usable = (texts: ReadonlyMap<string, string>) => (synonym: string) =>
      this.#unusable.has(synonym) ? undefined : texts.get(synonym);
    add(settingSource.dynamicBroker, usable(this.#ofBroker));
    add(settingSource.dynamicDefaultBroker, usable(this.#ofCluster));
    add(settingSource.staticBroker, (synonym) => givenTexts.get(synonym));
    add(settingSource.default, (synonym) => definitionOf(brokerDefinitions, synonym)?.defaultText);
    return found;
  }

  /** The setting as DescribeConfigs shows it for this broker. Null if the name is neither known nor set. */
  describe(name: string): DescribedSetting | null {
    const definition = definitionOf(dynamicBrokerDefinitions, name);
    const text = this.#textNow(name);
    if (text === undefined) return null;
    const synonyms = this.synonymsOf(name);
    const hidden = isSensitiveBrokerSetting(name);
    return {
      name,
      value: hidden ? null : text,
      source: synonyms[0]?.source ?? settingSource.default,
      isSensitive: hidden,
      isReadOnly: isReadOnlyInAnswers(name),
      type: definition?.type ?? typeOfBrokerSetting(name),
      synonyms,
    };
  }

  #textNow(name: string): string | null | undefined {
    const dynamic = this.#dynamicText(name);
    const definition = definitionOf(dynamicBrokerDefinitions, name);
    if (dynamic !== undefined) return definition === undefined ? dynamic : canonical(definition.type, dynamic);
    if (definitionOf(brokerDefinitions, name) !== undefined) return this.given.formatValue(name as never);
    return this.given.unknown.get(name);
  }

  /**
   * The names that DescribeConfigs lists: all documented settings, and every other setting that is set. Settings that only Blumfeld has are also listed if the
   * request asks for them by name (`asked`). So a client can find out that this broker is Blumfeld.
   */
  describedNames(asked: readonly string[] = []): string[] {
    const names = new Set(this.given.givenTexts().keys());
    for (const [name, definition] of Object.entries(brokerDefinitions)) if (!definition.internal) names.add(name);
    for (const name of [...this.#ofCluster.keys(), ...this.#ofBroker.keys()]) names.add(name);
    for (const name of asked) if (definitionOf(brokerDefinitions, name)?.isBlumfeldOnly === true) names.add(name);
    return [...names];
  }

  /** The dynamic settings of all brokers, as DescribeConfigs shows them for the empty broker name. */
  describeCluster(): DescribedSetting[] {
    return [...this.#ofCluster].map(([name, text]) => {
      const hidden = isSensitiveBrokerSetting(name);
      const type = typeOfBrokerSetting(name);
      const value = hidden ? null : type === null ? text : canonical(type, text);
      const source = settingSource.dynamicDefaultBroker;
      const synonyms = this.#unusable.has(name)
        ? [{ name, value, source }]
        : this.synonymsOf(name).filter((synonym) => synonym.source === source);
      return { name, value, source, isSensitive: hidden, isReadOnly: isReadOnlyInAnswers(name), type, synonyms };
    });
  }
}

function canonical(type: Parameters<typeof parseValue>[0], text: string): string {
  const parsed = parseValue(type, text);
  return parsed.ok ? parsed.text : text;
}

/** The type of the setting. The listener form of a setting (`listener.name.<listener>.<name>`) has the type of the plain setting. */
export function typeOfBrokerSetting(name: string): DescribedSetting["type"] {
  for (const synonym of [name, ...brokerSynonyms(name)]) {
    const definition = definitionOf(dynamicBrokerDefinitions, synonym);
    if (definition !== undefined) return definition.type;
  }
  return null;
}

/** Whether the setting's value is a secret. The setting's definition decides this or, if it has none, its name. */
export function isSecretBrokerSetting(name: string): boolean {
  const type = typeOfBrokerSetting(name);
  return type === null ? looksSecret(name) : type === "PASSWORD";
}

/** Whether the setting's value must be hidden: true for secrets, and for settings without a definition, because they may be secrets. */
function isSensitiveBrokerSetting(name: string): boolean {
  for (const synonym of [name, ...brokerSynonyms(name)]) {
    const definition = definitionOf(dynamicBrokerDefinitions, synonym);
    if (definition !== undefined) return isSensitive(definition);
  }
  return true;
}
