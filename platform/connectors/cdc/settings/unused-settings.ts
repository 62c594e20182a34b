// Settings of Debezium that have no effect in this project's connectors. The connector reports them when its task starts, so that users who bring a
// configuration for Debezium know what is different here.
import type { Config } from "@blumfeld/connect";

/**
 * Settings without effect. Each has Debezium's default, and the reason why the setting has no effect. The reason is reported if a user sets another value than
 * the default.
 */
export type UnusedSettings = Readonly<Record<string, readonly [fallback: string, why: string]>>;

export const unusedCommonSettings: UnusedSettings = {
  "snapshot.max.threads.multiplier": ["1", "tables are read one after another"],
  "query.fetch.size": ["0", "rows are read as fast as the records are sent"],
  "executor.shutdown.timeout.ms": [
    "4000",
    "task.shutdown.graceful.timeout.ms of the worker says how long a task may take to end",
  ],
  "custom.metric.tags": ["", "metrics have the worker's labels"],
  "custom.sanitize.pattern": ["", "the configuration is not logged"],
  "custom.retriable.exception": ["", "the worker restarts a task after any failure"],
  "topic.cache.size": ["10000", "the name of each table's topic is kept"],
  "signal.kafka.poll.timeout.ms": ["0", "signals are read as soon as they arrive"],
};

/** The reasons of these settings, for `otherOptions({ withoutEffect })`. */
export function reasonsOf(unused: UnusedSettings): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(unused).map(([name, [, why]]) => [name, why]));
}

/** Those settings in `config` that have no effect, each with the reason. `own`: the settings without effect that only this connector has. */
export function unusedSettings(config: Config, own: UnusedSettings): Readonly<Record<string, string>> {
  const found = Object.entries({ ...unusedCommonSettings, ...own }).filter(([name, [fallback]]) => {
    const value = (config[name] ?? "").trim();
    return value !== "" && value.toLowerCase() !== fallback;
  });
  return reasonsOf(Object.fromEntries(found));
}
