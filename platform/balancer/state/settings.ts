// The balancer's settings. Those that are stored in its topic override those of its file.
import { type PlanOptions, planDefaults, type ThrottleBounds } from "@blumfeld/core/balance";
import type { HousekeepingPace } from "@blumfeld/core/base";
import { starRegExp } from "@blumfeld/core/java";
import {
  atLeast,
  between,
  high,
  housekeepingInterval,
  int,
  list,
  long,
  low,
  medium,
  oneOf,
  parseSettings,
  type SettingProblem,
  string,
  type Validator,
} from "@blumfeld/core/settings";

const mebibyte = 1024 * 1024;
const modes = ["off", "advise", "safety", "full"] as const;
export type BalancerMode = (typeof modes)[number];

/** A validator for a list whose entries must all match `form`. */
const entriesLike = (form: RegExp, meaning: string): Validator => ({
  text: "",
  meaning,
  check(value) {
    const wrong = (value as readonly string[]).find((entry) => !form.test(entry));
    return wrong === undefined ? null : { complaint: `has the invalid entry "${wrong}"`, nextStep: `write ${meaning}` };
  },
});

export const balancerSettings = {
  mode: {
    ...string("full", high, oneOf(...modes)),
    text: "`advise` only shows plans. `safety` replaces, spreads and drains replicas, and relieves full disks. `full` also evens out load, size, counts and leaders.",
  },
  "broker.down.ms": {
    ...long(planDefaults.brokerDownMs, high, atLeast(0)),
    text: "How long a broker may be fenced before its replicas are replaced. Make it longer than a restart.",
  },
  "disk.percent.max": {
    ...int(planDefaults.diskPercentMax, medium, between(10, 95)),
    text: "Replicas leave a volume that is fuller than this.",
  },
  "imbalance.percent": {
    ...int(planDefaults.imbalancePercent, medium, between(1, 100)),
    text: "How far a broker may be from the mean in load, size and counts.",
  },
  "interval.ms": {
    ...long(10_000, low, between(100, 3_600_000)),
    text: "How often the balancer reads the whole cluster and plans.",
  },
  "load.window.ms": {
    ...long(300_000, low, atLeast(1)),
    text: "The time over which the rates of partitions are averaged.",
  },
  "partition.rest.ms": {
    ...long(3_600_000, low, atLeast(0)),
    text: "How long a partition stays after a move for balance, or after an operator's reassignment.",
  },
  "moves.max": {
    ...int(4, medium, between(1, 100)),
    text: "The most replicas that a broker sends or receives at a time.",
  },
  "throttle.bytes.min": {
    ...long(10 * mebibyte, medium, between(100_000, 2 ** 40)),
    text: "The bytes per second and broker with which moves begin, on top of what producers write to their partitions.",
  },
  "throttle.bytes.max": {
    ...long(200 * mebibyte, medium, between(100_000, 2 ** 40)),
    text: "The throttle doubles up to this while the cluster is healthy. It also limits `throttle.bytes.min`.",
  },
  "topics.excluded": {
    ...list([], medium, entriesLike(/^[\w.*-]+$/, "topic names, in which * stands for any characters")),
    text: "Topics that move only to replace a lost replica or for a drain. `*` stands for any characters.",
  },
  "leader.racks": {
    ...list([], low, entriesLike(/^[\w.*-]+:.+$/, "entries of the form {topic}:{rack}")),
    text: "The racks in which a topic's leaders belong, as in `orders:eu-1a,clicks-*:eu-1b`. A topic may have several entries.",
  },
} as const;

export type SettingTexts = Readonly<Record<string, string>>;

/** The balancer's settings, parsed. */
export interface Tuning extends PlanOptions, ThrottleBounds {
  readonly mode: BalancerMode;
  readonly intervalMs: number;
  readonly loadWindowMs: number;
  readonly cooldownMs: number;
  readonly movesMax: number;
  /** Every setting with its value. */
  readonly texts: SettingTexts;
  isExcluded(topic: string): boolean;
  leaderRacksOf(topic: string): string[];
}

/** Whether the balancer moves replicas in this mode, and does not only plan. */
export const isActing = (mode: BalancerMode): boolean => mode === "safety" || mode === "full";

export function settingProblems(texts: SettingTexts): readonly SettingProblem[] {
  const parsed = parseSettings(balancerSettings, texts, { unknownNames: "refuse" });
  return parsed.ok ? [] : parsed.problems;
}

/** Parses the settings. Throws if one is invalid. */
export function tuningOf(texts: SettingTexts, pace: HousekeepingPace = {}): Tuning {
  const parsed = parseSettings(balancerSettings, texts);
  if (!parsed.ok) throw new Error(parsed.problems[0]!.message);
  const { settings } = parsed;
  const mode = settings.get("mode") as BalancerMode;
  const excluded = settings.get("topics.excluded").map(starRegExp);
  const racks = settings.get("leader.racks").map((entry) => {
    const colon = entry.indexOf(":");
    return { topics: starRegExp(entry.slice(0, colon)), rack: entry.slice(colon + 1) };
  });
  const names = Object.keys(balancerSettings) as (keyof typeof balancerSettings)[];
  return {
    mode,
    evensOut: mode !== "safety",
    brokerDownMs: settings.get("broker.down.ms"),
    diskPercentMax: settings.get("disk.percent.max"),
    imbalancePercent: settings.get("imbalance.percent"),
    intervalMs: housekeepingInterval(pace, settings, "interval.ms"),
    loadWindowMs: settings.get("load.window.ms"),
    cooldownMs: settings.get("partition.rest.ms"),
    movesMax: settings.get("moves.max"),
    throttleBytesMin: settings.get("throttle.bytes.min"),
    throttleBytesMax: settings.get("throttle.bytes.max"),
    texts: Object.fromEntries(names.map((name) => [name, settings.formatValue(name) ?? ""])),
    isExcluded: (topic) => excluded.some((pattern) => pattern.test(topic)),
    leaderRacksOf: (topic) => racks.filter(({ topics }) => topics.test(topic)).map(({ rack }) => rack),
  };
}
