// Finds the settings for the topics that a source connector creates, by the rules of `topic.creation.…`. Does no IO.

import type { NewTopic } from "@blumfeld/client";
import { commaList } from "@blumfeld/core/base";
import { javaRegExp } from "@blumfeld/core/java";
import { parseSettings, SettingsRefused } from "@blumfeld/core/settings";
import type { Config } from "../../api/connector.ts";
import { topicCreationSettings } from "../../settings/connector-settings.ts";

interface TopicGroup {
  readonly includes: (topic: string) => boolean;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
}

export class TopicCreation {
  readonly #groups: readonly TopicGroup[];

  private constructor(groups: readonly TopicGroup[]) {
    this.#groups = groups;
  }

  /**
   * Reads the connector's settings for new topics. Null if it has no `topic.creation.default.…`: the brokers may then create its topics. Throws SettingsRefused
   * if a setting is wrong.
   */
  static read(config: Config): TopicCreation | null {
    if (!Object.keys(config).some((name) => name.startsWith("topic.creation.default."))) return null;
    const usual = readGroup(config, "default", null);
    const groups = commaList(config["topic.creation.groups"]).filter((name) => name !== "default");
    return new TopicCreation([...groups.map((name) => readGroup(config, name, usual)), usual]);
  }

  /** Returns the new topic with the settings of the first group in `topic.creation.groups` that includes its name, or else of the default group. */
  topic(name: string): NewTopic {
    const { configs, partitions, replicationFactor } = this.#groups.find(({ includes }) => includes(name))!;
    return {
      name,
      configs,
      // In the connector's settings, -1 means the brokers' default. To get this default, the field must be left out here.
      ...(partitions < 0 ? {} : { partitions }),
      ...(replicationFactor < 0 ? {} : { replicationFactor }),
    };
  }
}

function readGroup(config: Config, name: string, usual: TopicGroup | null): TopicGroup {
  const prefix = `topic.creation.${name}.`;
  const own = Object.entries(config).filter(([setting]) => setting.startsWith(prefix));
  const definitions = topicCreationSettings(name);
  const parsed = parseSettings(
    definitions,
    new Map(own.map(([setting, value]) => [setting.slice(prefix.length), value])),
  );
  if (!parsed.ok) {
    throw new SettingsRefused(
      parsed.problems.map((problem) => ({
        ...problem,
        name: prefix + problem.name,
        message: `${prefix}${problem.message}`,
      })),
    );
  }
  const { settings } = parsed;
  const patterns = (setting: string): RegExp[] =>
    usual === null
      ? []
      : (settings.get(setting) as readonly string[]).map((pattern) => javaRegExp(pattern, { isWhole: true }));
  const include = patterns("include");
  const exclude = patterns("exclude");
  return {
    includes: (topic) =>
      usual === null || (include.some((one) => one.test(topic)) && !exclude.some((one) => one.test(topic))),
    partitions: (settings.get("partitions") as number | null) ?? usual!.partitions,
    replicationFactor: (settings.get("replication.factor") as number | null) ?? usual!.replicationFactor,
    configs: Object.fromEntries(settings.unknown),
  };
}
