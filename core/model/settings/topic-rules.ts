// Checks the settings that AlterConfigs and CreateTopics set on topics and groups: known names, valid values, and rules between several settings. The
// controller calls this before it writes anything.

import { parseSettings, problem, type SettingProblem } from "../../settings/index.ts";
import { ancestorsCharsMax, ancestorsSetting, parseAncestors } from "../log-ancestors.ts";
import { parseTableDefinition, tableSetting } from "../table-definition.ts";
import { growthSetting, parseGrowths } from "../topic-growth.ts";
import type { BrokerSettings } from "./broker-settings.ts";
import { dynamicBrokerDefinitions, groupDefinitions, topicDefinitions } from "./definitions.ts";
import { type TopicSettings, topicSettingsOf } from "./topic-settings.ts";

type Pairs = ReadonlyMap<string, string>;

const via = "blumfeld.replication.via";
const isBrokersOwn = (topic: string): boolean => topic.startsWith("__");

/** The brokers' default does not apply to internal topics. */
export const isReplicatedViaBucket = (broker: BrokerSettings, topic: string, overrides: Pairs): boolean =>
  !isBrokersOwn(topic) && topicSettingsOf(broker, overrides).get(via) === "bucket";

/** Checks a topic's own settings as they would be after the change. */
export function checkTopicSettings(broker: BrokerSettings, overrides: Pairs, topicName = ""): SettingProblem[] {
  const parsed = parseSettings(topicDefinitions, overrides, { unknownNames: "refuse", resource: "topic" });
  if (!parsed.ok) return [...parsed.problems];
  const topic = topicSettingsOf(broker, overrides);
  const problems: SettingProblem[] = [];
  const wrong = (name: string, complaint: string, nextStep: string): void => {
    problems.push(problem(name, overrides.get(name) ?? null, complaint, nextStep));
  };
  const maxLag = topic.get("max.compaction.lag.ms");
  if (topic.get("min.compaction.lag.ms") > maxLag)
    wrong(
      "min.compaction.lag.ms",
      `is above max.compaction.lag.ms=${maxLag}`,
      "lower it or raise max.compaction.lag.ms",
    );
  if (topic.isOverridden(via) && topic.get(via) === "bucket") {
    if (isBrokersOwn(topicName))
      wrong(via, "is not possible for an internal topic, on which every client waits", "remove it");
    else if (!broker.get("remote.log.storage.system.enable"))
      wrong(via, "needs the bucket of tiered storage", "set remote.log.storage.system.enable on all nodes");
  }
  const ancestors = topic.get(ancestorsSetting);
  if (ancestors.length > ancestorsCharsMax || parseAncestors(ancestors) === null)
    wrong(
      ancestorsSetting,
      `is not a list of topic ids and offsets with at most ${ancestorsCharsMax} characters`,
      "leave it to `blum standby` and `blum restore`",
    );
  if (parseGrowths(topic.get(growthSetting)) === null)
    wrong(growthSetting, "is not a list of numbers of partitions", "give those that the topic has had, such as 3,6");
  const table = topic.get(tableSetting);
  if (table !== "" && parseTableDefinition(table) === null)
    wrong(
      tableSetting,
      "is not a valid table definition",
      "give JSON with writer, columns, key and options, and no option with an address or a login",
    );
  if (topic.get("blumfeld.follows") !== "" && isBrokersOwn(topicName))
    wrong("blumfeld.follows", "is not possible for an internal topic, which the brokers write", "remove it");
  if (!topic.get("remote.storage.enable")) return problems;
  if (!broker.get("remote.log.storage.system.enable"))
    wrong(
      "remote.storage.enable",
      "is true, but the cluster has no tiered storage",
      "set remote.log.storage.system.enable",
    );
  if (topic.get("cleanup.policy").includes("compact"))
    wrong("remote.storage.enable", "is true, but the topic is compacted", "set cleanup.policy=delete");
  localRetentionRules(topic, "", wrong);
  if (topic.get("remote.log.copy.disable")) {
    // With remote.log.copy.disable, no segments are copied to remote storage, so a segment that local retention deletes is lost. Local retention must therefore
    // equal the whole retention.
    for (const unit of ["ms", "bytes"] as const) {
      const local = topic.get(`local.retention.${unit}`);
      if (local !== -2 && local !== topic.get(`retention.${unit}`))
        wrong(
          `local.retention.${unit}`,
          `differs from retention.${unit}, although no segments are copied`,
          "remove it, or set both to the same value",
        );
    }
  }
  return problems;
}

