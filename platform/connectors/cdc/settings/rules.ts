// Finds settings that do not fit together, among those that all connectors for change data capture have.

import type { Config, ConfigProblem } from "@blumfeld/connect";
import { commaList } from "@blumfeld/core/base";
import { KeyChoice } from "../choice/key-choice.ts";
import { textRuleOf } from "../choice/masks.ts";
import { NamePatterns } from "../choice/patterns.ts";

const patternLists = [
  "table.include.list",
  "table.exclude.list",
  "column.include.list",
  "column.exclude.list",
  "column.propagate.source.type",
  "datatype.propagate.source.type",
  "snapshot.include.collection.list",
];

const operations = ["c", "u", "d", "t", "none"];

/** The values of `topic.naming.strategy`. The first is the default. */
export const namingStrategies = ["Schema", "Default", "SchemaUnicode", "DefaultUnicode"].map(
  (name) => `io.debezium.schema.${name}TopicNamingStrategy`,
);

/** Whether the connector has a transform of this class. `name`: the class without its package. */
export function usesTransform(config: Config, name: string): boolean {
  return (config.transforms ?? "")
    .split(",")
    .some((alias) => config[`transforms.${alias.trim()}.type`]?.trim().split(".").at(-1) === name);
}

/**
 * Returns what is wrong with the settings that all connectors for change data capture have. `namespaceWord`: the word for a namespace in the names of this
 * database's settings, such as `schema`. `channels`: the values that this connector allows in `signal.enabled.channels`.
 */
export function commonProblems(
  config: Config,
  namespaceWord: string,
  channels: readonly string[] = ["source"],
): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const add = (name: string, message: string): void => void problems.push({ name, message: `${name} ${message}` });
  const set = (name: string): boolean => (config[name] ?? "").trim() !== "";
  const tried = (name: string, check: () => void): void => {
    try {
      check();
    } catch (error) {
      add(name, (error as Error).message);
    }
  };
  for (const name of [...patternLists, `${namespaceWord}.include.list`, `${namespaceWord}.exclude.list`])
    tried(name, () => void NamePatterns.of(config[name]));
  for (const part of ["table", "column", namespaceWord]) {
    // With an older name, both lists apply: configurations with such a pair have always been accepted.
    const isOlder = set(`${part}.whitelist`) || set(`${part}.blacklist`);
    if (set(`${part}.include.list`) && set(`${part}.exclude.list`) && !isOlder)
      add(`${part}.exclude.list`, `cannot be set together with ${part}.include.list; keep one of them`);
  }
  tried("message.key.columns", () => void new KeyChoice(config["message.key.columns"]));
  for (const name of Object.keys(config)) {
    const rule = textRuleOf(name, 0);
    if (typeof rule === "string")
      add(
        name,
        `${rule}; write column.mask.with.N.chars, column.mask.hash.SHA-256.with.salt.SALT or column.truncate.to.N.chars`,
      );
    else if (rule !== null) tried(name, () => void NamePatterns.of(config[name]));
  }
  const skipped = (config["skipped.operations"] ?? "t").split(",").map((each) => each.trim());
  const strange = skipped.find((each) => each !== "" && !operations.includes(each));
  if (strange !== undefined) add("skipped.operations", `has ${strange}; write c, u, d, t or none`);
  if (skipped.includes("none") && skipped.length > 1)
    add("skipped.operations", "has none together with others; write none alone, or omit it");
  for (const channel of commaList(config["signal.enabled.channels"]))
    if (!channels.includes(channel))
      add("signal.enabled.channels", `has ${channel}, which does not exist here; write ${channels.join(", ")}`);
  if (/\bkafka\b/.test(config["signal.enabled.channels"] ?? "") && !set("signal.kafka.bootstrap.servers"))
    add("signal.kafka.bootstrap.servers", "is not set; signals from a topic need it");
  const naming = config["topic.naming.strategy"]?.trim();
  if (naming !== undefined && naming !== "" && !namingStrategies.includes(naming))
    add(
      "topic.naming.strategy",
      `is ${naming}, which does not exist here; write one of ${namingStrategies.join(", ")}, or use the transform ByLogicalTableRouter`,
    );
  return problems;
}
