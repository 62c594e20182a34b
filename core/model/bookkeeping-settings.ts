// The topic settings in which Blumfeld's own parts keep facts about a topic. Users do not choose them.
import { ancestorsSetting } from "./log-ancestors.ts";
import { readAsSetting, tableSetting } from "./table-definition.ts";
import { growthSetting } from "./topic-growth.ts";

/** The name of the project that has made a topic, a connector or a query. */
export const projectSetting = "blumfeld.project";

/** Brokers show these only to those who ask for them by name. A tool that copies a topic to Apache Kafka would fail at them. */
export const hiddenSettings: readonly string[] = [growthSetting, projectSetting];

export const bookkeepingSettings: readonly string[] = [
  ancestorsSetting,
  "blumfeld.follows",
  "blumfeld.promoted.leader.epoch",
  tableSetting,
  readAsSetting,
];