/**
 * Returns a problem if the change turns off a topic's tiered storage without remote.log.delete.on.disable=true, because the topic's segments would then stay in
 * remote storage and be forgotten. Null if the change is allowed.
 */
export function checkTieringChange(broker: BrokerSettings, before: Pairs, after: Pairs): SettingProblem | null {
  const was = topicSettingsOf(broker, before);
  const is = topicSettingsOf(broker, after);
  if (!was.get("remote.storage.enable") || is.get("remote.storage.enable") || is.get("remote.log.delete.on.disable"))
    return null;
  const nextStep =
    "also set remote.log.delete.on.disable=true to delete the segments in remote storage, or set remote.log.copy.disable=true instead to keep them and copy no more";
  return problem(
    "remote.storage.enable",
    "false",
    "would leave segments in remote storage that nothing deletes",
    nextStep,
  );
}

/**
 * Reports a problem if local retention is longer than the whole retention, or shorter than the lag of remote copies.
 * The settings' names in messages begin with `prefix`: `log.` for the defaults that
 * all topics inherit, empty for a topic's own settings.
 */
export function localRetentionRules(
  topic: TopicSettings,
  prefix: "" | "log.",
  wrong: (name: string, complaint: string, nextStep: string) => void,
): void {
  for (const unit of ["ms", "bytes"] as const) {
    const whole = topic.get(`retention.${unit}`);
    const local = topic.get(`local.retention.${unit}`);
    const name = `${prefix}local.retention.${unit}`;
    const kept = local === -2 ? whole : local;
    if (kept >= 0 && topic.get(`remote.copy.lag.${unit}`) > kept)
      wrong(`${prefix}remote.copy.lag.${unit}`, `is above the local retention of ${kept}`, `lower it or raise ${name}`);
    if (whole === -1 || local === -2) continue;
    if (local === -1) wrong(name, `has no limit, but ${prefix}retention.${unit}=${whole} has one`, "set a limit");
    else if (local > whole) wrong(name, `is above ${prefix}retention.${unit}=${whole}`, "lower it");
  }
}

/** Checks a group's own settings as they would be after the change: each must be within the limits of the brokers. */
export function checkGroupSettings(broker: BrokerSettings, overrides: Pairs): SettingProblem[] {
  const parsed = parseSettings(groupDefinitions, overrides, { unknownNames: "refuse", resource: "group" });
  if (!parsed.ok) return [...parsed.problems];
  const problems: SettingProblem[] = [];
  const assignor = overrides.get("streams.assignor.name")?.trim() ?? "sticky";
  if (assignor !== "sticky")
    problems.push(problem("streams.assignor.name", assignor, "is not one of group.streams.assignors", "use sticky"));
  const numberOf = (name: string): number | null => {
    const own = overrides.get(name);
    if (own !== undefined) return Number(own);
    return Object.hasOwn(dynamicBrokerDefinitions, `group.${name}`)
      ? (broker.get(`group.${name}` as never) as number)
      : null;
  };
  for (const name of overrides.keys()) {
    const [kind = "", ...rest] = name.split(".");
    const value = numberOf(name);
    for (const side of ["min", "max"] as const) {
      const boundName = `group.${kind}.${side}.${rest.join(".").replace(/^num\./, "")}`;
      if (value === null || !Object.hasOwn(dynamicBrokerDefinitions, boundName)) continue;
      const bound = broker.get(boundName as never) as number;
      if (side === "min" ? value < bound : value > bound)
        problems.push(
          problem(
            name,
            overrides.get(name) ?? null,
            `is ${side === "min" ? "below" : "above"} the brokers' ${boundName}=${bound}`,
            "use a value within this limit",
          ),
        );
    }
  }
  for (const kind of ["consumer", "share", "streams"]) {
    const session = `${kind}.session.timeout.ms`;
    const heartbeat = numberOf(`${kind}.heartbeat.interval.ms`);
    if (heartbeat === null || (numberOf(session) ?? 0) > heartbeat) continue;
    problems.push(
      problem(
        session,
        overrides.get(session) ?? null,
        `is not above ${kind}.heartbeat.interval.ms=${heartbeat}`,
        "raise it",
      ),
    );
  }
  return problems;
}
